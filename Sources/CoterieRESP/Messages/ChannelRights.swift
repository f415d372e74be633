// A channel is treated as the name of a key. Channels belong to no database, so a right in any one of them is enough.

import CoterieAccess
import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieWire
import NIOCore

extension RESPClient {
    func mayRead(channel: ByteBuffer) -> Bool { may(Action.read, channel) }

    func checkSubscribing(to name: ByteBuffer, _ kind: SubscriptionKind) throws(RESPError) {
        guard kind != .pattern else { return try Pattern.checkLength(name.readableBytes) }
        try check(Action.read, name, verb: "subscribe")
    }

    func checkPublishing(_ message: ByteBuffer, to channel: ByteBuffer) throws(RESPError) {
        try check(Action.write, channel, verb: "publish")
        // A broadcast beyond a frame could be overtaken.
        let longest = min(node.limits.maxValueBytes, node.limits.maxFrameBytes / 2)
        guard message.readableBytes <= longest else { throw .bad("a message has at most \(longest) bytes") }
    }

    private func check(_ action: (ObjectKey) -> Action, _ channel: ByteBuffer, verb: String) throws(RESPError) {
        if let denial = node.session.denial(of: .connect) { throw RESPError(denial) }
        guard channel.readableBytes <= node.limits.maxKeyBytes else {
            throw .bad("a channel's name has at most \(node.limits.maxKeyBytes) bytes")
        }
        guard may(action, channel) else {
            throw RESPError("NOPERM this user may not \(verb) to the channel '\(String(buffer: channel).prefix(64))'")
        }
    }

    private func may(_ action: (ObjectKey) -> Action, _ channel: ByteBuffer) -> Bool {
        guard node.session.control.requiresLogin else { return true }
        let rights = node.session.rights
        return Database.all.contains { rights.allows(action($0.key(channel))) }
    }
}
