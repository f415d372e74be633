// A draft is a tree that a client fills in several requests, and that then replaces a key in one step. Until then the key names the tree
// only as a leftover, so no reader finds it, and the owners remove it like any leftover once its lease has ended.
//
//     lease page := version (1), family (1 byte), end varint
//
// What must hold: **a tree is filled and published only while it has a lease page, and is demolished only after that page is gone.**

import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

/// One request about a draft of the request's key. A draft is named by the id of its tree.
package enum DraftStep: Sendable {
    /// Makes a draft of a collection's first part, and answers with its id.
    case begin(RedisValue.Content)
    case add(RedisValue.Content, to: UInt64)
    /// Replaces the key and its TTL.
    case publish(UInt64, until: WallTime?)
    case discard(UInt64)
}

/// The next value of a key, while it is incomplete.
struct Draft {
    private let family: RedisFamily
    private let pages: TreePages
    private let keys: Keyspace

    /// No tree grows to this number.
    private static let leasePage: UInt64 = (1 << 40) - 1
    /// Each part renews the lease for so long.
    private static let leaseSeconds: Int64 = 120
    private static let gone = RESPError(
        "ERR the key was not replaced: more than \(leaseSeconds) s have passed between two parts of its new value")

    private var records: Records { keys.records }

    static func perform(_ step: DraftStep, in keys: Keyspace) throws(RESPError) -> RESPValue {
        let (records, key) = (keys.records, keys.records.terms.home)
        guard records.isOrdered else { throw records.stop(.needsHolder) }
        switch step {
        case .begin(let part):
            let family = RedisValue(part).family ?? .list
            let id = try Draft(family: family, pages: TreePages(for: key, records), keys: keys).add(part)
            try records.change(key) { object, _ in RedisUnion.collected(id, isDone: false, in: object) }
            return .integer(Int64(bitPattern: id))
        case .add(let part, let id): try open(id, in: keys).add(part)
        case .publish(let id, let until): try open(id, in: keys).publish(id, until: until)
        case .discard(let id):
            if try TreePages(id, of: key, records) != nil { try endLease(of: id, records) }
        }
        return .ok
    }

    /// Whether a leftover is a draft whose client may still come back. Without an agreed clock no lease ends.
    static func isLeased(_ tree: UInt64, _ records: Records) throws(RESPError) -> Bool {
        guard let end = try lease(of: tree, records)?.end else { return false }
        return !records.terms.isClockAgreed || records.terms.occasion.now < end
    }

    static func endLease(of tree: UInt64, _ records: Records) throws(RESPError) {
        try records.write(nil, toPage: leasePage, in: tree)
    }

    private static func open(_ id: UInt64, in keys: Keyspace) throws(RESPError) -> Draft {
        guard let family = try lease(of: id, keys.records)?.family,
            let pages = try TreePages(id, of: keys.records.terms.home, keys.records)
        else { throw gone }
        return Draft(family: family, pages: pages, keys: keys)
    }

    private static func lease(of tree: UInt64, _ records: Records) throws(RESPError)
        -> (family: RedisFamily, end: WallTime)?
    {
        guard let bytes = try records.read(page: leasePage, in: tree) else { return nil }
        var reader = TypeReader(bytes, of: "a lease")
        return try records.decoding { () throws(TypeFault) in
            try reader.version(newest: 1)
            guard let family = RedisFamily(rawValue: try reader.byte("family")) else {
                throw reader.fault("no such family")
            }
            return (family, WallTime(milliseconds: try Int64(from: &reader)))
        }
    }

    /// Returns the draft's id.
    @discardableResult
    private func add(_ part: RedisValue.Content) throws(RESPError) -> UInt64 {
        guard RedisValue(part).family == family else { throw .wrongType }
        try records.check(length: part.longestElement)
        let tree = Tree(pages: pages, mostBytes: records.terms.maxBytes)
        switch part {
        case .nothing, .string, .sketch: throw .wrongType
        case .list(let elements):
            try tree.replace(tree.count ..< tree.count, with: elements.map { TreeItem(value: $0) })
        case .hash(let pairs): try put(pairs)
        case .set(let members): try put(members.map { RedisPair($0, ByteBuffer()) })
        case .sortedSet(let scores): try put(scores.map(\.pair))
        }
        guard tree.count > 0 else { throw .bad("a draft begins with at least one element") }
        let id = try pages.save()
        var lease = ByteBuffer(bytes: [1, family.rawValue])
        (try keys.now().milliseconds + 1_000 * Self.leaseSeconds).append(to: &lease)
        try records.write(lease, toPage: Self.leasePage, in: id)
        return id
    }

    private func put(_ pairs: [RedisPair]) throws(RESPError) {
        let (members, pairs) = (PagedMembers(pages, family, records), pairs.lastOfEach(\.name))
        try members.put(pairs, over: members.values(of: pairs.map(\.name)))
    }

    private func publish(_ id: UInt64, until: WallTime?) throws(RESPError) {
        let key = records.terms.home
        try Self.endLease(of: id, records)
        try records.change(key) { object, _ in RedisUnion.collected(id, isDone: true, in: object) }
        try keys.remove(key.key)
        try keys.create(key.key, fromTree: id, of: family, until: until)
    }
}

extension DraftStep: Canonical {
    package func append(to out: inout ByteBuffer) {
        func write(_ kind: UInt8, _ id: UInt64?, _ rest: (some Canonical)?) {
            out.writeInteger(kind)
            id?.append(to: &out)
            rest?.append(to: &out)
        }
        switch self {
        case .begin(let part): write(1, nil, RedisValue(part))
        case .add(let part, let id): write(2, id, RedisValue(part))
        case .publish(let id, let until): write(3, id, Int64??.some(until?.milliseconds))
        case .discard(let id): write(4, id, nil as Bool?)
        }
    }

    package init(from reader: inout TypeReader) throws(TypeFault) {
        switch try reader.byte("step") {
        case 1: self = .begin(try RedisValue(from: &reader).content)
        case 2:
            let id = try UInt64(from: &reader)
            self = .add(try RedisValue(from: &reader).content, to: id)
        case 3:
            self = .publish(
                try UInt64(from: &reader), until: try Int64?(from: &reader).map { WallTime(milliseconds: $0) })
        case 4: self = .discard(try UInt64(from: &reader))
        case let other: throw reader.fault("there is no step \(other) of a draft")
        }
    }
}
