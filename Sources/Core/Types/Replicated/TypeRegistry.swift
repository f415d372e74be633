// Types by name: the built-in ones, and those that a program which embeds a node adds.

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// A replicated type without its static types: operations and values are their bytes. A class: every request carries its
/// type, which has a dozen parts.
public final class AnyReplicatedType: Sendable {
    public let name: String
    public let allowsDelete: Bool
    /// See `ReplicatedType.settles`.
    let settles: Bool
    /// See `ReplicatedType.folds`.
    public let folds: Bool
    /// See `ReplicatedType.ending`.
    public let ending: ByteBuffer?
    /// Whether keys can have a `KeyTTL`. A type with an `ending` has TTLs of its own.
    package let takesTTL: Bool
    package let labelling: any Labelling.Type
    package let projecting: (any Projecting.Type)?
    package let hashOrdered: (any HashOrdered.Type)?
    package let outageFolding: (any OutageFolding.Type)?
    package let removalRecording: (any RemovalRecording.Type)?
    package let leavingPages: (any LeavingPages.Type)?
    package let counting: (any KeyCounting.Type)?
    package let ranked: (any Ranked.Type)?
    let summarizing: (any Summarizing.Type)?
    private let inParts: (any SettlingInParts.Type)?
    private let inspecting: @Sendable (ByteBuffer) throws(TypeFault) -> OperationTraits
    private let applying: @Sendable (ByteBuffer, CausalObject, Occasion) throws(TypeFault) -> TypeChange
    private let combining: @Sendable ([ByteBuffer]) throws(TypeFault) -> ByteBuffer?
    private let reading: @Sendable (CausalObject, inout ByteBuffer) throws(TypeFault) -> Void
    private let settling: @Sendable (inout CausalObject) -> Int
    private let doubting: @Sendable (Sibling, CausalObject) -> Bool
    private let folding: @Sendable (CausalObject, FoldOccasion) throws(TypeFault) -> TypeChange?
    private let seeing: @Sendable (VersionVector, CausalObject) -> Bool
    private let checking: @Sendable (VersionVector?, MemberNumber, CausalObject) throws(TypeFault) -> Void
    private let finding: @Sendable (CausalObject) -> Bool
    private let findingAt: @Sendable (CausalObject, WallTime) -> Bool
    private let findingEnd: @Sendable (CausalObject) -> WallTime?
    private let handingBack: @Sendable (CausalObject, (MemberNumber) -> Bool) -> Bool
    private let judging: @Sendable (CausalObject, ReplicaID, Int) -> Bool

    public convenience init<T: ReplicatedType>(_ type: T.Type) { self.init(type, keeping: ExpiryRules()) }

    /// Inlinable, so that what every update runs is specialised for a type of another module too.
    @inlinable package convenience init<T: ReplicatedType>(_ type: T.Type, keeping rules: ExpiryRules) {
        let what = "an operation of the type \(type.name)"
        self.init(
            type, what: what,
            inspecting: { (bytes) throws(TypeFault) in T.traits(of: try T.Operation(decoding: bytes, as: what)) },
            applying: { (bytes, object, occasion) throws(TypeFault) in
                var occasion = occasion
                occasion.expiry = rules
                return try T.apply(T.Operation(decoding: bytes, as: what), to: object, occasion)
            })
    }

