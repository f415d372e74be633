// A command that waits behind others of its connection has not begun, so its own timeout does not run. While those succeed, that is
// back-pressure. While they fail for want of replicas, a pipeline would sit out one timeout after another, and go on writing long after its
// client has given up and sent it again.

import CoteriePrimitives
import CoterieTransport
import CoterieWire
import NIOCore

/// Since when the requests of one connection have all failed for want of replicas.
struct Stall {
    private var since: NIODeadline?

    @inline(__always)
    mutating func note(_ reply: ClientReply, now: @autoclosure () -> NIODeadline) {
        switch reply.result.failure?.code {
        case .timeout, .insufficientReplicas, .ownerLost: since = since ?? now() - reply.receipt.duration.timeAmount
        default: end()
        }
    }

    mutating func end() { since = nil }

    /// How much of its timeout a command has lost that begins now.
    @inline(__always)
    func timeLost(byCommandReceivedAt received: NIODeadline, now: @autoclosure () -> NIODeadline) -> TimeSpan {
        guard let since else { return .zero }
        return TimeSpan(nanoseconds: (now() - max(since, received)).nanoseconds)
    }
}
