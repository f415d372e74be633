// `WAIT` and `WAITAOF`: asks the owners again and again, until enough of them have the connection's writes or the time is over.

import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieRing
import CoterieTransport
import CoterieWire
import NIOCore
import Synchronization

/// One such command while it waits. Confined to the event loop.
final class CopyWait: @unchecked Sendable {
    typealias Reply = @Sendable (Copies) -> RESPValue

    private let client: RESPClient
    private let session: PipelinedSession
    private let wanted: Copies
    private let reply: Reply
    /// As it was at the beginning, so that the later writes of other clients are not waited for.
    private var question: CopyQuestion
    private var resume: (@Sendable (@escaping Step.Continuation) -> Void)?
    private var timeout: Scheduled<Void>?
    private var pause = TimeAmount.microseconds(500)

    private static let longestPause = TimeAmount.milliseconds(100)

    /// - Parameter timeout: in milliseconds; 0: none.
    static func begin(for client: RESPClient, until wanted: Copies, timeout: Int64, _ reply: @escaping Reply) -> Step {
        let known = client.knownCopies
        guard known.fewest(wanted) != wanted, client.mayWait else { return .answer(reply(known)) }
        guard let session = client.connection, session.isReading else { return .end(.error(.unblocked)) }
        let wait = CopyWait(client, on: session, wanted, reply)
        return .call { wait.start(timeout: timeout, $0) }
    }

    private init(_ client: RESPClient, on session: PipelinedSession, _ wanted: Copies, _ reply: @escaping Reply) {
        (self.client, self.session, self.wanted, self.reply) = (client, session, wanted, reply)
        let latest = client.loop.latestWrites
        question = CopyQuestion(
            client.writes.unsettled.flatMap { partition in latest[partition].map { (partition, $0) } })
    }

    private func start(timeout milliseconds: Int64, _ resume: @escaping @Sendable (@escaping Step.Continuation) -> Void)
    {
        (self.resume, client.copyWait) = (resume, self)
        client.statistics.blocked.add(1, ordering: .relaxed)
        if milliseconds > 0 {
            let time = TimeAmount.milliseconds(min(milliseconds, Waiter.longestTimeout))
            timeout = session.roster.eventLoop.scheduleTask(in: time) { self.answer() }
        }
        ask()
    }

    private func ask() {
        guard resume != nil, !question.writes.isEmpty else { return }
        client.node.broadcast(question.broadcast) { [self] answers in
            guard resume != nil else { return }
            take(question.copies(in: answers, of: client.node.layout))
            guard client.knownCopies.fewest(wanted) != wanted else { return answer() }
            pause = min(pause * 2, Self.longestPause)
            session.roster.eventLoop.scheduleTask(in: pause) { self.ask() }
        }
    }

    private func take(_ found: [PartitionIndex: Copies]) {
        let all = client.allCopies
        for (partition, copies) in found where copies.fewest(all) == all { client.writes.settle(partition) }
        question.writes.removeAll { found[$0.partition]?.fewest(all) == all }
        client.writes.known = client.knownCopies.most(found.values.reduce(all) { $0.fewest($1) })
    }

    private func answer() { end { [value = reply(client.knownCopies)] in .answer(value) } }

    /// The node stops, or the client has left.
    func interrupt() { end { .end(.error(.unblocked)) } }

    private func end(_ next: @escaping Step.Continuation) {
        guard let resume = resume.take() else { return }
        timeout.take()?.cancel()
        client.copyWait = nil
        client.statistics.blocked.subtract(1, ordering: .relaxed)
        session.excuseSilence()
        resume(next)
    }
}

extension RESPClient {
    /// Those of a write that has reached all owners.
    fileprivate var allCopies: Copies {
        let n = node.layout.bucketType(named: Database.type)?.n ?? 0
        return Copies(stored: n, durable: node.info.isDurable ? n : 0)
    }

    /// Every owner has all writes of a connection that has made none.
    fileprivate var knownCopies: Copies { writes.known ?? allCopies }
}
