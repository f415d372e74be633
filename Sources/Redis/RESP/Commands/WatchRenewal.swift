// Keeps the watch of an absent key good. Its version holds for only a few rounds, since a tombstone may come and go in that time. A
// version that is found unchanged before then is replaced by a new one, so no write can pass unseen between the two.

import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieRedisTypes
import CoterieTypes
import CoterieWire
import NIOCore

extension RESPClient {
    /// Well below two rounds at the default `replication.roundInterval`.
    private static let renewalInterval = TimeAmount.seconds(2)
    /// A connection that a pool has taken back with its watches does not ask for ever.
    private static let longestWatch = TimeAmount.minutes(15)

    /// To be called after each `WATCH`.
    func renewWatches() {
        guard let eventLoop else { return }
        if exchange(&renewsWatchesUntil, with: eventLoop.now + Self.longestWatch) == nil { scheduleRenewal(eventLoop) }
    }

    private func scheduleRenewal(_ eventLoop: any EventLoop) {
        eventLoop.scheduleTask(in: Self.renewalInterval) { [weak self] in self?.renew(on: eventLoop) }
    }

    private func renew(on eventLoop: any EventLoop) {
        let absent = transaction.watched.filter { RedisProcedure.isAbsent(inVersion: $0.value) }.map { $0 }
        guard let home = absent.first?.key, connection?.isReading == true,
            eventLoop.now < renewsWatchesUntil ?? .distantPast
        else { return renewsWatchesUntil = nil }
        let watched = absent.filter { $0.key.prefixes.bucket == home.prefixes.bucket }
        let pairs = watched.map { RedisPair($0.key.key, $0.value) }.lastOfEach(\.name)
        let procedure = RedisProcedure(.versions(watched.map(\.key.key)), watching: pairs)
        perform(requests.running(procedure, at: home, isWrite: false, .always), from: nil) { [self] reply in
            let answer = try? Requests.orderedAnswer(reply, isWrite: false)
            // After a change there are no replies. The old versions stay, so `EXEC` finds the change too.
            for case (let old, .bulk(let version)) in zip(watched, answer?.replies ?? [])
            where transaction.watched[old.key] == old.value {
                transaction.watched[old.key] = version.detached
            }
            scheduleRenewal(eventLoop)
        }
    }
}
