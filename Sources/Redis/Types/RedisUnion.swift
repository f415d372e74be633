// A key as Redis' clients know it: a string, a hash, a set, a sorted set or a HyperLogLog, whatever it was first made as
// (docs/clients/redis.md).
//
// What is assigned is a register; members are those of an observed-remove set; each PFADD is an entry until it is folded. Additions are *tallies*: all
// that one replica has added to a cell is one number under one dot, restated with each addition, so that a counter stays as
// small as its owners are few. A removal that has seen a tally drops it, and notes how much it took, unless the tally is its
// own: where the replica meanwhile went on adding, its next number comes back less what was taken (INV 9). Nobody else
// continues a tally; so the note may go as soon as that replica has it and the tally is gone (`fold`).
//
// An ordered command sees all earlier ones, so it needs no tally and no fold: it assigns the sum, and restates the sketch.
//
// A key ends by itself at a time that its object says. Readers look at the time; who writes to a key that has ended
// takes all that is left of it first (RedisTTL.swift).

import CoterieCausality
import CoteriePrimitives
import CoterieTypes
import NIOCore

/// The type of the keys that the RESP door serves.
public enum RedisUnion: ReplicatedType {
    public static let name = "redis"

    /// Why an owner refuses an operation. Those that clients see are in Redis' words.
    public enum Refusal {
        public static let wrongType = "WRONGTYPE Operation against a key holding the wrong kind of value"
        public static let notWhole = "ERR value is not an integer or out of range"
        public static let notNumber = "ERR value is not a valid float"
        public static let overflow = "ERR increment or decrement would overflow"
        public static let notScore = "ERR resulting score is not a number (NaN)"
        public static let tooLong = "ERR string exceeds maximum allowed size"
        public static let isPaged = "ERR the collection is stored in pages, which only Redis' commands can use"
        /// A condition, or a lifetime of nothing.
        public static let present = "the key is there"
        public static let absent = "the key is not there"
        public static let disallowed = "the command's options allow no change"
        public static let changed = "TRYAGAIN the key was written since: read it again with COTERIE.GET"
    }

    /// Bytes that a string may get by being written at an offset.
    public static let longestString = 64 << 20

    public static func apply(
        _ operation: RedisOperation, to object: CausalObject, _ occasion: Occasion
    ) throws(TypeFault) -> TypeChange {
        if case .assign(let value, let lifetime, .none) = operation, var writer = SoleStringWriter(object, lifetime) {
            writer.assign(value, lifetime, occasion)
            return writer.change
        }
        let operation = operation.drawing(from: object, at: occasion.now)
        var writer = try RedisWriter(object, operation.selection(on: occasion), occasion)
        try writer.perform(operation)
        // An ordered removal has read a majority, so it has seen all that the other owners folded.
        if writer.removesSketch, !occasion.minter.isOrdered {
            try checkExclusions(of: occasion.minter.member, in: object)
        }
        return writer.change
    }

    public static func value(of object: CausalObject) throws(TypeFault) -> RedisValue {
        let state = try RedisState(object)
        guard state.tree == nil else { throw .refused(Refusal.isPaged) }
        return RedisValue(state)
    }

    public static func isThere(_ object: CausalObject) -> Bool {
        if object.siblings.isEmpty { return false }
        return (try? RedisState(object, .outline)).map { $0.family != nil } ?? true
    }

    public static func isThere(_ object: CausalObject, at time: WallTime) -> Bool {
        if let sole = SoleString(object) { return sole.isThere(at: time) }
        guard !object.siblings.isEmpty, let state = try? RedisState(withoutExpiredAdditions(object, at: time), .outline)
        else {
            return !object.siblings.isEmpty
        }
        return state.isThere(at: time)
    }

    public static func end(of object: CausalObject) -> WallTime? {
        mayEnd(object) ? findEnd(of: object) : nil
    }

    @inline(__always)
    static func mayEnd(_ object: CausalObject) -> Bool {
        hasUnnamed(object) {
            $0.kind == RedisEntry.endingKind || $0.isAboutTTL || $0.isLeftover || $0.isTree && object.siblings.count > 1
        }
    }

    /// By itself, as `dropOrphans` is.
    @inline(never)
    private static func findEnd(of object: CausalObject) -> WallTime? {
        if let sole = SoleString(object) { return sole.until }
        guard let state = try? RedisState(object, .outline) else { return nil }
        let ttl = RedisTTL(state)
        let isUrgent = state.family == nil && hasUnnamed(object, where: \.isAboutTTL) || !ttl.stranded.isEmpty
        return isUrgent ? .immediately : hasLeftovers(object) ? .ofLeftovers : ttl.until
    }

