// One operation on a key of the type redis, where it is minted.

import CoterieCausality
import CoteriePrimitives
import CoterieTypes
import NIOCore

/// Collects what the operation drops and writes.
struct RedisWriter: Assignable {
    /// Of the key, before the operation.
    private let object: CausalObject
    private let occasion: Occasion
    /// What the operation has left of the key so far.
    private var state: RedisState
    private var drops: [Dot] = []
    private var taken: [RedisTaken] = []
    private var entries: [RedisEntry] = []
    /// The trees that the operation has taken from the key.
    private var leftovers: [UInt64] = []
    private var isRepeat = false
    /// How many of `drops` are due to expiry rather than to the operation.
    private var expiredDrops = 0
    /// Whether some of `drops` belong to a sketch.
    private(set) var removesSketch = false

    init(_ object: CausalObject, _ selection: RedisSelection, _ occasion: Occasion) throws(TypeFault) {
        self.object = object
        self.occasion = occasion
        state = try RedisState(object, selection)
        // What is hidden behind another family, or has ended, is all taken away.
        if let abridged = state.abridged, abridged != state.family || hasExpiredEntries {
            state = try RedisState(object)
        }
    }

    private var hasExpiredEntries: Bool {
        let ttl = RedisTTL(state)
        return ttl.until.map { $0 <= occasion.now } ?? false || !ttl.expiredMarks(at: occasion.now).isEmpty
    }

    /// The notes come first, so that the last dots are those of what was added.
    var change: TypeChange {
        if isRepeat { return .repeated }
        let all = taken.isEmpty && leftovers.isEmpty ? entries : notes + leftovers.map(RedisEntry.leftover) + entries
        return TypeChange(drops: drops, payloads: all.map { $0.encoded() })
    }

    /// One for each replica: it alone discharges it.
    private var notes: [RedisEntry] {
        let byReplica = Dictionary(grouping: taken, by: \.origin.replica)
        return byReplica.sorted { $0.key < $1.key }.map { .taken($0.value.sorted()) }
    }

    mutating func perform(_ operation: RedisOperation) throws(TypeFault) {
        if operation.replacesAll { return try carryOut(operation) }
        let until = try removeExpired()
        expiredDrops = drops.count
        try carryOut(operation)
        if let until, !operation.replacesCollection, entries.last?.isAddition == true, occasion.expiry.marksAdditions {
            mark(until)
        }
    }

    /// The writer must have decoded the whole key.
    mutating func perform(_ edit: RedisEdit) throws(TypeFault) {
        let until = try removeExpired()
        let entry: RedisEntry
        switch edit {
        case .list(let node): entry = .list(node)
        case .tree(let family, let id): entry = .tree(family, id: id)
        case .release(let id):
            takeAll()
            return leftovers.removeAll { $0 == id }
        }
        if let family = entry.family { try expect(family, mayBePaged: true) }
        take { $0.entry.family != nil }
        if case .tree(_, let id) = edit { leftovers.removeAll { $0 == id } }
        entries.append(entry)
        if let until, occasion.expiry.marksAdditions { mark(until) }
    }

    private mutating func carryOut(_ operation: RedisOperation) throws(TypeFault) {
        switch operation {
        case .assign(let value, let lifetime, let condition): try assign(value, lifetime, condition)
        case .append(let value):
            var text = try string()
            text.writeImmutableBuffer(value)
            try assign(text, .kept, .none)
        case .overwrite(let offset, let value): try overwrite(at: offset, value)
        case .add(let number, let cell, let isWhole): try add(number, to: cell, isWhole)
        case .addToScore(let member, let amount, let rule): try add(amount, toScoreOf: member, if: rule)
        case .setFields(let pairs): try set(pairs, in: .hash)
        case .setScores(let pairs): try set(pairs, in: .sortedSet)
        case .addMembers(let members, let isReplacing):
            if isReplacing { takeAll() }
            try add(members.elements)
        case .count(let sketch, let isReplacing):
            if isReplacing { takeAll() }
            try count(sketch)
        case .take(let names, let family): try take(names.elements, from: family)
        case .pop: throw .malformed("a pop takes no guard")
        case .procedure: throw .malformed("the request brings no procedure")
        case .remove:
            takeAll()
            isRepeat = drops.isEmpty
        case .end: isRepeat = drops.isEmpty
        case .setLifetime(let until): try setLifetime(until)
        case .guarded(let rule, let operation): try carryOut(operation, if: rule)
        }
    }

