// The one interface between Redis' commands and keys. A command does not know whether it runs at a listener over what a read has found,
// as a plain write, or in an ordered batch, alone or within a transaction or a script.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

/// A collection that a command has opened. Some of its changes are stored only when the command ends.
protocol OpenCollection: AnyObject {
    var count: Int { get }
    func save() throws(RESPError)
}

/// The keys of one database, for one run of a procedure. Keys are given by their names.
package final class Keyspace {
    /// The same at each run of a procedure.
    package var random: SeededGenerator
    /// The lists and sorted sets that were created, for clients that wait for an element.
    private(set) var readied: [ByteBuffer] = []
    /// The keys of the reading command in progress that it has not looked up yet, in their order.
    var awaitedLookups: ArraySlice<ByteBuffer> = []
    private(set) var lookups = Lookups()

    let records: Records
    private let bucket: ByteBuffer
    private let isWrite: Bool
    private let rankings: Rankings?
    private var opened: [ByteBuffer: (collection: any OpenCollection, family: RedisFamily, wakes: Bool)] = [:]
    /// In their order, so that each run mints the same dots.
    private var openedNames: [ByteBuffer] = []

    init(_ records: Records, isWrite: Bool, seed: UInt64, rankings: Rankings? = nil) {
        (self.records, self.isWrite, self.rankings) = (records, isWrite, rankings)
        (bucket, random) = (records.terms.home.prefixes.bucket, SeededGenerator(seed: seed))
    }

    package var maxValueBytes: Int { records.terms.maxValueBytes }
    /// An answer may have about so many bytes.
    package var maxAnswerBytes: Int { records.terms.maxBytes }

    /// Refuses a string or an element of this length. A command that makes several changes asks before the first.
    package func check(length: Int) throws(RESPError) { try records.check(length: length) }

    /// The number of the database. Its bucket's name ends with a point and that number, unless it is 0.
    package var database: Int { Int(String(buffer: records.terms.home.bucket).split(separator: ".").last ?? "") ?? 0 }

    /// It stands still during a transaction or a script.
    package func now() throws(RESPError) -> WallTime {
        guard records.terms.isClockAgreed else { throw records.stop(.needsClock) }
        return records.terms.occasion.now
    }

    /// Most commands have one key, which is at hand.
    func key(_ name: ByteBuffer) -> ObjectKey {
        records.terms.home.hasKey(name, behind: bucket.readableBytes)
            ? records.terms.home : ObjectKey(in: bucket, key: name)
    }

    func head(_ name: ByteBuffer) throws(RESPError) -> Head {
        try close(name)
        let head = try Head(key(name), records)
        noteLookup(of: name, isThere: head.state != nil)
        return head
    }

    /// A command may look at a key several times. Each place of the key among its words counts once.
    private func noteLookup(of name: ByteBuffer, isThere: Bool) {
        while awaitedLookups.first == name {
            awaitedLookups.removeFirst()
            if isThere { lookups.hits += 1 } else { lookups.misses += 1 }
        }
    }

    // MARK: Any key

    /// Nil where the key is absent.
    package func family(of name: ByteBuffer) throws(RESPError) -> RedisFamily? { try head(name).state?.family }

    package func has(_ name: ByteBuffer) throws(RESPError) -> Bool { try head(name).state != nil }

    /// Nil where the key is absent or does not expire.
    package func deadline(of name: ByteBuffer) throws(RESPError) -> WallTime? { try head(name).state?.until }

    /// Of a key that is there. A deadline that has come removes the key.
    package func setDeadline(_ deadline: WallTime?, of name: ByteBuffer) throws(RESPError) {
        // Only a plain write must restate that there is no deadline, in order to win over a concurrent `EXPIRE`.
        if deadline == nil, records.isOrdered, try self.deadline(of: name) == nil { return }
        let hasCome = try deadline.map { (deadline) throws(RESPError) in try deadline <= now() } ?? false
        try perform(hasCome ? .remove : .setLifetime(deadline), on: name)
    }

    /// Returns whether the key was there. Pages are removed in the background.
    @discardableResult
    package func remove(_ name: ByteBuffer) throws(RESPError) -> Bool {
        guard try has(name) else { return false }
        try perform(.remove, on: name)
        return true
    }

    func perform(_ operation: RedisOperation, on name: ByteBuffer) throws(RESPError) {
        try close(name)
        try records.perform(operation, on: key(name))
    }

    // MARK: Strings

    /// Nil where the key is absent. A HyperLogLog reads as a string, as in Redis.
    package func string(_ name: ByteBuffer) throws(RESPError) -> ByteBuffer? {
        try close(name)
        if records.terms.isClockAgreed,
            let plain = RedisUnion.plainString(of: try records.object(key(name)), at: records.terms.occasion.now)
        {
            noteLookup(of: name, isThere: true)
            return plain
        }
        let head = try head(name)
        if head.state?.family == .sketch {
            var text = Self.sketchMark
            try sketch(name)?.append(to: &text)
            return text
        }
        try head.expect(.string)
        return head.state?.text(of: .string)
    }

    /// Unlike the string itself, its length is right for a read that has asked for no values.
    package func length(ofString name: ByteBuffer) throws(RESPError) -> Int {
        guard let text = try string(name) else { return 0 }
        return records.terms.omitsValues ? RedisUnion.length(ofOmitted: text) : text.readableBytes
    }

    /// Replaces the key, whatever it is. Unless the TTL is kept, this reads nothing.
    package func assign(_ value: ByteBuffer, to name: ByteBuffer, _ lifetime: RedisOperation.Lifetime = .forEver)
        throws(RESPError)
    {
        try records.check(length: value.readableBytes)
        try perform(.assign(value, lifetime), on: name)
    }

    /// Assigns the `sum` of a string and an `amount`, and keeps the TTL. A plain write adds the amount instead, so that concurrent ones
    /// all count.
    package func assign(_ sum: ByteBuffer, to name: ByteBuffer, adding amount: RedisNumber) throws(RESPError) {
        try perform(records.isOrdered ? .assign(sum, .kept) : .add(amount, to: .string, isWhole: false), on: name)
    }

    // MARK: HyperLogLogs

    private static let sketchMark = ByteBuffer(string: "HYLL")

    /// Nil where the key is absent. A string counts if `string` has made it of a HyperLogLog.
    package func sketch(_ name: ByteBuffer) throws(RESPError) -> DistinctSketch? {
        let head = try head(name)
        if head.state?.family == .string {
            guard var text = head.state?.text(of: .string), text.readSlice(length: 4) == Self.sketchMark,
                let sketch = try? DistinctSketch(decoding: text, as: "a sketch")
            else { throw RESPError("WRONGTYPE Key is not a valid HyperLogLog string value.") }
            return sketch
        }
        try head.expect(.sketch)
        if head.state != nil, records.terms.omitsValues { throw records.stop(.needsHolder) }
        guard
            case .sketch(let sketch) = try records.decoding({ () throws(TypeFault) in
                try RedisUnion.value(of: head.object)
            }).content
        else { return nil }
        return sketch
    }

    /// Merges into a HyperLogLog, or creates it. Returns whether it is new or has changed.
    @discardableResult
    package func count(_ added: DistinctSketch, in name: ByteBuffer) throws(RESPError) -> Bool {
        let known = try sketch(name)
        var all = known ?? DistinctSketch()
        all.merge(added)
        if try family(of: name) == .string {
            try store(RedisValue(.sketch(all), until: try deadline(of: name)), as: name)
        } else {
            try perform(.count(added), on: name)
        }
        return all != known
    }

    // MARK: Collections. A key that is opened twice gives the same collection. One that is left empty is removed.

    package func hash(_ name: ByteBuffer) throws(RESPError) -> Members { try members(name, .hash) }
    package func set(_ name: ByteBuffer) throws(RESPError) -> Members { try members(name, .set) }
    package func sortedSet(_ name: ByteBuffer) throws(RESPError) -> SortedSet {
        SortedSet(members: try members(name, .sortedSet))
    }

    package func list(_ name: ByteBuffer) throws(RESPError) -> List {
        try collection(name, .list) { (head) throws(RESPError) in try List(head, records) }
    }

    func members(_ name: ByteBuffer, _ family: RedisFamily) throws(RESPError) -> Members {
        try collection(name, family) { (head) throws(RESPError) in try Members(head, family, records, rankings) }
    }

    private func collection<Kind: OpenCollection>(
        _ name: ByteBuffer, _ family: RedisFamily, _ make: (Head) throws(RESPError) -> Kind
    ) throws(RESPError) -> Kind {
        if let known = opened[name], known.family == family, let collection = known.collection as? Kind {
            return collection
        }
        let head = try head(name)
        try head.expect(family)
        let collection = try make(head)
        opened[name] = (collection, family, head.state == nil && (family == .list || family == .sortedSet))
        openedNames.append(name)
        return collection
    }

    /// Stores a collection's changes before its key is used in another way. The collection is not valid afterwards.
    private func close(_ name: ByteBuffer) throws(RESPError) {
        guard !opened.isEmpty, let known = opened.removeValue(forKey: name), isWrite else { return }
        try known.collection.save()
        if known.wakes, known.collection.count > 0 { ready(name) }
    }

    /// A command has ended.
    func closeAll() throws(RESPError) { for name in exchange(&openedNames, with: []) { try close(name) } }

    func ready(_ name: ByteBuffer) { if !readied.suffix(16).contains(name) { readied.append(name) } }
}
