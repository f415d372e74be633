// Commands without a key that transactions and scripts may use.

import CoteriePrimitives
import CoterieTypes
import NIOCore

extension DataCommand {
    static let keyless: [DataCommand] = [
        DataCommand("PING", "[message]", .connection, .reads, keys: .none, "Answers") {
            (_, arguments) throws(RESPError) in
            guard arguments.count < 3 else { throw .wrongCount(for: "ping") }
            return arguments.count > 1 ? .bulk(arguments[1]) : .simple("PONG")
        },
        DataCommand("ECHO", "message", .connection, .reads, keys: .none, "Answers with the message") { .bulk($1[1]) },
        DataCommand("TIME", "", .server, .reads, keys: .none, "The time by which keys expire") { execution, _ in
            let now = execution.keys.records.terms.occasion.now.milliseconds
            return .array([.string("\(now / 1_000)"), .string("\(now % 1_000 * 1_000)")])
        },
        DataCommand(
            "PUBLISH", "channel message", .pubsub, .reads, keys: .none, "Sends a message to a channel's subscribers"
        ) {
            (execution, arguments) throws(RESPError) in
            try execution.publish(arguments[2], to: arguments[1], isSharded: false)
        },
        DataCommand("SPUBLISH", "channel message", .pubsub, .reads, keys: .none, "The same for a shard channel") {
            (execution, arguments) throws(RESPError) in
            try execution.publish(arguments[2], to: arguments[1], isSharded: true)
        },
    ]
}