    private mutating func carryOut(_ operation: RedisOperation, if rule: RedisOperation.Guard) throws(TypeFault) {
        if rule.contains(.unchanged), !hasSeenAll(changedBy: operation) {
            throw .unmet(.modified, RedisUnion.Refusal.changed)
        }
        if rule.contains(.string) { try expect(.string) }
        switch operation {
        case .setFields(let pairs): try set(try allowed(pairs, rule, in: .hash), in: .hash)
        case .setScores(let pairs): try set(try allowed(pairs, rule, in: .sortedSet), in: .sortedSet)
        case .assign(_, _, .absent) where rule.contains(.string) && state.family != nil: isRepeat = true
        case .setLifetime(let until):
            try expectKey()
            guard rule.allows(deadline: until, over: state.until) else { throw Self.disallowed }
            if let until, until <= occasion.now { takeAll() } else { try setLifetime(until) }
        default:
            if rule.contains(.present) { try expectKey() }
            try carryOut(operation)
            if rule.contains(.present), isRepeat { throw Self.disallowed }
        }
    }

    private static let disallowed = TypeFault.unmet(.absent, RedisUnion.Refusal.disallowed)

    private func expectKey() throws(TypeFault) {
        guard state.family != nil else { throw .unmet(.absent, RedisUnion.Refusal.absent) }
    }

    /// The context of a key that was never written is empty, and may arrive as none.
    private func hasSeenAll(changedBy operation: RedisOperation) -> Bool {
        let observed = occasion.observed ?? VersionVector()
        guard case .take(let names, .set) = operation else { return observed.descends(object.context) }
        let named = NameTable(names.elements)
        return state.live.allSatisfy {
            if case .member(let member, _) = $0.entry, named.has(member) { observed.covers($0.dot) } else { true }
        }
    }

    /// Those that may be assigned over what is there.
    private mutating func allowed(
        _ pairs: [RedisPair], _ rule: RedisOperation.Guard, in family: RedisFamily
    ) throws(TypeFault) -> [RedisPair] {
        try expect(family)
        let names = NameTable(pairs.map(\.name))
        let known = state.readings(of: family) { names.has($0) }
        let scores = Dictionary(uniqueKeysWithValues: known.map { ($0.name, $0.reading.score ?? 0) })
        let allowed = pairs.filter { rule.allows($0.score, over: scores[$0.name]) }
        if allowed.isEmpty { throw Self.disallowed }
        return allowed
    }

    // MARK: Expiry

    /// Drops what has expired, stranded marks, and a TTL without content.
    /// - Returns: the deadline of what is left.
    private mutating func removeExpired() throws(TypeFault) -> WallTime? {
        guard state.family != nil else {
            if occasion.expiry.dropsOrphanedTTL { takeAll() }
            return nil
        }
        let ttl = RedisTTL(state)
        if ttl.until == nil, ttl.stranded.isEmpty { return nil }
        let isOver = ttl.until.map { $0 <= occasion.now } ?? false
        if !isOver, ttl.stranded.isEmpty { return ttl.until }
        let expired = ttl.expiredMarks(at: occasion.now)
        // The TTL may have been extended while this owner was away.
        guard occasion.hasReadMajority || !isOver && expired.isEmpty else { throw .behind(object.context) }
        take { each in
            if isOver || ttl.stranded.contains(where: { $0.dot == each.dot }) { return true }
            if case .sketchFolding(let entry) = each.entry, let anchor = entry.anchor(under: each.dot) {
                return expired.contains { $0.covers(anchor) }
            }
            return each.entry.family != nil && expired.contains { $0.covers(each.dot) }
        }
        if state.family == nil { takeAll() }
        return state.until
    }

    /// Restates this replica's mark, so that it covers what the operation has added.
    private mutating func mark(_ until: WallTime) {
        let minter = occasion.minter
        take { if case .mark = $0.entry { $0.dot.replica == minter } else { false } }
        entries.insert(.mark(until: until, following: UInt64(entries.count)), at: 0)
    }

    // MARK: Taking away

    /// Drops what fits, and notes what others may go on adding to. Each entry is asked about once.
    private mutating func take(where isTaken: (RedisState.Live) -> Bool) {
        state.remove { each in
            guard isTaken(each) else { return false }
            drops.append(each.dot)
            if each.entry.family == .sketch || each.entry.isSketchFolding { removesSketch = true }
            if case .tree(_, let id) = each.entry { leftovers.append(id) }
            if case .tally(_, let number, let origin) = each.entry, each.dot.replica != occasion.minter {
                let first = Dot(each.dot.replica, origin ?? each.dot.counter)
                taken.append(RedisTaken(origin: first, last: each.dot.counter, number: number))
            }
            return true
        }
    }

