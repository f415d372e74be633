// Many clients without a pipeline are served as one with a pipeline is: when all their sockets have been read. The node then looks for
// their keys side by side.

import CoteriePrimitives
import CoterieTransport
import NIOCore

/// The connections of one event loop that have something to do behind all that this tick brings. Confined to that loop.
public final class Roster: @unchecked Sendable {
    public let node: any NodeGateway
    /// Where those wait that have had the event loop for long enough.
    let resting: YieldQueue
    public let eventLoop: any EventLoop

    private var due: [PipelinedSession] = []
    /// How many keys the node expects, and has not looked for.
    private var expected = 0

    public init(node: any NodeGateway, on eventLoop: any EventLoop) {
        self.node = node
        self.eventLoop = eventLoop
        resting = YieldQueue(on: eventLoop)
    }

    /// Has the session served behind all that this tick brings; to be called once until then.
    func add(_ session: PipelinedSession) {
        due.append(session)
        if due.count == 1 { eventLoop.execute { self.serve() } }
    }

    /// Notes the key of a write that was read.
    public func expect(write key: borrowing ObjectKey) {
        key.bytes.withUnsafeReadableBytes { node.expect(write: $0) }
        expected += 1
    }

    /// Has the node look for all that is expected.
    public func announce() {
        if exchange(&expected, with: 0) > 0 { node.prefetch() }
    }

    private func serve() {
        var sessions = exchange(&due, with: [])
        var next = 0
        while next < sessions.count {
            let first = next
            while next < sessions.count, expected < Prefetch.keysAtOnce {
                sessions[next].handler?.readAhead()
                next += 1
            }
            announce()
            for place in first ..< next { sessions[place].takeTurn() }
        }
        sessions.removeAll(keepingCapacity: true)
        if due.isEmpty { due = sessions }
    }
}
