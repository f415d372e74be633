// Many clients without a pipeline are served as one with a pipeline is: when all their sockets have been read. The node then looks for
// their keys side by side.

import CoteriePrimitives
import CoterieTransport
import NIOCore

/// The connections of one event loop that have something to do behind all that this tick brings. Confined to that loop.
final class Roster: @unchecked Sendable {
    let node: any RESPNode
    /// Where those wait that have had the event loop for long enough.
    let resting: YieldQueue
    private let eventLoop: any EventLoop
    private var due: [RESPSession] = []
    /// Of commands that were read, and of which the node has not been told.
    private var expected: [ExpectedKey] = []

    init(before node: any RESPNode, on eventLoop: any EventLoop) {
        self.node = node
        self.eventLoop = eventLoop
        resting = YieldQueue(on: eventLoop)
    }

    /// Has the session served behind all that this tick brings; to be called once until then.
    func add(_ session: RESPSession) {
        due.append(session)
        if due.count == 1 { eventLoop.execute { self.serve() } }
    }

    func expect(_ key: consuming ExpectedKey) { expected.append(key) }

    /// Tells the node all that is expected.
    func announce() {
        guard !expected.isEmpty else { return }
        node.expect(expected)
        expected.removeAll(keepingCapacity: true)
    }

    private func serve() {
        var sessions = exchange(&due, with: [])
        var next = 0
        while next < sessions.count {
            let first = next
            while next < sessions.count, expected.count < Prefetch.keysAtOnce {
                sessions[next].readAhead()
                next += 1
            }
            announce()
            for place in first ..< next { sessions[place].takeTurn() }
        }
        sessions.removeAll(keepingCapacity: true)
        if due.isEmpty { due = sessions }
    }
}
