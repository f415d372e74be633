// A counter that goes up and down. Each update is an entry of its own, under its own dot and with its operation's id, so
// that a reset takes away exactly the updates that it has seen (INV 9), and an update that was retried through another
// node counts once (INV 11). Entries that can no longer be retried are folded into one (Counter+Fold.swift).

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// What can be done to a counter.
public enum CounterOperation: Canonical, Hashable, Sendable {
    /// Adds an amount of either sign.
    case add(Int64)
    /// Takes away what was observed: concurrent additions stay.
    case reset

    public func append(to out: inout ByteBuffer) {
        switch self {
        case .add(let amount):
            out.writeInteger(1 as UInt8)
            out.writeSigned(amount)
        case .reset: out.writeInteger(2 as UInt8)
        }
    }

    public init(from reader: inout TypeReader) throws(TypeFault) {
        switch try reader.byte("kind") {
        case 1: self = .add(try reader.signed("amount"))
        case 2: self = .reset
        case let other: throw reader.fault("there is no operation \(other)")
        }
    }
}

/// The sum of all additions of which no reset has seen an application.
///
/// An addition that would take its owner's sum beyond 64 bits is refused. Where concurrent additions do so, reading fails and names the
/// exact sum, until an addition or a reset brings it back.
public enum ReplicatedCounter: ReplicatedType {
    public static let name = "counter"

    /// Why an addition with an id is refused while one without an id is taken.
    public static let noRoomForID =
        "the key has no room for another operation id (limits.maxObjectBytes): add without an id, or wait until older ids "
        + "have expired, which needs every member"

    /// Ids keep additions from being folded for a while. The last eighth of a key is left to additions without one, which always fold.
    package static func hasRoomForID(_ object: CausalObject, maxObjectBytes: Int) -> Bool {
        !object.isLarger(than: maxObjectBytes - maxObjectBytes / 8)
    }

    /// An addition whose id is live was applied before, and so was one that a reset took.
    public static func apply(
        _ operation: CounterOperation, to object: CausalObject, _ occasion: Occasion
    ) throws(TypeFault) -> TypeChange {
        switch operation {
        case .reset:
            try checkRemoval(occasion.observed, by: occasion.minter.member, of: object)
            let dropped = try LiveCounterEntry.all(in: object).filter { occasion.acts(on: $0.dot) && $0.entry.isReset }
            let names = Set(dropped.flatMap(\.entry.names)).sorted()
            return TypeChange(
                drops: dropped.map(\.dot),
                payloads: names.isEmpty ? [] : [CounterEntry.taken(names).encoded(by: occasion.minter)])
        case .add(let amount):
            if let id = occasion.id {
                let name = CounterEntry.addition(0, id).encodedName
                let candidates = object.siblings.candidates(kinds: noAddition, names: [Label.Name(name)], by: Self.self)
                let isRepeat = try candidates.anySatisfy { (sibling) throws(TypeFault) in
                    guard CounterEntry.mayBe(of: name, sibling) else { return false }
                    return try CounterEntry(sibling).isOf(id)
                }
                if isRepeat { return .repeated }
                guard occasion.hasRoomForID else { throw .refused(noRoomForID) }
            }
            if mayOverflow(object, adding: amount) { try CounterRange.check(adding: amount, to: try sum(of: object)) }
            return TypeChange(payloads: [CounterEntry.addition(amount, occasion.id).encoded(by: occasion.minter)])
        }
    }

    /// False where the sum surely fits. Small additions are only counted: a busy counter has very many.
    private static func mayOverflow(_ object: CausalObject, adding amount: Int64) -> Bool {
        var bound = UInt128(amount.magnitude) + UInt128(object.siblings.count) * UInt128(smallAmount)
        object.siblings.candidates(kinds: noAddition | largeAddition, by: Self.self).visit {
            bound += UInt128($0.payload.withUnsafeReadableBytes(CounterEntry.magnitude))
        }
        return bound > UInt128(Int64.max)
    }

    /// The kinds of its labels. An addition is found by its name.
    static let noAddition: UInt8 = 1
    private static let largeAddition: UInt8 = 2
    private static let smallAmount: UInt64 = 1 << 40

    public static func label(of payload: UnsafeRawBufferPointer) -> Label {
        guard let name = CounterEntry.name(in: payload) else { return Label(kinds: noAddition) }
        let isLarge = CounterEntry.magnitude(in: payload) > smallAmount
        return Label(kinds: isLarge ? largeAddition : 0, name: Label.Name(name))
    }

    public static func value(of object: CausalObject) throws(TypeFault) -> Int64 {
        try CounterRange.value(of: try sum(of: object))
    }

    static func sum(of object: CausalObject) throws(TypeFault) -> Int128 { try sum(of: object.siblings, in: object) }

