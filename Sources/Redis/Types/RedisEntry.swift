// The payloads of a key of the type redis.
//
//     payload := version (1), kind (1 byte), rest
//     kind 1: a string's value; rest: time 8 bytes, value
//     kind 2: a string's value that ends; rest: time, end varint, value
//     kind 3: a hash field's value; rest: time, is new 1 byte, name, value
//     kind 4: a member's score; rest: time, is new, name, 8 bytes
//     kinds 5, 6, 7: a tally of a string, a field, a score; rest: origin varint (0: its own dot), number, name
//     kind 8: a set's member; rest: is new, member
//     kind 9: the sketch of one PFADD
//     kind 10: what was taken of one replica's tallies; rest: count varint, each: origin, last counter varint, number
//     kind 11: a lifetime; rest: end varint (0: for ever), the value that it is of (none: of the key)
//     kind 12: the same with its start; rest: since varint, then as kind 11
//     kind 13: a mark (RedisTTL.swift); rest: end varint, following dots varint
//     kind 14: a continuation; rest: since varint, end varint (0: for ever), the dot of the original assignment
//     kind 15: as kind 9, of a PFADD that changed nothing at its minter
//     kind 16: a closing, a fold or an exclusion of sketches (Summary.swift)
//     kind 17: a short list; rest: its one node (TreeNode.swift)
//     kind 18: a collection in pages; rest: family 1 byte, the tree's id 8 bytes
//     kind 19: a tree that the key has given up, and whose pages are still to be removed; rest: its id

import CoterieCausality
import CoteriePrimitives
import CoterieTypes
import NIOCore

/// What a key can be for Redis' clients. Of several that concurrent first writes made the first one here is shown.
public enum RedisFamily: UInt8, CaseIterable, Comparable, Sendable {
    case string = 1
    case hash = 2
    case set = 3
    case sortedSet = 4
    /// A HyperLogLog.
    case sketch = 5
    case list = 6

    public static func < (a: Self, b: Self) -> Bool { a.rawValue < b.rawValue }
}

/// Where a value lies that can be assigned and added to: a string, a field of a hash, the score of a member.
public struct RedisCell: Hashable, Sendable {
    public let family: RedisFamily
    /// Empty of a string.
    public let name: ByteBuffer

    public static let string = RedisCell(family: .string, name: ByteBuffer())
    public static func field(_ name: ByteBuffer) -> Self { Self(family: .hash, name: name) }
    public static func score(_ member: ByteBuffer) -> Self { Self(family: .sortedSet, name: member) }
}

extension RedisEntry {
    static let plainKind: UInt8 = 1
    static let endingKind: UInt8 = 2
    static let sketchKind: UInt8 = 9
    static let takenKind: UInt8 = 10
    static let lifetimeKind: UInt8 = 11
    static let datedLifetimeKind: UInt8 = 12
    static let markKind: UInt8 = 13
    static let continuationKind: UInt8 = 14
    static let idleSketchKind: UInt8 = 15
    static let sketchFoldingKind: UInt8 = 16
    static let listKind: UInt8 = 17
    static let treeKind: UInt8 = 18
    static let leftoverKind: UInt8 = 19

    fileprivate static func tallyKind(_ cell: RedisCell) -> UInt8 {
        switch cell.family {
        case .string: 5
        case .hash: 6
        default: 7
        }
    }

    /// Which field, member or register a payload is of, without decoding it; nil of other payloads, and of one that is cut off.
    @inline(__always)
    static func name(in payload: UnsafeRawBufferPointer) -> (family: RedisFamily, name: UnsafeRawBufferPointer)? {
        guard payload.count >= 3, payload[0] == 1 else { return nil }
        func rest(from start: Int) -> UnsafeRawBufferPointer { .init(rebasing: payload[start...]) }
        switch payload[1] {
        case 3, 4:
            var place = Self.nameOfAssigned
            return payload.lengthPrefixed(at: &place).map { (payload[1] == 3 ? .hash : .sortedSet, $0) }
        case 6, 7:
            // Behind three varints: the origin, and both parts of the number.
            var start = 2
            for _ in 0 ..< 3 where payload.varint(at: &start) == nil { return nil }
            return (payload[1] == 6 ? .hash : .sortedSet, rest(from: start))
        case 8: return (.set, rest(from: 3))
        case sketchKind, idleSketchKind: return (.sketch, DistinctSketch.name(in: rest(from: 2)))
        default: return nil
        }
    }

