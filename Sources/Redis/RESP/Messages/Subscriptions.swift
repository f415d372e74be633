// Who listens to what on one event loop. Every message is broadcast to all loops, so no other loop needs to know.

import CoteriePrimitives
import CoterieRedisCommands
import NIOCore

/// Confined to its event loop.
final class Subscriptions {
    private struct Audience {
        let pattern: Pattern?
        var subscribers: [ObjectIdentifier: Subscriber] = [:]
    }

    private var audiences: [SubscriptionKind: [ByteBuffer: Audience]] = [:]

    /// Bounds one loop's answer to `PUBSUB`.
    private static let mostBytesOfNames = 16 << 20

    var isEmpty: Bool { audiences.values.allSatisfy(\.isEmpty) }

    /// A pattern must not be longer than `Pattern.longest`.
    func add(_ subscriber: Subscriber, to kind: SubscriptionKind, _ name: ByteBuffer) {
        audiences[kind, default: [:]][name, default: Audience(pattern: kind == .pattern ? try? Pattern(name) : nil)]
            .subscribers[ObjectIdentifier(subscriber)] = subscriber
    }

    func remove(_ subscriber: Subscriber, from kind: SubscriptionKind, _ name: ByteBuffer) {
        audiences[kind]?[name]?.subscribers[ObjectIdentifier(subscriber)] = nil
        if count(of: kind, name) == 0 { audiences[kind]?[name] = nil }
    }

    func count(of kind: SubscriptionKind, _ name: ByteBuffer) -> Int { audiences[kind]?[name]?.subscribers.count ?? 0 }

    func names(of kind: SubscriptionKind, matching pattern: Pattern) -> RESPValue {
        let names = RESPValue.array(
            audiences[kind, default: [:]].keys.filter { pattern.matches($0) }.map(RESPValue.bulk))
        return names.length <= Self.mostBytesOfNames ? names : .error(.bad("there are too many names to list"))
    }

    /// O(receivers + patterns).
    /// - Returns: how often the message was received.
    func deliver(_ message: ByteBuffer, to channel: ByteBuffer, isSharded: Bool) -> Int {
        func deliver(to audience: Audience, _ kind: SubscriptionKind, pattern: [RESPValue] = []) -> Int {
            let parts = [.string(kind.prefix + "message")] + pattern + [.bulk(channel), .bulk(message)]
            // Encoded once for each version, so that all subscribers share a long message's memory.
            var frames: [RESPVersion: ByteBuffer] = [:]
            return audience.subscribers.values.count { subscriber in
                let frame = frames[subscriber.version] ?? ByteBuffer(push: parts, subscriber.version)
                frames[subscriber.version] = frame
                return subscriber.receive(frame, of: channel)
            }
        }
        let kind: SubscriptionKind = isSharded ? .shard : .channel
        var count = audiences[kind]?[channel].map { deliver(to: $0, kind) } ?? 0
        guard !isSharded, let patterns = audiences[.pattern] else { return count }
        for (name, audience) in patterns where audience.pattern?.matches(channel) == true {
            count += deliver(to: audience, .pattern, pattern: [.bulk(name)])
        }
        return count
    }
}