    /// What some entries add to the value. With each addition they must have all others of its name.
    static func sum(of entries: SiblingList, in object: CausalObject) throws(TypeFault) -> Int128 {
        var (counted, sum, left) = (try taken(in: object), 0 as Int128, entries.count)
        // They ascend by dot: of equal ids the least dot counts. The last one need not be remembered.
        try entries.visit { (sibling) throws(TypeFault) in
            left -= 1
            let amount = try CounterEntry(sibling).amount(in: object) { name in
                guard left > 0 else { return !counted.contains(name) }
                if counted.isEmpty { counted.reserveCapacity(left) }
                return counted.insert(name).inserted
            }
            sum += Int128(amount ?? 0)
        }
        return sum
    }

    /// A reset leaves the names that it took, and nothing else.
    public static func isThere(_ object: CausalObject) -> Bool {
        guard let taken = try? taken(in: object) else { return true }
        return object.siblings.anySatisfy { sibling in
            guard let entry = try? CounterEntry(sibling) else { return true }
            return entry.amount(in: object) { !taken.contains($0) } != nil
        }
    }

    /// Named operations that resets took. Nothing else is decoded.
    static func taken(in object: CausalObject) throws(TypeFault) -> Set<OperationID> {
        var taken = Set<OperationID>()
        try object.siblings.candidates(kinds: noAddition, by: Self.self).visit { (sibling) throws(TypeFault) in
            if CounterEntry.isTaken(sibling) { taken.formUnion(try CounterEntry(sibling).names) }
        }
        return taken
    }

    /// Drops folds whose anchor was taken away by a reset or a delete, and closings and dates behind which nothing is left: none can
    /// come back, so they never matter again. Only they are decoded: a counter that is much used has many additions.
    @discardableResult
    public static func settle(_ object: inout CausalObject) -> Int {
        var orphans: [Dot] = []
        let isMalformed = object.siblings.anySatisfy(kinds: noAddition, by: Self.self) { sibling in
            guard CounterEntry.refersToOthers(sibling) else { return false }
            guard let entry = try? CounterEntry(sibling) else { return true }
            if isOrphan(entry, in: object) { orphans.append(sibling.dot) }
            return false
        }
        if !isMalformed { object.drop(orphans) }
        return 0
    }

    public static func maySettle(_ sibling: Sibling, in object: CausalObject) -> Bool {
        guard CounterEntry.refersToOthers(sibling) else { return false }
        switch try? CounterEntry(sibling) {
        case .fold(_, let dot), .closing(let dot, _), .stamp(let dot, _), .expiry(let dot, _): return !object.holds(dot)
        case .addition, .taken, .exclusion, nil: return false
        }
    }

    /// Whether what it refers to is gone.
    private static func isOrphan(_ entry: CounterEntry, in object: CausalObject) -> Bool {
        switch entry {
        case .fold(_, let anchor): object.context.covers(anchor) && !object.holds(anchor)
        case .closing(let last, _), .stamp(let last, _), .expiry(let last, _):
            object.context.covers(last)
                && object.siblings[object.siblings.position(of: Dot(last.replica, 1))...].lazy
                    .prefix { $0.dot <= last }.allSatisfy(CounterEntry.refersToOthers)
        case .addition, .taken, .exclusion: false
        }
    }
}

/// A live dot of a counter, decoded.
struct LiveCounterEntry {
    let dot: Dot
    let entry: CounterEntry

    /// Ascending by dot.
    static func all(in object: CausalObject) throws(TypeFault) -> [Self] {
        var all: [Self] = []
        all.reserveCapacity(object.siblings.count)
        try object.siblings.visit { (sibling) throws(TypeFault) in
            all.append(Self(dot: sibling.dot, entry: try CounterEntry(sibling)))
        }
        return all
    }
}

extension CounterEntry {
    /// The operations that it stands for, as far as they have names.
    var names: [OperationID] {
        switch self {
        case .addition(_, let id): id.map { [$0] } ?? []
        case .taken(let names): names
        case .fold, .closing, .exclusion, .stamp, .expiry: []
        }
    }

    /// Whether a reset drops it. The ids of earlier resets stay with their dates: restated by each reset, they would never expire.
    var isReset: Bool {
        switch self {
        case .addition, .fold, .exclusion: true
        case .taken, .closing, .stamp, .expiry: false
        }
    }

    func isOf(_ id: OperationID) -> Bool {
        switch self {
        case .addition(_, let own): own == id
        case .taken(let names): names.contains(id)
        case .fold, .closing, .exclusion, .stamp, .expiry: false
        }
    }

    /// Whether a payload is a fold, a closing, a stamp or an expiry. Nothing is decoded.
    @inline(__always)
    fileprivate static func refersToOthers(_ sibling: Sibling) -> Bool {
        sibling.kind.map { $0 == 3 || $0 == 5 || $0 == 6 || $0 == 9 || $0 == 10 } ?? false
    }

    /// Of the amount of an addition or a fold; 0 of other payloads. Nothing else is decoded.
    @inline(__always)
    fileprivate static func magnitude(in payload: UnsafeRawBufferPointer) -> UInt64 {
        var place = 2
        guard let amount = payload.varint(at: &place), 1 ... 5 ~= payload[1] else { return 0 }
        return Int64(zigzag: amount).magnitude
    }

    static func isTaken(_ sibling: Sibling) -> Bool { sibling.kind == 7 }
}
