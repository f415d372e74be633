// One owner of a database, without a node around it.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTestSupport
import CoterieTypes
import NIOCore
import Testing

@testable import CoterieRedisCommands

/// Holds objects, and runs procedures over them as a node does: a void one leaves nothing.
final class Owner {
    var objects: [ObjectKey: CausalObject] = [:]
    var terms: SpaceTerms
    var rights: Procedure.Rights? = .all
    var areTogether: (ObjectKey, ObjectKey) -> Bool = { _, _ in true }
    /// The records that the last procedure has read or written.
    private(set) var touched: Set<ObjectKey> = []
    private let replica: ReplicaID
    private var counters: [ReplicaID: UInt64] = [:]
    private var seed: UInt64 = 0

    init(member: UInt32 = 1, bucket: String = "redis") {
        replica = ReplicaID(member: MemberNumber(member), incarnation: Incarnation(nonce: 1))
        terms = SpaceTerms(
            home: ObjectKey(type: "redis", bucket: bucket, key: "home"), partition: PartitionIndex(3),
            occasion: Occasion(minter: replica.ordered, now: WallTime(milliseconds: 1_000_000)))
        (terms.maxKeyBytes, terms.maxValueBytes, terms.maxEntries, terms.maxBytes) = (4_096, 1 << 20, 1_000, 16 << 20)
    }

    func key(_ name: String) -> ObjectKey { ObjectKey(in: terms.home.prefixes.bucket, key: ByteBuffer(string: name)) }

    func pass(milliseconds: Int64) {
        terms.occasion.now = WallTime(milliseconds: terms.occasion.now.milliseconds + milliseconds)
    }

    func perform(
        _ task: RedisProcedure.Task, at home: String = "home", watching watched: [RedisPair] = [], plainly: Bool = false
    ) throws(ProcedureHalt) -> ProcedureAnswer {
        var terms = terms
        (terms.home, terms.occasion.minter) = (key(home), plainly ? replica : replica.ordered)
        let minter = terms.occasion.minter
        let memory = MemorySpace(
            plainly ? [terms.home: objects[terms.home] ?? CausalObject()] : objects, terms, plainly ? .oneChange : .all,
            first: Dot(minter, counters[minter] ?? 1), areTogether: areTogether)
        let space = CountingSpace(memory)
        seed += 1
        let answer = try RedisRunner().run(
            RedisProcedure(task, watching: watched, seed: seed), rights: rights, isWrite: true, in: space)
        touched = space.touched
        guard answer.ending == .done else { return answer }
        for key in touched { objects[key] = memory.objects[key] }
        counters[minter] = memory.nextDot.counter
        return answer
    }

    /// An ordered command.
    @discardableResult
    func run(_ words: [String]) throws -> RESPValue { try perform(.commands([Arguments(words: words)])).replies[0] }

    @discardableResult
    func run(_ line: String) throws -> RESPValue { try perform(.commands([Arguments(line: line)])).replies[0] }

    /// A plain write, of the key that follows the command's name.
    @discardableResult
    func runPlainly(_ line: String) throws -> RESPValue {
        let arguments = Arguments(line: line)
        return try perform(.commands([arguments]), at: arguments.text(1), plainly: true).replies[0]
    }

    /// A plain write as it was made before there were pages.
    func apply(_ operation: RedisOperation, to name: String) throws {
        var (object, occasion) = (objects[key(name)] ?? CausalObject(), terms.occasion)
        occasion.minter = replica
        let change = try RedisUnion.apply(operation, to: object, occasion)
        guard let event = try change.event(on: object, first: Dot(replica, counters[replica] ?? 1), observed: nil)
        else { return }
        object.apply(event)
        (objects[key(name)], counters[replica]) = (object, event.run.last.counter + 1)
    }

    func merge(from other: Owner) {
        for (key, object) in other.objects {
            objects[key, default: CausalObject()].merge(object)
            if !key.isPage { RedisUnion.settle(&objects[key, default: CausalObject()]) }
        }
    }

    /// What the background does. Returns the number of steps.
    @discardableResult
    func collect(_ name: String) throws -> Int {
        var steps = 0
        while RedisUnion.hasLeftovers(objects[key(name)] ?? CausalObject()) {
            steps += 1
            try #require(try perform(.collect, at: name).ending == .done && steps < 1_000)
        }
        return steps
    }

    var pages: [ObjectKey: CausalObject] { objects.filter { $0.key.isPage && !$0.value.siblings.isEmpty } }

