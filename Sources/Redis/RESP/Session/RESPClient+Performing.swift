// The way of a command's requests to the node. Writes are noted for `WAIT`, and a procedure that a busy owner has not begun is sent again.
// So procedures wait at their listeners, where they hold up nobody, and none is begun once its client has timed out.

import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieRing
import CoterieTransport
import CoterieWire
import NIOCore

extension RESPClient {
    private static let longestPause = TimeAmount.milliseconds(64)

    /// See `NodeGateway.perform`.
    @discardableResult
    @inline(__always)
    func perform(
        _ request: consuming ClientRequest, from flow: ClientFlow?, _ done: @escaping @Sendable (ClientReply) -> Void
    ) -> Bool {
        guard request.operation.isWrite || request.options.procedure != nil else {
            return node.perform(request, from: flow, done)
        }
        return perform(request, from: flow, pause: .milliseconds(1), done)
    }

    func noteWrite(_ reply: ClientReply, in partition: @autoclosure () -> PartitionIndex) {
        guard case .stored = reply.result, let written = reply.receipt.written else { return }
        let partition = partition()
        writes.note(reply.receipt, in: partition)
        loop.latestWrites.note(written, in: partition)
    }

    /// - Parameter pause: before the next try.
    private func perform(
        _ request: ClientRequest, from flow: ClientFlow?, pause: TimeAmount,
        _ done: @escaping @Sendable (ClientReply) -> Void
    ) -> Bool {
        node.perform(request, from: flow) { [self] reply in
            noteWrite(reply, in: node.layout.partition(for: request.key))
            guard let answer = reply.answer, answer == RedisRunner.busy, let eventLoop else { return done(reply) }
            let left = (request.options.timeLimit ?? timeLimit) - reply.receipt.duration
            let deadline = eventLoop.now + left.timeAmount
            eventLoop.scheduleTask(in: pause) {
                // A try that times out has an unknown outcome, and this refusal is certain.
                guard eventLoop.now + Self.longestPause < deadline else { return done(reply) }
                var again = request
                again.options.timeLimit = TimeSpan(nanoseconds: (deadline - eventLoop.now).nanoseconds)
                _ = self.perform(again, from: flow, pause: min(pause * 2, Self.longestPause), done)
            }
        }
    }
}