    public static var ending: RedisOperation? { .end }

    /// How many of the members, fields, scores or sketches that an update wrote were not there before. `last` of its dots; it wrote
    /// `count`.
    public static func added(by last: Dot, count: Int, in object: CausalObject) -> Int {
        let end = object.siblings.position(of: last) + (object.holds(last) ? 1 : 0)
        return object.siblings[..<end].suffix(count).count { sibling in
            guard sibling.dot.replica == last.replica, sibling.dot.counter + UInt64(count) > last.counter else {
                return false
            }
            switch try? RedisEntry(sibling) {
            case .assigned(_, _, _, _, let isNew), .member(_, let isNew), .sketch(_, let isNew): return isNew
            default: return false
            }
        }
    }

    /// It would take tallies along and leave no note of it: `RedisOperation.remove` does that.
    public static var allowsDelete: Bool { false }

    /// A fallback knows nothing of the key: it takes what needs to know nothing.
    public static func needsOwner(_ operation: RedisOperation) -> Bool {
        switch operation {
        case .assign(_, let lifetime, let condition): lifetime == .kept || condition != .none
        case .setFields, .setScores: false
        case .addMembers(_, let isReplacing), .count(_, let isReplacing): isReplacing
        case .append, .overwrite, .add, .addToScore, .take, .pop, .remove, .end, .setLifetime, .guarded: true
        case .procedure(let route): route == .conditional
        }
    }

    public static func traits(of operation: RedisOperation) -> OperationTraits {
        var traits = OperationTraits(
            mayRepeat: false, needsOwner: needsOwner(operation), overwrites: overwrites(operation))
        if case .assign(_, let lifetime, .none) = operation { traits.ignoresExpiry = lifetime != .kept }
        if case .procedure(.assignment) = operation { traits.ignoresExpiry = true }
        // Only such an assignment depends on nothing that the key held (design, section 10, rule 1).
        traits.ordering = traits.ignoresExpiry ? .ownersOnly : .ordered
        return traits
    }

    private static func overwrites(_ operation: RedisOperation) -> Bool {
        switch operation {
        case .assign, .append, .overwrite, .addToScore, .setFields, .setScores, .pop, .guarded: true
        case .addMembers(_, let isReplacing), .count(_, let isReplacing): isReplacing
        // Its answer must rest on what a majority holds.
        case .procedure: true
        default: false
        }
    }

    /// Drops lifetimes of strings that are gone, and folds of sketches that are gone: they cannot come back.
    @discardableResult
    public static func settle(_ object: inout CausalObject) -> Int {
        if hasUnnamed(object, where: { $0.kind == RedisEntry.lifetimeKind || $0.kind == RedisEntry.sketchFoldingKind })
        {
            dropOrphans(&object)
        }
        return 0
    }

    /// By itself, so that a plain SET counts none of its references.
    @inline(never)
    private static func dropOrphans(_ object: inout CausalObject) {
        var orphans: [Dot] = []
        for sibling in candidates(in: object, named: NameTable()) {
            if isOrphanedFold(sibling, in: object) { orphans.append(sibling.dot) }
            guard sibling.kind == RedisEntry.lifetimeKind, case .lifetime(_, let dot?, _) = try? RedisEntry(sibling)
            else { continue }
            if object.context.covers(dot), !object.holds(dot) { orphans.append(sibling.dot) }
        }
        object.drop(orphans)
    }
}

extension RedisUnion: Ranked {
    package static func rank(ofValue payload: ByteBuffer) -> HybridTime? {
        payload.withUnsafeReadableBytes { SoleString($0)?.time }
    }
}

extension RedisUnion: RemovalRecording {
    package static func isRemovalEntry(_ sibling: Sibling) -> Bool { sibling.isNote }
}

extension TypeRegistry {
    /// The types of a node that is given no others.
    public static let standard = builtIn.includingRedis

    /// The same types and `redis`. Every node has that type, whichever registry it is given.
    public var includingRedis: TypeRegistry { includingRedis(keeping: ExpiryRules()) }

    package func includingRedis(keeping rules: ExpiryRules) -> TypeRegistry {
        replacing(AnyReplicatedType(RedisUnion.self, keeping: rules))
    }
}
