// A blocking command at the listener: its requests, its timeout and its answer. `Wait` decides when it tries.
//
// What must hold: **no element is dropped.** A try that has begun is awaited, also beyond the timeout. None but the first begins for a client
// that has closed its side.

import CoterieCausality
import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieRedisTypes
import CoterieTransport
import CoterieWire
import NIOCore
import Synchronization

/// One blocking command, from its first try to its answer. Confined to the event loop.
final class Waiter: WaitOwner, @unchecked Sendable {
    private let call: DataCall
    private let session: PipelinedSession
    private let deadline: NIODeadline?
    /// The keys that it takes from. They are named by their indices below.
    private let sources: [ObjectKey]
    private let wait: Wait
    private var lookedAt: Set<Int> = []
    /// Set while it sleeps.
    private var resume: (@Sendable (@escaping Step.Continuation) -> Void)?
    private var timer: Scheduled<Void>?
    private var hasTimedOut = false
    /// The whole command has answered nil. From then on a source of another type is no error.
    private var hasFoundNothing = false

    private static let bytesOfPlace = 256
    /// In milliseconds: decades, and far from an overflow.
    static let longestTimeout: Int64 = 1 << 40

    static func begin(_ call: DataCall) throws(RESPError) -> Step {
        let timeout: Int64?
        // The command itself says which of its arguments' faults comes first.
        do throws(RESPError) { timeout = try call.command.timeout(in: call.arguments) } catch {
            return try call.begin()
        }
        guard !call.keys.isEmpty, !call.crossesSlots, let session = call.client.connection, session.isOpen else {
            return try call.begin()
        }
        let waiter = Waiter(call, timeout: timeout, on: session)
        try waiter.enter()
        return waiter.advance()
    }

    private init(_ call: DataCall, timeout: Int64?, on session: PipelinedSession) {
        (self.call, self.session, wait) = (call, session, Wait(in: call.client.loop.waitingRoom))
        deadline = timeout.map { session.roster.eventLoop.now + .milliseconds(min($0, Self.longestTimeout)) }
        sources = call.command.keys == .firstTwo ? [call.keys[0]] : call.keys
    }

    /// Whether the first try is over.
    var hasTried: Bool { wait.hasTried }
    private var isList: Bool { call.command.group == .list }
    /// Whether its second key is a destination.
    private var moves: Bool { call.command.keys == .firstTwo }
    private var memory: Int { sources.reduce(0) { $0 + $1.bytes.readableBytes + Self.bytesOfPlace } }

    private func enter() throws(RESPError) {
        try session.hold.take(memory)
        call.client.waiter = self
        call.client.statistics.blocked.add(1, ordering: .relaxed)
        wait.enter(for: sources, isList: isList, owner: self)
        call.client.loop.keepLooking(on: session.roster.eventLoop)
    }

    /// Leaves all lines.
    func end() {
        guard wait.isWaiting else { return }
        (call.client.waiter, resume) = (nil, nil)
        timer.take()?.cancel()
        call.client.statistics.blocked.subtract(1, ordering: .relaxed)
        session.hold.addResults(-memory)
        if hasTried { session.excuseSilence() }
        wait.leave()
    }

    // MARK: Being woken

    func wake(for source: Int) { wait.wake(for: source) }

    /// If it sleeps, it decides anew what to do.
    func rouse() { resume.take()?({ self.advance() }) }

    /// Makes up for a lost hint with a plain read, which is much cheaper than a try.
    func look(at source: Int) {
        guard resume != nil, lookedAt.insert(source).inserted else { return }
        call.client.node.perform(reading(source), from: nil) { reply in
            self.lookedAt.remove(source)
            guard self.wait.isWaiting else { return }
            // A lasting failure, such as a revoked right, is left for the try to report.
            if reply.result.failure.map({ !$0.isTransient }) ?? self.findsElements(reply) { self.wake(for: source) }
        }
    }

    private func reading(_ source: Int) -> ClientRequest {
        call.requests.reading(sources[source], names: [], needsValues: false)
    }

    private func findsElements(_ reply: ClientReply) -> Bool {
        guard case .object(let object) = reply.result, !object.siblings.isEmpty else { return false }
        return (try? call.requests.reply(of: "TYPE", to: object, omitsValues: true))
            == .simple(isList ? "list" : "zset")
    }

    // MARK: Trying

    private func advance() -> Step {
        switch wait.next(isReading: session.isReading, hasTimedOut: hasTimedOut) {
        case .abandon:
            end()
            // The commands behind it expect that it has waited, so they are dropped.
            return .end(.error(.unblocked))
        case .timeOut: return answer(.nullArray)
        case .sleep:
            startTimer()
            return .call { self.resume = $0 }
        case .attempt: return hasTried ? .anew { self.attempt(self.call) } : attempt(call)
        }
    }

    private func startTimer() {
        guard timer == nil, let deadline else { return }
        timer = session.roster.eventLoop.scheduleTask(deadline: deadline) {
            self.hasTimedOut = true
            self.rouse()
        }
    }

    /// - Parameter rest: for a try of one source, the sources that are tried after it.
    private func attempt(_ call: DataCall, before rest: ArraySlice<Int>? = nil) -> Step {
        call.attempt { [self] value in
            guard let value else { return endTry() }
            switch value {
            case .null, .nullArray:
                hasFoundNothing = true
                return attempt(eachOf: rest ?? [])
            case .error(RESPError(RedisUnion.Refusal.wrongType)) where hasFoundNothing:
                // A source of another type is waited out. A destination of another type is an error.
                guard moves else { return attempt(eachOf: rest ?? (sources.count > 1 ? wait.tried.sorted()[...] : [])) }
                return .ask(reading(0)) { self.findsElements($0) ? self.answer(value) : self.endTry() }
            default: return answer(value)
            }
        }
    }

    private func attempt(eachOf sources: ArraySlice<Int>) -> Step {
        guard let source = sources.first, session.isReading else { return endTry() }
        return .anew { self.attempt(self.narrowed(to: source), before: sources.dropFirst()) }
    }

    private func endTry() -> Step {
        wait.endTry()
        return advance()
    }

    private func answer(_ value: RESPValue) -> Step {
        end()
        return .answer(value)
    }

    /// The command with this one source.
    private func narrowed(to source: Int) -> DataCall {
        guard sources.count > 1, let first = call.places.first, let last = call.places.last else { return call }
        var words = call.arguments.words
        words.replaceSubrange(first ... last, with: [sources[source].key])
        if let counter = call.command.keys.counter { words[counter] = ByteBuffer(string: "1") }
        return DataCall(call.command, Arguments(words), for: call.client)
    }
}

extension RESPError {
    /// Ends a command that waits. Its usual answer would say that the timeout has passed.
    static let unblocked = Self("UNBLOCKED the node is stopping, or the client has closed its side of the connection")
}