    /// Checks what must hold of the key's tree, which must be the only one. Returns its height; nil if it has no pages.
    @discardableResult
    func checkTree(of name: String) throws -> Int? {
        let records = Records(MemorySpace(objects, terms, .all))
        guard let tree = try Head(key(name), records).pages(records) else {
            #expect(pages.isEmpty)
            return nil
        }
        var (numbers, keys): ([UInt64], [ByteBuffer]) = ([], [])
        func visit(_ page: TreePages.Page) throws {
            numbers.append(page.number)
            try #require(!page.node.items.isEmpty)
            // Above the leaves a node has two items at least, however long they are, so three cannot be cut.
            let sizes = page.node.items.map(\.bytes).sorted()
            try #require(sizes.count <= 3 || sizes.dropLast(2).reduce(0, +) <= Tree.pageBytes)
            guard page.node.height > 0 else { return keys += page.node.items.map(\.key) }
            for (place, link) in page.node.items.enumerated() {
                // That checks the child's height and count.
                let child = try tree.child(place, of: page)
                try #require(child.node.items.first?.key == link.key)
                try visit(child)
            }
        }
        try visit(tree.root)
        #expect(
            keys.allSatisfy { $0.readableBytes == 0 }
                || zip(keys, keys.dropFirst()).allSatisfy { $0.isOrderedBefore($1) })
        #expect(Set(numbers).count == numbers.count)
        #expect(numbers.count == pages.count, "pages that no link names")
        return Int(tree.root.node.height)
    }
}

private final class CountingSpace: ObjectSpace {
    private let space: MemorySpace
    private(set) var touched: Set<ObjectKey> = []

    init(_ space: MemorySpace) { self.space = space }

    var terms: SpaceTerms { space.terms }
    var nextDot: Dot { space.nextDot }

    func isBeside(_ key: ObjectKey) -> Bool { space.isBeside(key) }
    func load(_ keys: [ObjectKey]) { touched.formUnion(keys) }

    func object(_ key: ObjectKey) throws(ProcedureHalt) -> CausalObject {
        touched.insert(key)
        return try space.object(key)
    }

    func apply(_ change: TypeChange, to key: ObjectKey) throws(ProcedureHalt) {
        touched.insert(key)
        try space.apply(change, to: key)
    }
}

/// The families whose elements can lie in pages.
enum Paged: CaseIterable {
    case list, set, hash, sortedSet

    /// Long names make a tree grow quickly.
    static func name(_ number: Int, length: Int = 100) -> String { "\(number)" + String(repeating: "-", count: length) }

    func adding(_ numbers: some Sequence<Int>, to key: String, length: Int = 100) -> [String] {
        let names = numbers.map { (number: "\($0)", name: Self.name($0, length: length)) }
        return switch self {
        case .list: ["RPUSH", key] + names.map(\.name)
        case .set: ["SADD", key] + names.map(\.name)
        case .hash: ["HSET", key] + names.flatMap { [$0.name, $0.number] }
        case .sortedSet: ["ZADD", key] + names.flatMap { [$0.number, $0.name] }
        }
    }

    func counting(_ key: String) -> String {
        switch self {
        case .list: "LLEN \(key)"
        case .set: "SCARD \(key)"
        case .hash: "HLEN \(key)"
        case .sortedSet: "ZCARD \(key)"
        }
    }

    func reading(_ key: String) -> String {
        switch self {
        case .list: "LRANGE \(key) 0 -1"
        case .set: "SMEMBERS \(key)"
        case .hash: "HGETALL \(key)"
        case .sortedSet: "ZRANGE \(key) 0 -1 WITHSCORES"
        }
    }
}

extension Arguments {
    init(words: [String]) { self.init(words.map { ByteBuffer(string: $0) }) }
    init(line: String) { self.init(words: line.split(separator: " ").map(String.init)) }
}

extension RESPValue {
    static func strings(_ texts: some Sequence<String>) -> Self { .array(texts.map(Self.string)) }

    /// All strings and numbers in it, in their order.
    var texts: [String] {
        switch self {
        case .bulk(let bytes): [String(buffer: bytes)]
        case .integer(let number): ["\(number)"]
        case .double(let number): [number.redisText]
        case .simple(let text), .text(let text), .bigNumber(let text): [text]
        case .boolean(let isSo): ["\(isSo)"]
        case .error(let error): [error.description]
        case .ok: ["OK"]
        case .null, .nullArray: ["nil"]
        case .array(let parts), .set(let parts), .map(let parts), .pairs(let parts): parts.flatMap(\.texts)
        }
    }

    var line: String { texts.joined(separator: " ") }
    var isError: Bool { if case .error = self { true } else { false } }
}