    /// What the entry of a field or member says beside the name.
    enum Holding {
        case membership
        /// The value is the payload from this byte on.
        case text(from: Int, HybridTime)
        case score(Double, HybridTime)
        case tally(RedisNumber, origin: Dot)
    }

    /// Of a payload that has a `name`, likewise; nil exactly where it could not be decoded.
    @inline(__always)
    static func holding(in payload: UnsafeRawBufferPointer, under dot: Dot) -> Holding? {
        func word(at place: Int) -> UInt64 { payload.loadUnaligned(fromByteOffset: place, as: UInt64.self).bigEndian }
        func isFlag(at place: Int) -> Bool { payload[place] <= 1 }
        switch payload[1] {
        case 3, 4:
            var place = Self.nameOfAssigned
            guard isFlag(at: place - 1), payload.lengthPrefixed(at: &place) != nil else { return nil }
            let time = HybridTime(rawValue: word(at: 2))
            if payload[1] == 3 { return .text(from: place, time) }
            return payload.count == place + 8 ? .score(Double(bitPattern: word(at: place)), time) : nil
        case 6, 7:
            var place = 2
            guard let origin = origin(in: payload, at: &place, under: dot),
                let number = RedisNumber(in: payload, at: &place)
            else { return nil }
            return .tally(number, origin: origin)
        case sketchKind, idleSketchKind:
            return (try? DistinctSketch(decoding: ByteBuffer(bytes: payload[2...]), as: "")).map { _ in .membership }
        default: return isFlag(at: 2) ? .membership : nil
        }
    }

    /// The first dot of a tally, likewise; nil of other payloads.
    static func origin(in payload: UnsafeRawBufferPointer, under dot: Dot) -> Dot? {
        var place = 2
        return payload.count > 2 && 5 ... 7 ~= payload[1] ? origin(in: payload, at: &place, under: dot) : nil
    }

    @inline(__always)
    private static func origin(in payload: UnsafeRawBufferPointer, at place: inout Int, under dot: Dot) -> Dot? {
        guard let origin = payload.shortestVarint(at: &place), origin < dot.counter else { return nil }
        return origin == 0 ? dot : Dot(dot.replica, origin)
    }

    /// Behind version, kind, time and whether it is new.
    private static let nameOfAssigned = 11
}

/// What a removal took of a tally.
package struct RedisTaken: Hashable, Comparable {
    /// Names the tally: its first dot.
    package let origin: Dot
    /// The counter of the dot under which it was.
    package let last: UInt64
    let number: RedisNumber

    package static func < (a: Self, b: Self) -> Bool { a.origin != b.origin ? a.origin < b.origin : a.last < b.last }
}

/// The payload behind one live dot.
enum RedisEntry: Hashable {
    /// `isNew`: the minter had nothing there. It tells the client how many were added, and nothing else.
    case assigned(RedisCell, ByteBuffer, at: HybridTime, until: WallTime? = nil, isNew: Bool = true)
    /// All that one replica has added, since `origin`: the counter of its first dot; nil: this one.
    case tally(RedisCell, RedisNumber, origin: UInt64?)
    case member(ByteBuffer, isNew: Bool)
    case sketch(DistinctSketch, isNew: Bool)
    /// Any but an offer. A fold has no family of its own: its anchor has.
    case sketchFolding(SummaryEntry<DistinctSketch>)
    /// Of one replica, ascending.
    case taken([RedisTaken])
    /// Until when the key is there, nil for ever; with `of`, for as long as that string is shown. `since`: see `RedisTTL.since`. The first
    /// TTL of an assigned string has none, and is dropped with the assignment.
    case lifetime(until: WallTime?, of: Dot?, since: WallTime?)
    /// This replica's earlier entries, and the next `following` ones, were written under this TTL.
    case mark(until: WallTime, following: UInt64)
    /// The assignment under the next dot changes the string `origin`, and carries its TTL on.
    case continuation(origin: Dot, until: WallTime?, since: WallTime)
    case list(ByteBuffer)
    case tree(RedisFamily, id: UInt64)
    case leftover(tree: UInt64)

    /// Nil of what is only remembered.
    var family: RedisFamily? {
        switch self {
        case .assigned(let cell, _, _, _, _), .tally(let cell, _, _): cell.family
        case .member: .set
        case .sketch: .sketch
        case .list: .list
        case .tree(let family, _): family
        case .taken, .lifetime, .mark, .continuation, .sketchFolding, .leftover: nil
        }
    }
}