    mutating func takeAll() { take { _ in true } }

    private mutating func take(_ names: [ByteBuffer], from family: RedisFamily) throws(TypeFault) {
        try expect(family)
        let named = NameTable(names)
        take { each in
            if case .member(let member, _) = each.entry { return named.has(member) }
            return each.entry.cell.map { $0.family == family && named.has($0.name) } ?? false
        }
        if state.family == nil { takeAll() }
        isRepeat = drops.count == expiredDrops
    }

    /// Refuses another family than the key has; drops what is hidden behind it.
    private mutating func expect(_ family: RedisFamily, mayBePaged: Bool = false) throws(TypeFault) {
        guard let known = state.family else { return }
        guard known == family else { throw .refused(RedisUnion.Refusal.wrongType) }
        guard mayBePaged || family == .string || state.tree == nil else { throw .refused(RedisUnion.Refusal.isPaged) }
        if state.isMixed { take { $0.entry.family.map { $0 != family } ?? false } }
    }

    // MARK: Strings and numbers

    private mutating func assign(
        _ value: ByteBuffer, _ lifetime: RedisOperation.Lifetime, _ condition: RedisOperation.Condition
    ) throws(TypeFault) {
        switch condition {
        case .absent where state.family != nil: throw .unmet(.present, RedisUnion.Refusal.present)
        case .present: try expectKey()
        default: break
        }
        assign(value, lifetime, occasion)
    }

    /// Also of a string that has expired or was removed, since a string that had lost to it may still arrive.
    var latestAssignment: HybridTime? { RankedEntries(of: object, RedisUnion.self).greatest }

    mutating func carryTTL() -> WallTime? {
        let ttl = RedisTTL(state)
        if ttl.wasSet, let origin = ttl.string, let since = ttl.since {
            entries.append(.continuation(origin: origin, until: ttl.until, since: since))
        }
        return ttl.until
    }

    mutating func write(_ value: ByteBuffer, at time: HybridTime, until: WallTime?) {
        if RedisUnion.hasRemovedRank(object) { drops += RankedEntries(of: object, RedisUnion.self).removed }
        entries.append(.assigned(.string, value, at: time, until: until))
    }

    private mutating func string() throws(TypeFault) -> ByteBuffer {
        try expect(.string)
        return state.reading(of: .string).text ?? ByteBuffer()
    }

    private mutating func overwrite(at offset: Int, _ value: ByteBuffer) throws(TypeFault) {
        guard offset <= RedisUnion.longestString - value.readableBytes else {
            throw .refused(RedisUnion.Refusal.tooLong)
        }
        var text = ByteBuffer(bytes: try string().readableBytesView)
        if text.readableBytes < offset { text.writeRepeatingByte(0, count: offset - text.readableBytes) }
        text.setBuffer(value, at: offset)
        text.moveWriterIndex(to: max(text.writerIndex, offset + value.readableBytes))
        try assign(text, .kept, .none)
    }

    private mutating func add(_ number: RedisNumber, to cell: RedisCell, _ isWhole: Bool) throws(TypeFault) {
        try expect(cell.family)
        guard cell.family != .sortedSet else {
            if occasion.minter.isOrdered { return try add(number.double, toScoreOf: cell.name, if: []) }
            return try tally(number, in: cell)
        }
        var sum = number
        if let text = state.reading(of: cell).text {
            guard !isWhole || text.wholeNumber != nil else { throw .refused(RedisUnion.Refusal.notWhole) }
            guard let base = RedisNumber(text) else { throw .refused(RedisUnion.Refusal.notNumber) }
            guard let total = base.adding(number) else { throw .refused(RedisUnion.Refusal.overflow) }
            sum = total
        }
        guard occasion.minter.isOrdered else { return try tally(number, in: cell) }
        let text = ByteBuffer(string: sum.description)
        if cell == .string { assign(text, .kept, occasion) } else { try set([RedisPair(cell.name, text)], in: .hash) }
    }

