// HyperLogLogs: about how many distinct elements were added, to within 1.6 %.

import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

enum Sketches {
    static let commands: [DataCommand] = [
        .onKeys("PFADD", "key [element ...]", .hyperloglog, .writes(plainly: .addition), "Counts elements", pfadd),
        .onKeys(
            "PFCOUNT", "key ...", .hyperloglog, .reads, keys: .all, acrossSlots: .gathered,
            "About how many distinct elements were counted", pfcount),
        .onKeys(
            "PFMERGE", "destination [key ...]", .hyperloglog, .writes, keys: .all, destination: 1,
            acrossSlots: .gatheredWithDestination, "Counts what other keys have counted", pfmerge),
    ]

    private static func pfadd(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        var sketch = DistinctSketch()
        for element in arguments.dropFirst(2) { sketch.insert(element) }
        return .flag(try keys.count(sketch, in: arguments[1]))
    }

    private static func pfcount(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        .integer(Int64(clamping: try merged(keys, arguments).estimate))
    }

    private static func pfmerge(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        try keys.count(merged(keys, arguments), in: arguments[1])
        return .ok
    }

    private static func merged(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> DistinctSketch {
        var (all, seen) = (DistinctSketch(), Set<ByteBuffer>())
        for name in arguments.dropFirst(1) where seen.insert(name).inserted {
            if let sketch = try keys.sketch(name) { all.merge(sketch) }
        }
        return all
    }
}