extension RedisEntry {
    /// The payload of a string that is assigned.
    static func string(_ value: ByteBuffer, at time: HybridTime, until: WallTime?) -> ByteBuffer {
        ByteBuffer(atMost: (until == nil ? 10 : 20) + value.readableBytes) {
            $0.byte(1)
            $0.byte(until == nil ? plainKind : endingKind)
            $0.integer(time.rawValue)
            if let until { $0.varint(until.asEnd) }
            $0.raw(value)
        }
    }

    /// The payload for one that `DistinctCount.fold` wrote.
    static func sketchFoldingPayload(_ own: ByteBuffer) -> ByteBuffer {
        ByteBuffer(atMost: 2 + own.readableBytes) {
            $0.byte(1)
            $0.byte(sketchFoldingKind)
            $0.raw(own)
        }
    }

    func encoded() -> ByteBuffer {
        var out = ByteBuffer()
        func begin(_ kind: UInt8, expecting bytes: Int = 24) {
            out = ByteBuffer(atMost: bytes) {
                $0.byte(1)
                $0.byte(kind)
            }
        }
        switch self {
        case .assigned(let cell, let value, let time, let until, let isNew):
            if cell.family == .string { return Self.string(value, at: time, until: until) }
            return ByteBuffer(atMost: Self.nameOfAssigned + 10 + cell.name.readableBytes + value.readableBytes) {
                $0.byte(1)
                $0.byte(cell.family == .hash ? 3 : 4)
                $0.integer(time.rawValue)
                $0.byte(isNew ? 1 : 0)
                $0.varint(UInt64(cell.name.readableBytes))
                $0.raw(cell.name)
                $0.raw(value)
            }
        case .tally(let cell, let number, let origin):
            begin(Self.tallyKind(cell), expecting: cell.name.readableBytes + 24)
            out.writeVarint(origin ?? 0)
            number.append(to: &out)
            out.writeImmutableBuffer(cell.name)
        case .member(let member, let isNew):
            begin(8, expecting: member.readableBytes + 3)
            isNew.append(to: &out)
            out.writeImmutableBuffer(member)
        case .sketch(let sketch, let isNew):
            begin(isNew ? Self.sketchKind : Self.idleSketchKind)
            sketch.append(to: &out)
        case .sketchFolding(let entry): return Self.sketchFoldingPayload(entry.encoded())
        case .taken(let parts):
            begin(Self.takenKind, expecting: 2 + 40 * parts.count)
            out.writeVarint(UInt64(parts.count))
            for part in parts {
                out.writeDot(part.origin)
                out.writeVarint(part.last)
                part.number.append(to: &out)
            }
        case .lifetime(let until, let dot, let since):
            begin(since == nil ? Self.lifetimeKind : Self.datedLifetimeKind)
            if let since { out.writeStart(since) }
            out.writeEnd(until)
            if let dot { out.writeDot(dot) }
        case .mark(let until, let following):
            begin(Self.markKind)
            out.writeEnd(until)
            out.writeVarint(following)
        case .continuation(let origin, let until, let since):
            begin(Self.continuationKind)
            out.writeStart(since)
            out.writeEnd(until)
            out.writeDot(origin)
        case .list(let node):
            begin(Self.listKind, expecting: 2 + node.readableBytes)
            out.writeImmutableBuffer(node)
        case .tree(let family, let id):
            begin(Self.treeKind)
            out.writeInteger(family.rawValue)
            out.writeInteger(id)
        case .leftover(let id):
            begin(Self.leftoverKind)
            out.writeInteger(id)
        }
        return out
    }
}

