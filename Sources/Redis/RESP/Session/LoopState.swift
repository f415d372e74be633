// What the connections of one event loop have in common.

import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieTransport
import NIOCore

/// Confined to its event loop.
final class LoopState: @unchecked Sendable {
    /// For commands that only read, over what a plain read has found.
    let runner: RedisRunner
    let settings: RESPListener.Settings
    let scripts: ScriptCache
    let cursors = ScanCursors()
    let rankings: Rankings
    let subscriptions = Subscriptions()
    let waitingRoom = WaitingRoom()
    let subscriberLimits: Subscriber.Limits
    var latestWrites = LatestWrites()
    /// For the keys and the short values of commands.
    var arena = Arena()
    /// The node's own number, once it answers broadcasts.
    var member: MemberNumber?
    /// Keys that were lately found to lie in pages. A read of one goes straight to its holder.
    private var paged: Set<KeyMark> = []
    private var isLooking = false

    private static let mostPaged = 16_384

    init(settings: RESPListener.Settings, pace: LoopPace? = nil) {
        (self.settings, scripts) = (settings, ScriptCache(limits: settings.scripts))
        rankings = Rankings(limit: settings.rankingBytes)
        runner = RedisRunner(rankings: rankings, pace: pace)
        subscriberLimits = (settings.maxSubscriptions, settings.maxSubscriberBytes)
    }

    /// Has the waiting clients look at their keys now and then, until none is left.
    func keepLooking(on loop: any EventLoop) {
        guard !exchange(&isLooking, with: true) else { return }
        loop.assumeIsolated().scheduleTask(in: WaitingRoom.tick.timeAmount) {
            self.isLooking = false
            self.waitingRoom.look()
            if !self.waitingRoom.isEmpty { self.keepLooking(on: loop) }
        }
    }

    func isPaged(_ key: @autoclosure () -> KeyMark) -> Bool { !paged.isEmpty && paged.contains(key()) }

    func note(_ key: KeyMark, isPaged: Bool) {
        guard isPaged else { return _ = paged.remove(key) }
        if paged.count >= Self.mostPaged { paged = [] }
        paged.insert(key)
    }
}