    /// A plain write without a guard is a tally, unless its amount is too great or too small for one.
    private mutating func add(
        _ amount: Double, toScoreOf member: ByteBuffer, if rule: RedisOperation.Guard
    ) throws(TypeFault) {
        try expect(.sortedSet)
        if !occasion.minter.isOrdered, rule.isEmpty, let exact = RedisNumber(ByteBuffer(string: "\(amount)")),
            exact != .zero || amount == 0
        {
            return try tally(exact, in: .score(member))
        }
        let known = state.score(of: member)
        let sum = (known ?? 0) + amount
        if known != nil, rule.contains(.absent) { throw Self.disallowed }
        guard !sum.isNaN else { throw .refused(RedisUnion.Refusal.notScore) }
        guard rule.allows(sum, over: known) else { throw Self.disallowed }
        try carryOut(.scores([RedisScore(member, sum)]))
    }

    /// Restates this replica's tally of the cell.
    private mutating func tally(_ number: RedisNumber, in cell: RedisCell) throws(TypeFault) {
        for each in state.live where each.dot.replica == occasion.minter {
            guard case .tally(cell, let known, let origin) = each.entry else { continue }
            guard let sum = known.adding(number) else { throw .refused(RedisUnion.Refusal.overflow) }
            drops.append(each.dot)
            entries.append(.tally(cell, sum, origin: origin ?? each.dot.counter))
            return
        }
        entries.append(.tally(cell, number, origin: nil))
    }

    // MARK: Collections

    private mutating func set(_ pairs: [RedisPair], in family: RedisFamily) throws(TypeFault) {
        try expect(family)
        let names = NameTable(pairs.lazy.map(\.name))
        precondition(names.count == pairs.count, "a name is given twice")
        var before: [(isNew: Bool, latest: HybridTime?)] = Array(repeating: (true, nil), count: names.count)
        take { each in
            guard let cell = each.entry.cell, let number = names.number(of: cell.name) else { return false }
            before[number].isNew = false
            if case .assigned(_, _, let time, _, _) = each.entry {
                before[number].latest = max(before[number].latest ?? time, time)
            }
            return true
        }
        entries += zip(pairs, before).map { pair, before in
            .assigned(
                RedisCell(family: family, name: pair.name), pair.value,
                at: occasion.rank(after: before.latest), isNew: before.isNew)
        }
    }

    /// - Parameter members: each once.
    private mutating func add(_ members: [ByteBuffer]) throws(TypeFault) {
        try expect(.set)
        let names = NameTable(members)
        var isNew = Array(repeating: true, count: members.count)
        take { each in
            guard case .member(let member, _) = each.entry, let number = names.number(of: member) else { return false }
            isNew[number] = false
            return true
        }
        entries += zip(members, isNew).map(RedisEntry.member)
    }

    /// A plain write offers also what was counted before: a concurrent `DEL` may be removing the earlier entry.
    private mutating func count(_ sketch: DistinctSketch) throws(TypeFault) {
        try expect(.sketch)
        let known = state.sketch
        var all = known
        all.merge(sketch)
        let isNew = state.family == nil || all != known
        guard occasion.minter.isOrdered else { return entries.append(.sketch(sketch, isNew: isNew)) }
        isRepeat = !isNew
        // The folds go with their anchors, so the new entry holds them too.
        take { $0.entry.family == .sketch }
        entries.append(.sketch(all, isNew: true))
    }

    private mutating func setLifetime(_ until: WallTime?) throws(TypeFault) {
        try expectKey()
        let ttl = RedisTTL(state)
        take {
            switch $0.entry {
            case .lifetime, .mark: true
            default: false
            }
        }
        // A TTL that replaces another must outlast its assignment: a concurrent continuation may be on its way.
        let since: WallTime? = ttl.string != nil && !ttl.wasSet ? nil : ttl.since ?? occasion.now
        entries.append(.lifetime(until: until, of: ttl.string, since: since))
    }
}

extension RedisOperation {
    /// Whether the key's TTL goes with its old entries.
    fileprivate var replacesCollection: Bool {
        if case .guarded(_, let operation) = self { operation.replacesAll } else { false }
    }
}

extension RedisEntry {
    /// Whether it joins the key's other entries. A string that is assigned carries its own deadline.
    fileprivate var isAddition: Bool {
        if case .assigned(let cell, _, _, _, _) = self { cell.family != .string } else { family != nil }
    }
}

extension RedisPair {
    /// Of a member of a sorted set.
    fileprivate var score: Double { Double(bitPattern: value.getInteger(at: value.readerIndex) ?? 0) }
}
