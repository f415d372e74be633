// Keys of the whole cluster, partition by partition, each told by one of its owners. What cannot be listed now is an error,
// never a shorter answer.

import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

extension RESPClient {
    /// A walk over partitions that collects names.
    struct KeyWalk: Sendable {
        var progress: ListingProgress
        let start: Int
        var names: [ByteBuffer] = []
        let deadline: NIODeadline
        /// Goes on until so many are found, or for so long, and a partition is at its end.
        var wanted = Int.max
        var pause = NIODeadline.distantFuture
        var pattern: Pattern?

        /// Whether it has what it wants.
        var isDone: Bool {
            guard progress.next != nil else { return true }
            let hasWalked = progress.partition > start && .now() >= pause
            return progress.isBetweenPartitions && (names.count >= wanted || hasWalked)
        }
    }

    func walk(from partition: Int = 0) throws(RESPError) -> KeyWalk {
        guard let type = node.layout.bucketType(named: Self.place) else {
            throw RESPError(Failure(.unknownBucketType, ""))
        }
        return KeyWalk(
            progress: ListingProgress(.keys(bucket: Self.bucket), of: type, in: node.layout, from: partition),
            start: partition,
            deadline: .now() + .nanoseconds((options.timeout ?? node.limits.defaultTimeout).nanoseconds))
    }

    func go(_ walk: KeyWalk, _ then: @escaping @Sendable (KeyWalk) throws(RESPError) -> Step) throws(RESPError) -> Step
    {
        guard !walk.isDone, let page = walk.progress.next else { return try then(walk) }
        return .list(page, until: walk.deadline) { (status) throws(RESPError) in
            guard NIODeadline.now() < walk.deadline else {
                throw RESPError("TRYAGAIN request timed out: the listing is not complete")
            }
            var walk = walk
            do throws(Failure) {
                for item in try walk.progress.take(status) where walk.pattern?.matches(item.name) ?? true {
                    walk.names.append(item.name)
                }
            } catch {
                throw RESPError(error)
            }
            return try self.go(walk, then)
        }
    }

    // MARK: Commands

    /// The cursor is the number of the next partition: it means the same at every node, and costs nothing between calls.
    func scan(_ arguments: Arguments) throws(RESPError) -> Step {
        guard let cursor = arguments[1].wholeNumber, cursor >= 0 else { throw .bad("invalid cursor") }
        var walk = try walk(from: Int(cursor))
        walk.wanted = 10
        // Few names may match a pattern: an empty page tells how far it has come.
        walk.pause = .now() + .milliseconds(100)
        var type: String?
        var reader = OptionReader(arguments, from: 2)
        while let option = reader.next() {
            switch option {
            case "MATCH": walk.pattern = Pattern(try reader.value())
            case "COUNT":
                walk.wanted = Int(clamping: try reader.whole())
                guard walk.wanted > 0 else { throw .syntax }
            case "TYPE": type = String(buffer: try reader.value()).lowercased()
            default: throw .syntax
            }
        }
        return try go(walk) { [type] (walk) throws(RESPError) in
            let cursor = RESPValue.string("\(walk.progress.next == nil ? 0 : walk.progress.partition)")
            guard let type else { return .answer(.array([cursor, .array(walk.names.map { .bulk($0) })])) }
            return self.readAll(walk.names, .outline) { (found) throws(RESPError) in
                let fitting = zip(walk.names, found).filter { Self.typeName($1.content) == type }
                return .answer(.array([cursor, .array(fitting.map { .bulk($0.0) })]))
            }
        }
    }

    func keys(_ arguments: Arguments) throws(RESPError) -> Step {
        var walk = try walk()
        walk.pattern = Pattern(arguments[1])
        return try go(walk) { (walk) throws(RESPError) in .answer(.array(walk.names.map { .bulk($0) })) }
    }

    func dbsize(_ arguments: Arguments) throws(RESPError) -> Step {
        try go(try walk()) { (walk) throws(RESPError) in .answer(.count(walk.names.count)) }
    }

    /// One of the keys of a partition that is drawn, or of those behind it where it has none.
    func randomkey(_ arguments: Arguments) throws(RESPError) -> Step {
        var later = try walk(from: draw(node.layout.partitionCount))
        later.wanted = 1
        var all = try walk()
        all.wanted = 1
        return try go(later) { [all] (walk) throws(RESPError) in
            if !walk.names.isEmpty { return .answer(.bulk(walk.names[self.draw(walk.names.count)])) }
            return try self.go(all) { (walk) throws(RESPError) in
                .answer(walk.names.isEmpty ? .null : .bulk(walk.names[self.draw(walk.names.count)]))
            }
        }
    }
}