extension RedisEntry {
    init(_ sibling: Sibling) throws(TypeFault) {
        var reader = TypeReader(sibling.payload, of: "a payload of the type redis")
        try reader.version(newest: 1)
        switch try reader.byte("kind") {
        case Self.plainKind:
            let time = try reader.time()
            self = .assigned(.string, reader.rest(), at: time)
        case Self.endingKind:
            let time = try reader.time()
            guard let until = try reader.end() else { throw reader.fault("a string that ends at no time") }
            self = .assigned(.string, reader.rest(), at: time, until: until)
        case 3: self = try .assigned(&reader) { .field($0) }
        case 4:
            self = try .assigned(&reader) { .score($0) }
            guard case .assigned(_, let score, _, _, _) = self, score.readableBytes == 8 else {
                throw reader.fault("a score has 8 bytes")
            }
        case 5: self = try .tally(&reader, sibling.dot) { _ in .string }
        case 6: self = try .tally(&reader, sibling.dot) { .field($0) }
        case 7: self = try .tally(&reader, sibling.dot) { .score($0) }
        case 8:
            let isNew = try Bool(from: &reader)
            self = .member(reader.rest(), isNew: isNew)
        case Self.sketchKind: self = .sketch(try DistinctSketch(from: &reader), isNew: true)
        case Self.idleSketchKind: self = .sketch(try DistinctSketch(from: &reader), isNew: false)
        case Self.sketchFoldingKind:
            let entry = try SummaryEntry<DistinctSketch>(Sibling(dot: sibling.dot, payload: reader.rest()))
            if case .offer = entry { throw reader.fault("an offer stands in the place of a fold") }
            self = .sketchFolding(entry)
        case Self.takenKind: self = .taken(try reader.takenParts())
        case let kind where kind == Self.lifetimeKind || kind == Self.datedLifetimeKind:
            let since = kind == Self.lifetimeKind ? nil : try reader.start()
            let until = try reader.end()
            self = .lifetime(until: until, of: reader.remaining == 0 ? nil : try reader.dot(), since: since)
        case Self.markKind:
            guard let until = try reader.end() else { throw reader.fault("a mark has no deadline") }
            self = .mark(until: until, following: try reader.varint("following dots"))
        case Self.continuationKind:
            let (since, until) = (try reader.start(), try reader.end())
            self = .continuation(origin: try reader.dot(), until: until, since: since)
        case Self.listKind: self = .list(reader.rest())
        case Self.treeKind: self = .tree(try reader.family(), id: try reader.fixed64("tree"))
        case Self.leftoverKind: self = .leftover(tree: try reader.fixed64("tree"))
        case let other: throw reader.fault("there is no entry \(other)")
        }
        try reader.expectEnd()
    }

    private static func assigned(
        _ reader: inout TypeReader, _ cell: (ByteBuffer) -> RedisCell
    ) throws(TypeFault) -> Self {
        let time = try reader.time()
        let isNew = try Bool(from: &reader)
        let name = try reader.lengthPrefixed("name")
        return .assigned(cell(name), reader.rest(), at: time, isNew: isNew)
    }

    private static func tally(
        _ reader: inout TypeReader, _ dot: Dot, _ cell: (ByteBuffer) -> RedisCell
    ) throws(TypeFault) -> Self {
        let origin = try reader.varint("origin")
        guard origin < dot.counter else { throw reader.fault("the origin \(origin) is not before \(dot)") }
        let number = try RedisNumber(from: &reader)
        let name = reader.rest()
        let cell = cell(name)
        guard cell.name == name else { throw reader.fault("a string has no name") }
        return .tally(cell, number, origin: origin == 0 ? nil : origin)
    }
}

extension ByteBuffer {
    /// Appends until when something is there; nil is for ever.
    mutating func writeEnd(_ until: WallTime?) { writeVarint(until?.asEnd ?? 0) }

    fileprivate mutating func writeStart(_ since: WallTime) { writeVarint(UInt64(clamping: since.milliseconds)) }
}

extension WallTime {
    /// Never 0, which stands for no end.
    var asEnd: UInt64 { UInt64(Swift.max(1, milliseconds)) }
}

extension TypeReader {
    fileprivate mutating func time() throws(TypeFault) -> HybridTime { HybridTime(rawValue: try fixed64("time")) }

    /// As `writeEnd` writes it.
    mutating func end() throws(TypeFault) -> WallTime? {
        guard let end = Int64(exactly: try varint("end")) else { throw fault("an end beyond all time") }
        return end == 0 ? nil : WallTime(milliseconds: end)
    }

    fileprivate mutating func start() throws(TypeFault) -> WallTime { try end() ?? WallTime(milliseconds: 0) }

    fileprivate mutating func dot() throws(TypeFault) -> Dot {
        guard let dot = take({ $0.readDot() }) else { throw fault("cut off in a dot") }
        return dot
    }

    fileprivate mutating func takenParts() throws(TypeFault) -> [RedisTaken] {
        let count = try count("tallies")
        var parts: [RedisTaken] = []
        for _ in 0 ..< count {
            parts.append(
                RedisTaken(origin: try dot(), last: try varint("last counter"), number: try RedisNumber(from: &self)))
        }
        try expectAscending(parts, "tallies", by: <)
        guard let replica = parts.first?.origin.replica, parts.last?.origin.replica == replica else {
            throw fault("these are not the tallies of one replica")
        }
        return parts
    }
}