    @usableFromInline
    init<T: ReplicatedType>(
        _ type: T.Type, what: String,
        inspecting: @escaping @Sendable (ByteBuffer) throws(TypeFault) -> OperationTraits,
        applying: @escaping @Sendable (ByteBuffer, CausalObject, Occasion) throws(TypeFault) -> TypeChange
    ) {
        name = type.name
        allowsDelete = type.allowsDelete
        takesTTL = type.allowsDelete && type.ending == nil
        settles = type.settles
        folds = type.folds
        labelling = type
        projecting = type as? any Projecting.Type
        hashOrdered = type as? any HashOrdered.Type
        outageFolding = type as? any OutageFolding.Type
        removalRecording = type as? any RemovalRecording.Type
        leavingPages = type as? any LeavingPages.Type
        counting = type as? any KeyCounting.Type
        ranked = type as? any Ranked.Type
        summarizing = type as? any Summarizing.Type
        inParts = type as? any SettlingInParts.Type
        (self.inspecting, self.applying) = (inspecting, applying)
        combining = { (all) throws(TypeFault) in
            let operations = try all.map { (bytes) throws(TypeFault) in try T.Operation(decoding: bytes, as: what) }
            return T.combined(operations)?.canonicalBytes()
        }
        reading = { (object, out) throws(TypeFault) in try T.value(of: object).append(to: &out) }
        settling = { T.settle(&$0) }
        doubting = { T.maySettle($0, in: $1) }
        folding = { (object, occasion) throws(TypeFault) in try T.fold(object, occasion) }
        seeing = { T.seesFolds($0, of: $1) }
        checking = { (observed, member, object) throws(TypeFault) in
            try T.checkRemoval(observed, by: member, of: object)
        }
        finding = { T.isThere($0) }
        findingAt = { T.isThere($0, at: $1) }
        findingEnd = { T.end(of: $0) }
        ending = T.ending?.canonicalBytes()
        handingBack = { T.isHandedBack($0, to: $1) }
        judging = { T.isWorthFolding($0, by: $1, entries: $2) }
    }

    /// Shows `body` the type's own entries, without a copy if the object has no others.
    @inline(__always)
    private func withOwn<Result, Failure>(
        _ object: CausalObject, _ body: (CausalObject) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        guard takesTTL, object.hasTTLMarks else { return try body(object) }
        return try body(object.withoutTTLMarks)
    }

    /// How an encoded operation may travel; throws where the bytes are no operation of the type.
    public func traits(of operation: ByteBuffer) throws(TypeFault) -> OperationTraits { try inspecting(operation) }

    /// What an encoded operation does to the object at its minter.
    public func apply(
        _ operation: ByteBuffer, to object: CausalObject, _ occasion: Occasion
    ) throws(TypeFault) -> TypeChange {
        try withOwn(object) { (own) throws(TypeFault) in try applying(operation, own, occasion) }
    }

    /// The event of an encoded operation, with dots from `first` on; nil of one that was applied before.
    public func event(
        of operation: ByteBuffer, on object: CausalObject, first: Dot, _ occasion: Occasion
    ) throws(TypeFault) -> CausalEvent? {
        try apply(operation, to: object, occasion).event(on: object, first: first, observed: occasion.observed)
    }

    /// See `ReplicatedType.combined`.
    func combined(_ operations: [ByteBuffer]) throws(TypeFault) -> ByteBuffer? { try combining(operations) }

    /// The encoded value.
    public func value(of object: CausalObject) throws(TypeFault) -> ByteBuffer {
        var out = ByteBuffer(capacity: 64)
        try withOwn(object) { (own) throws(TypeFault) in try reading(own, &out) }
        return out
    }

    /// Tells whether there was one.
    func appendValue(ifThere object: CausalObject, to out: inout ByteBuffer) throws(TypeFault) -> Bool {
        guard finding(object) else { return false }
        try reading(object, &out)
        return true
    }

    /// See `ReplicatedType.settle`.
    @discardableResult
    public func settle(_ object: inout CausalObject) -> Int {
        takesTTL && settles ? object.hidingTTLMarks(settling) : settling(&object)
    }

    /// See `SettlingInParts`.
    @discardableResult
    package func settle(_ object: inout CausalObject, since settled: CausalObject) -> Int {
        guard let inParts else { return settle(&object) }
        guard takesTTL else { return inParts.settle(&object, since: settled) }
        return object.hidingTTLMarks { inParts.settle(&$0, since: settled.withoutTTLMarks) }
    }

    /// See `ReplicatedType.maySettle`.
    func maySettle(_ sibling: Sibling, in object: CausalObject) -> Bool { doubting(sibling, object) }

    /// See `ReplicatedType.fold`.
    public func fold(_ object: CausalObject, _ occasion: FoldOccasion) throws(TypeFault) -> TypeChange? {
        try withOwn(object) { (own) throws(TypeFault) in try folding(own, occasion) }
    }

