// The objects of a space, for code that throws Redis' errors. A halt of the space travels as a fatal error, and is kept here meanwhile.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

/// Reads and changes the objects of one run of a procedure.
final class Records {
    let space: any ObjectSpace
    let terms: SpaceTerms
    private(set) var halt: ProcedureHalt?
    private(set) var hasUsedPages = false
    private lazy var pagePrefix = ObjectKey.pagePrefix(type: terms.home.type)
    private let pace: (any ProcedurePace)?
    /// How many objects were read since `limitTime`; nil while the time is not limited.
    private var timedReads: Int?

    init(_ space: any ObjectSpace, pace: (any ProcedurePace)? = nil) {
        (self.space, terms, self.pace) = (space, space.terms, pace)
    }

    /// From now on the procedure ends if it takes too long.
    func limitTime() {
        guard timedReads == nil, let pace else { return }
        pace.startTimer()
        timedReads = 0
    }

    /// The time since `limitTime`. Throws a fatal error once that is beyond the limit.
    @discardableResult
    func checkTime() throws(RESPError) -> TimeSpan {
        guard timedReads != nil, let pace else { return .zero }
        let used = pace.timeUsed
        guard used < pace.limit else { throw .outOfTime(pace.limit) }
        return used
    }

    /// Whether the changes are part of an ordered batch.
    var isOrdered: Bool { terms.occasion.minter.isOrdered }

    func stop(_ halt: ProcedureHalt) -> RESPError {
        self.halt = self.halt ?? halt
        return RESPError("ERR the command was interrupted", isFatal: true)
    }

    func object(_ key: ObjectKey) throws(RESPError) -> CausalObject {
        if let reads = timedReads {
            timedReads = reads + 1
            if reads % 16 == 15 { try checkTime() }
        }
        do throws(ProcedureHalt) { return try space.object(key) } catch { throw stop(error) }
    }

    func load(_ keys: [ObjectKey]) throws(RESPError) {
        do throws(ProcedureHalt) { try space.load(keys) } catch { throw stop(error) }
    }

    func change(_ key: ObjectKey, _ make: (CausalObject, Occasion) throws(TypeFault) -> TypeChange) throws(RESPError) {
        let object = try object(key)
        let change = try decoding { () throws(TypeFault) in try make(object, terms.occasion) }
        do throws(ProcedureHalt) { try space.apply(change, to: key) } catch { throw stop(error) }
    }

    func perform(_ operation: RedisOperation, on key: ObjectKey) throws(RESPError) {
        try change(key) { (object, occasion) throws(TypeFault) in try RedisUnion.apply(operation, to: object, occasion)
        }
    }

    func perform(_ edit: RedisEdit, on key: ObjectKey) throws(RESPError) {
        try change(key) { (object, occasion) throws(TypeFault) in try RedisUnion.change(edit, of: object, occasion) }
    }

    /// Mints an event of a key whose pages have changed, if a change feed is to report that.
    func touch(_ key: ObjectKey) throws(RESPError) {
        if terms.isWatched { try change(key) { _, _ in TypeChange() } }
    }

    /// What the type refuses is in Redis' words. Its other faults are the node's to handle.
    func decoding<Value>(_ body: () throws(TypeFault) -> Value) throws(RESPError) -> Value {
        do throws(TypeFault) {
            return try body()
        } catch {
            if case .refused(let why) = error { throw RESPError(why) }
            throw stop(.fault(error))
        }
    }

    func key(ofPage page: UInt64, in tree: UInt64) -> ObjectKey {
        hasUsedPages = true
        return ObjectKey(page: page, of: tree, in: terms.partition, prefix: pagePrefix)
    }

    /// - Parameter bytes: nil removes the page.
    func write(_ bytes: ByteBuffer?, toPage page: UInt64, in tree: UInt64) throws(RESPError) {
        let key = key(ofPage: page, in: tree)
        try change(key) { StoredPage.apply(bytes, to: $0, $1) }
    }

    func read(page: UInt64, in tree: UInt64) throws(RESPError) -> ByteBuffer? {
        StoredPage.value(of: try object(key(ofPage: page, in: tree)))
    }

    /// No other tree of the partition has this id, because no other event has the next dot.
    var nextTreeID: UInt64 {
        var dot = ByteBuffer()
        dot.writeDot(space.nextDot)
        return dot.withUnsafeReadableBytes { stableHash($0, key: HashKey(0, 0)) }
    }
}
