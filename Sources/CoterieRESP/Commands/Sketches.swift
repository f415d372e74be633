// HyperLogLogs: about how many distinct elements were added, to within 1.6 %.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import CoterieWire
import NIOCore

extension RESPClient {
    private static func sketch(_ content: RedisValue.Content) throws(RESPError) -> DistinctSketch {
        switch content {
        case .nothing: return DistinctSketch()
        case .sketch(let sketch): return sketch
        default: throw RESPError("WRONGTYPE Key is not a valid HyperLogLog string value.")
        }
    }

    private static func merged(_ found: [Found]) throws(RESPError) -> DistinctSketch {
        var all = DistinctSketch()
        for each in found { all.merge(try sketch(each.content)) }
        return all
    }

    /// 1 where the estimate may have changed.
    func pfadd(_ arguments: Arguments) throws(RESPError) -> Step {
        var sketch = DistinctSketch()
        for element in arguments.dropFirst(2) { sketch.insert(element) }
        return write(arguments[1], .count(sketch), returning: .result) { .flag($0.added(of: 1) == 1) }
    }

    func pfcount(_ arguments: Arguments) throws(RESPError) -> Step {
        readAll(arguments.dropFirst(1)) { (found) throws(RESPError) in
            .answer(.integer(Int64(clamping: try Self.merged(found).estimate)))
        }
    }

    /// The destination's own elements are not written again: that would bring them back beside a concurrent `DEL`.
    func pfmerge(_ arguments: Arguments) throws(RESPError) -> Step {
        readAll(arguments.dropFirst(1), decidesWrite: true) { (found) throws(RESPError) in
            _ = try Self.sketch(found[0].content)
            let sources = zip(arguments.dropFirst(1), found).filter { $0.0 != arguments[1] }.map(\.1)
            return self.write(arguments[1], .count(try Self.merged(sources))) { _ in .ok }
        }
    }
}
