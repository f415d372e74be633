// Most commands are about few of a key's fields or members. The others need neither be sent nor decoded.

import CoterieCausality
import CoteriePrimitives
import CoterieTypes
import NIOCore

/// The names of fields or members that are wanted.
public struct RedisSelection: Sendable {
    /// Nil: all.
    let names: [ByteBuffer]?
    /// Whether entries are looked at that are not decoded.
    private(set) var needsOthers = false

    /// The names onto which the key may be projected; nil where the whole is needed.
    package var sufficientNames: [ByteBuffer]? { needsOthers ? nil : names }

    /// The whole key.
    public static var all: Self { Self(names: nil) }
    /// Only whether the key is there, as what, and until when.
    public static var outline: Self { Self(names: []) }
    /// The whole key, to count or rank its entries where they lie: only the outline is decoded.
    public static var undecoded: Self { Self(names: [], needsOthers: true) }
    /// These. O(names).
    public static func named(_ names: some Sequence<ByteBuffer>) -> Self { Self(names: Array(names)) }
}

extension RedisUnion: Projecting {
    /// The label's kind of all that is no field, no member and no note. Fields and members have a kind for each family.
    static let unnamed: UInt8 = 1

    public static func label(of payload: UnsafeRawBufferPointer) -> Label {
        guard let (family, name) = RedisEntry.name(in: payload) else {
            return RedisNotes.label(of: payload) ?? Label(kinds: unnamed)
        }
        return Label(kinds: 1 << family.rawValue, name: Label.Name(name))
    }

    /// Whether an entry fits; none may that is a field, a member or a note.
    @inline(__always)
    static func hasUnnamed(_ object: CausalObject, where fits: (Sibling) -> Bool) -> Bool {
        object.siblings.anySatisfy(kinds: unnamed, by: Self.self, fits)
    }

    /// Notes apart, at least the entries that have one of the names or none, and the first of the others; all of a key of several families.
    static func candidates(in object: CausalObject, named names: NameTable) -> SiblingList {
        let all = object.siblings
        let families = possibleFamilies(in: object)
        guard families.nonzeroBitCount <= 1 else { return all }
        var some = all.candidates(kinds: unnamed, names: names.labelNames, by: Self.self)
        _ = all.anySatisfy(kinds: families, by: Self.self) {
            if some.holds($0.dot) { return false }
            some.replace([], with: [$0])
            return true
        }
        return some
    }

    /// At least the kinds of its fields and members.
    @inline(__always)
    static func possibleFamilies(in object: CausalObject) -> UInt8 {
        object.siblings.possibleKinds(by: Self.self) & ~(unnamed | RedisNotes.kind)
    }

    /// Whether there are notes that `candidates` may leave out.
    @inline(__always)
    static func hasNotesAside(_ object: CausalObject) -> Bool {
        object.siblings.isPaged && object.siblings.possibleKinds(by: Self.self) & RedisNotes.kind != 0
    }

    /// Those about the tallies among `siblings` that have one of the names or none.
    static func notes(in object: CausalObject, about siblings: SiblingList, named names: NameTable) -> [Sibling] {
        RedisNotes.about(origins(among: siblings, named: names), in: object)
    }

    /// Of these tallies.
    private static func origins(among siblings: SiblingList, named names: NameTable) -> [Dot] {
        var origins: [Dot] = []
        siblings.visit {
            guard $0.payload.withUnsafeReadableBytes({ family(in: $0, unlessIn: names) }) == nil,
                let origin = $0.tallyOrigin
            else { return }
            origins.append(origin)
        }
        return origins
    }

    /// The entries that have one of the names or none, of notes only those about these, and of the others the first of each family: those tell
    /// that the key is there, and as what. The whole where a mark is stranded, since that first entry may have expired by itself.
    package static func projection(of object: CausalObject, onto names: [ByteBuffer]) -> CausalObject {
        projection(of: object, named: NameTable(names))
    }

