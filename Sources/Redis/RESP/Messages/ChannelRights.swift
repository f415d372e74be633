// A channel is treated as the name of a key. Channels belong to no database, so a right in any one of them is enough.

import CoterieAccess
import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieTypes
import CoterieWire
import NIOCore

extension RESPClient {
    func mayRead(channel: ByteBuffer) -> Bool { may(Action.read, channel) }

    func checkSubscribing(to name: ByteBuffer, _ kind: SubscriptionKind) throws(RESPError) {
        guard kind != .pattern else { return try Pattern.checkLength(name.readableBytes) }
        try check(Action.read, name, verb: "subscribe")
    }

    /// What the names of the channels begin with to which the user may publish.
    var writableChannels: [ByteBuffer] {
        let rights = node.session.rights
        let all = Database.all.map { $0.key(ByteBuffer()) }.flatMap {
            rights.prefixes(type: $0.type, bucket: $0.bucket).writable
        }
        return Array(Set(all))
    }

    func checkPublishing(_ message: ByteBuffer, to channel: ByteBuffer) throws(RESPError) {
        try check(Action.write, channel, message: message, verb: "publish")
    }

    private func check(
        _ action: (ObjectKey) -> Action, _ channel: ByteBuffer, message: ByteBuffer = ByteBuffer(), verb: String
    ) throws(RESPError) {
        if let denial = node.session.denial(of: .connect) { throw RESPError(denial) }
        let limits = node.limits
        try Publication.check(
            channel: channel, message: message, within: (limits.maxKeyBytes, limits.maxValueBytes, limits.maxFrameBytes)
        )
        guard may(action, channel) else { throw .forbids(verb, toChannel: channel) }
    }

    private func may(_ action: (ObjectKey) -> Action, _ channel: ByteBuffer) -> Bool {
        guard node.session.control.requiresLogin else { return true }
        let rights = node.session.rights
        return Database.all.contains { rights.allows(action($0.key(channel))) }
    }
}