    /// See `ReplicatedType.seesFolds`.
    public func seesFolds(_ observed: VersionVector, of object: CausalObject) -> Bool {
        withOwn(object) { seeing(observed, $0) }
    }

    /// See `ReplicatedType.checkRemoval`.
    package func checkRemoval(
        _ observed: VersionVector?, by member: MemberNumber, of object: CausalObject
    ) throws(TypeFault) { try withOwn(object) { (own) throws(TypeFault) in try checking(observed, member, own) } }

    /// See `ReplicatedType.isWorthFolding`. An exclusion must be dropped however small the object is.
    public func isWorthFolding(_ object: CausalObject, by minter: ReplicaID, entries: Int) -> Bool {
        folds && withOwn(object) { judging($0, minter, entries) || outageFolding?.hasExclusion($0) == true }
    }

    /// See `ReplicatedType.isThere`.
    public func isThere(_ object: CausalObject) -> Bool { withOwn(object, finding) }

    /// See `ReplicatedType.isThere(_:at:)`.
    public func isThere(_ object: CausalObject, at time: WallTime) -> Bool {
        findingAt(takesTTL ? KeyTTL(of: object).unexpired(object, ranked, at: time) : object, time)
    }

    /// See `ReplicatedType.end(of:)`.
    public func end(of object: CausalObject) -> WallTime? {
        takesTTL ? KeyTTL(of: object).end : ending == nil ? nil : findingEnd(object)
    }

    /// See `ReplicatedType.isHandedBack`.
    public func isHandedBack(_ object: CausalObject, to isMeant: (MemberNumber) -> Bool) -> Bool {
        folds && withOwn(object) { handingBack($0, isMeant) }
    }
}

/// Types by name.
public struct TypeRegistry: Sendable {
    private var types: [String: AnyReplicatedType] = [:]

    public init() {}

    /// A registry of these; traps where two have one name.
    public init(_ types: [AnyReplicatedType]) {
        for type in types {
            precondition(self.types.updateValue(type, forKey: type.name) == nil, "two types named \(type.name)")
        }
    }

    /// The types that come with Coterie, except `redis`: a node adds that one to the registry that it is given.
    public static let builtIn = TypeRegistry(
        ReplicatedFields.types
            + [
                AnyReplicatedType(ReplicatedSiblings.self), AnyReplicatedType(LastWriterWins.self),
                AnyReplicatedType(ReplicatedMap.self), AnyReplicatedType(BoundedCounter.self),
            ])

    /// The names, ascending.
    public var names: [String] { types.keys.sorted() }

    /// Adds a type. Its name must be free, and made of 1 to 32 lower case letters, digits, `-` and `_`.
    public mutating func register<T: ReplicatedType>(_ type: T.Type) throws(TypeFault) {
        let isWellFormed = type.name.utf8.allSatisfy {
            switch $0 {
            case UInt8(ascii: "a") ... UInt8(ascii: "z"), UInt8(ascii: "0") ... UInt8(ascii: "9"),
                UInt8(ascii: "-"), UInt8(ascii: "_"):
                true
            default: false
            }
        }
        guard isWellFormed, (1 ... 32).contains(type.name.utf8.count) else {
            throw .refused(
                "\"\(type.name)\" is no name of a type: 1 to 32 lower case letters, digits, \"-\" and \"_\" are")
        }
        guard types[type.name] == nil else { throw .refused("there is a type \"\(type.name)\" already") }
        guard type.name != "redis" else { throw .refused("the name \"redis\" is reserved: every node has that type") }
        types[type.name] = AnyReplicatedType(type)
    }

    /// The same with this type in the place of the one of its name.
    package func replacing(_ type: AnyReplicatedType) -> TypeRegistry {
        var registry = self
        registry.types[type.name] = type
        return registry
    }

    /// The type of this name.
    public subscript(_ name: String) -> AnyReplicatedType {
        get throws(TypeFault) {
            guard let type = types[name] else { throw .unknownType(name, known: names) }
            return type
        }
    }
}