    static func projection(of object: CausalObject, named names: NameTable) -> CausalObject {
        var hasNotes = hasNotesAside(object)
        var kept: [Sibling] = []
        var shown: UInt8 = 0
        for page in candidates(in: object, named: names).pages {
            for slot in page.indices {
                if let family = page[slot].payload.withUnsafeReadableBytes({ family(in: $0, unlessIn: names) }) {
                    guard shown & 1 << family.rawValue == 0 else { continue }
                    shown |= 1 << family.rawValue
                } else if page[slot].isNote {
                    hasNotes = true
                    continue
                }
                kept.append(page[slot])
            }
        }
        let part = object.keeping(kept)
        if !strandedMarks(in: part).isEmpty { return object }
        let notes = hasNotes ? notes(in: object, about: part.siblings, named: names) : []
        return notes.isEmpty ? part : object.keeping((kept + notes).sorted { $0.dot < $1.dot })
    }

    /// A merge decides on each dot by itself, so it is right about all that both would show. An entry that stands for its family may go
    /// only because the other has left it out; one that stays is there. And where a tally has gone on that one side has seen taken, that side has
    /// left the note out.
    package static func merge(_ part: CausalObject, _ other: CausalObject, onto names: [ByteBuffer]) -> CausalObject? {
        let names = NameTable(names)
        func families(_ object: CausalObject) -> Set<RedisFamily> {
            Set(object.siblings.compactMap { $0.payload.withUnsafeReadableBytes { family(in: $0, unlessIn: names) } })
        }
        var both = part.merged(with: other)
        settle(&both)
        if !strandedMarks(in: both).isEmpty { return nil }
        let live = origins(among: both.siblings, named: names)
        for side in [part, other] {
            let shown = Set(origins(among: side.siblings, named: names))
            if live.contains(where: { side.context.covers($0) && !shown.contains($0) }) { return nil }
        }
        return families(both) == families(part).union(families(other)) ? both : nil
    }

    /// The family of a field or member that has another name than these.
    @inline(__always)
    static func family(in payload: UnsafeRawBufferPointer, unlessIn names: NameTable) -> RedisFamily? {
        guard let (family, name) = RedisEntry.name(in: payload) else { return nil }
        return names.number(of: name) == nil ? family : nil
    }
}

extension RedisOperation {
    /// A pop as the removal of the members that it draws from this object; any other operation as it is.
    func drawing(from object: CausalObject, at now: WallTime) -> Self {
        guard case .pop(let count, let seed) = self else { return self }
        var random = SeededGenerator(seed: seed)
        let members = RedisNames(of: .set, in: RedisUnion.withoutExpiredAdditions(object, at: now))
        return .guarded(.present, .take(ElementList(members.pick(count) { random.below($0) }), from: .set))
    }

    /// What its minter must decode. A writer drops only entries that it has decoded.
    func selection(on occasion: Occasion) -> RedisSelection {
        switch self {
        case .count where occasion.minter.isOrdered, .guarded(_, .count) where occasion.minter.isOrdered: .all
        case .guarded(_, .setLifetime(let until?)) where until <= occasion.now: .all
        default: selection
        }
    }

    /// What it looks at, of a key that has not ended and hides nothing.
    package var selection: RedisSelection {
        switch self {
        case .add(_, let cell, _): cell.family == .string ? .all : .named(CollectionOfOne(cell.name))
        case .addToScore(let member, _, _): .named(CollectionOfOne(member))
        case .setFields(let pairs), .setScores(let pairs): .named(pairs.lazy.map(\.name))
        case .addMembers(let members, let isReplacing): isReplacing ? .all : .named(members.elements)
        case .take(let names, _): .named(names.elements)
        case .setLifetime: .outline
        case .guarded(_, let operation): operation.selection
        case .count(let sketch, let isReplacing): isReplacing ? .all : RedisSelection(names: sketch.relatedNames)
        case .assign, .append, .overwrite, .pop, .remove, .end, .procedure: .all
        }
    }
}
