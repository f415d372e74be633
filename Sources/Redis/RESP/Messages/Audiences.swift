// Finds the subscribers of the channels to which a script publishes, before the run of the script that counts.

import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieTypes
import CoterieWire
import NIOCore

extension RESPClient {
    /// - Parameter publications: nil asks for all subscriptions of the cluster.
    func findAudience(of publications: [Publication]?, _ then: @escaping @Sendable (ScriptAudience) -> Step) -> Step {
        let wanted = publications.map {
            Array(Set($0.map { ScriptAudience.Entry($0.isSharded ? .shard : .channel, $0.channel) }))
        }
        return .call { [self] resume in
            node.broadcast(MessageTopic.audience.broadcast(ByteBuffer(), wanted.canonicalBytes())) { answers in
                resume { () throws(RESPError) in
                    var entries = wanted ?? []
                    for answer in answers {
                        guard let found = try? [ScriptAudience.Entry]?(decoding: answer, as: "an audience") else {
                            throw .bad("there are too many channels to count the receivers of a script's messages")
                        }
                        entries += found
                    }
                    return then(ScriptAudience(entries, isWhole: wanted == nil, writable: self.writableChannels))
                }
            }
        }
    }
}

extension Subscriptions {
    /// The subscriptions to these channels, and to the patterns that match one. Nil if they are too many to list.
    /// - Parameter wanted: nil: all.
    func audience(of wanted: [ScriptAudience.Entry]?) -> [ScriptAudience.Entry]? {
        guard let any = try? Pattern(ByteBuffer(string: "*")) else { return nil }
        var all = wanted ?? []
        for kind in wanted == nil ? SubscriptionKind.allCases : [.pattern] {
            guard case .array(let listed) = names(of: kind, matching: any) else { return nil }
            for case .bulk(let name) in listed {
                if let wanted, let pattern = try? Pattern(name), !wanted.contains(where: { pattern.matches($0.name) }) {
                    continue
                }
                all.append(ScriptAudience.Entry(kind, name))
            }
        }
        return all.map { ScriptAudience.Entry($0.kind, $0.name, count: count(of: $0.kind, $0.name)) }.filter {
            $0.count > 0
        }
    }
}
