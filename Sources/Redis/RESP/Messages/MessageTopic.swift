// What the listeners of all nodes tell and ask each other about channels, and about keys that clients wait for.

import CoteriePrimitives
import CoterieRedisCommands
import CoterieTypes
import CoterieWire
import NIOCore

/// Topics of broadcasts, from 1 to 15. An answer is a `RESPValue` unless the topic says otherwise; a loop with nothing to tell gives none.
enum MessageTopic: UInt8 {
    /// The name is a database's bucket, and the payload the names of lists and sorted sets that were created.
    case readied = 1
    /// The name is the channel, and the payload the message. Answered with the number of receivers.
    case message = 2
    case shardMessage = 3
    /// The name is a `SubscriptionKind`, and the payload a list of one pattern. Answered with the names that have subscribers.
    case whichNames = 4
    /// The name is a `SubscriptionKind`, and the payload a list of names. Answered with the number of subscribers of each.
    case howMany = 5
    /// The payload is the argument of `Subscriptions.audience`. Answered with its result.
    case audience = 6

    func broadcast(_ name: ByteBuffer, _ payload: ByteBuffer) -> Broadcast {
        Broadcast(topic: rawValue, name: name, payload: payload)
    }

    /// - Parameter member: follows the kind in the name. Only the loops of this member answer.
    func question(about kind: SubscriptionKind, _ words: [ByteBuffer], only member: MemberNumber?) -> Broadcast {
        var name = ByteBuffer(integer: kind.rawValue)
        if let member { name.writeInteger(member.rawValue) }
        return broadcast(name, words.canonicalBytes())
    }

    static func values(of answers: [ByteBuffer]) -> [RESPValue] {
        answers.compactMap { try? RESPValue(decoding: $0, as: "an answer") }
    }
}

extension LoopState {
    /// The `BroadcastReceiver` for these topics.
    @Sendable func receive(_ broadcast: Broadcast) -> ByteBuffer? {
        guard let topic = MessageTopic(rawValue: broadcast.topic) else { return nil }
        var words: [ByteBuffer] { (try? [ByteBuffer](decoding: broadcast.payload, as: "names")) ?? [] }
        var kind: SubscriptionKind? {
            var name = broadcast.name
            let (kind, asked) = (name.readInteger(as: UInt8.self), name.readInteger(as: UInt32.self))
            return asked == nil || asked == member?.rawValue ? kind.flatMap(SubscriptionKind.init) : nil
        }
        switch topic {
        case .readied:
            guard !waitingRoom.isEmpty else { return nil }
            waitingRoom.hint(words.map { ObjectKey(in: broadcast.name, key: $0) })
            return nil
        case .message, .shardMessage:
            let count = subscriptions.deliver(broadcast.payload, to: broadcast.name, isSharded: topic == .shardMessage)
            return count == 0 ? nil : RESPValue.count(count).canonicalBytes()
        case .whichNames:
            guard let kind, let pattern = words.first.flatMap({ try? Pattern($0) }) else { return nil }
            return subscriptions.names(of: kind, matching: pattern).canonicalBytes()
        case .howMany:
            guard let kind else { return nil }
            return RESPValue.array(words.map { .count(subscriptions.count(of: kind, $0)) }).canonicalBytes()
        case .audience:
            guard !subscriptions.isEmpty else { return nil }
            let wanted = try? [ScriptAudience.Entry]?(decoding: broadcast.payload, as: "channels")
            return subscriptions.audience(of: wanted).canonicalBytes()
        }
    }
}
