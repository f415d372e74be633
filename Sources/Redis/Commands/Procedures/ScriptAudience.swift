// What `PUBLISH` in a script needs to know. The owner that runs a script knows neither the subscribers nor the user's rights to channels.
// So the first run applies nothing and names its channels, and the listener sends the script again with their audience.

import CoteriePrimitives
import CoterieTypes
import NIOCore

/// The three name spaces of subscriptions.
package enum SubscriptionKind: UInt8, CaseIterable, Sendable {
    case channel, pattern, shard

    /// What Redis puts before `subscribe`, `unsubscribe` and `message`.
    package var prefix: String {
        switch self {
        case .channel: ""
        case .pattern: "p"
        case .shard: "s"
        }
    }
}

/// The subscribers of some channels in the whole cluster, and where the user may publish.
package struct ScriptAudience: Sendable {
    /// So many subscriptions to one channel or pattern. Entries of the same name add up.
    package struct Entry: Hashable, Sendable {
        package let kind: SubscriptionKind
        package let name: ByteBuffer
        package let count: Int64

        package init(_ kind: SubscriptionKind, _ name: ByteBuffer, count: Int = 0) {
            (self.kind, self.name, self.count) = (kind, name, Int64(count))
        }
    }

    /// The channels that were asked about, and the patterns that match one of them.
    let entries: [Entry]
    /// Every subscription has an entry.
    let isWhole: Bool
    /// The user may publish to the channels whose names begin with one of these.
    let writable: [ByteBuffer]

    package init(_ entries: [Entry], isWhole: Bool, writable: [ByteBuffer]) {
        (self.entries, self.isWhole, self.writable) = (entries, isWhole, writable)
    }

    /// Nil if nobody has asked about the channel. O(entries).
    func receivers(of channel: ByteBuffer, isSharded: Bool) -> Int64? {
        let kind: SubscriptionKind = isSharded ? .shard : .channel
        let own = entries.filter { $0.kind == kind && $0.name == channel }
        guard isWhole || !own.isEmpty else { return nil }
        let matching = entries.filter {
            !isSharded && $0.kind == .pattern && (try? Pattern($0.name))?.matches(channel) == true
        }
        return (own + matching).reduce(0) { $0 &+ $1.count }
    }
}

extension RESPError {
    package static func forbids(_ verb: String, toChannel channel: ByteBuffer) -> Self {
        Self("NOPERM this user may not \(verb) to the channel '\(String(buffer: channel).prefix(64))'", isFatal: true)
    }
}

extension Publication {
    /// Refuses a name or a message that is too long. A broadcast beyond a frame could be overtaken.
    package static func check(
        channel: ByteBuffer, message: ByteBuffer, within limits: (key: Int, value: Int, frame: Int)
    ) throws(RESPError) {
        guard channel.readableBytes <= limits.key else {
            throw .bad("a channel's name has at most \(limits.key) bytes")
        }
        let longest = min(limits.value, limits.frame / 2)
        guard message.readableBytes <= longest else { throw .bad("a message has at most \(longest) bytes") }
    }
}

extension ScriptAudience.Entry: Canonical {
    package func append(to out: inout ByteBuffer) {
        out.writeInteger(kind.rawValue)
        name.append(to: &out)
        count.append(to: &out)
    }

    package init(from reader: inout TypeReader) throws(TypeFault) {
        guard let kind = SubscriptionKind(rawValue: try reader.byte("kind")) else { throw reader.fault("no such kind") }
        self.init(kind, try ByteBuffer(from: &reader), count: Int(try Int64(from: &reader)))
    }
}

extension ScriptAudience: Canonical {
    package func append(to out: inout ByteBuffer) {
        entries.append(to: &out)
        isWhole.append(to: &out)
        writable.append(to: &out)
    }

    package init(from reader: inout TypeReader) throws(TypeFault) {
        self.init(
            try [Entry](from: &reader), isWhole: try Bool(from: &reader), writable: try [ByteBuffer](from: &reader))
    }
}
