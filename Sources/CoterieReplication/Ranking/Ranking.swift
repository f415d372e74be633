// What an owner knows of the other owners before it mints an assignment (NodeMachine+Ranking.swift).

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore

/// One write's progress towards covering what a majority of the owners holds.
struct Ranking {
    enum Stage {
        /// Can transition to: `asking`, `read` (after the read of a condition).
        case unasked
        /// The other owners are asked for their contexts. Can transition to: `answered`, `mustRead`, `byClock`.
        case asking
        /// A majority has told its contexts. Can transition to: `mustRead` (the own object lacks some of them).
        case answered
        /// The objects of a majority are to be read. Can transition to: `read`, `byClock`.
        case mustRead
        /// Can transition to: `byClock` (the store did not take what was read).
        case read
        /// No majority was heard: the clock ranks the write against what this owner has not seen.
        case byClock
    }

    var stage = Stage.unasked
    /// What the own object has to cover before the write is minted.
    private(set) var required = VersionVector()
    /// One bit for each owner that has answered, by its place in the preference list.
    private var answered: UInt32 = 0
    /// Until when missing events of a large object are waited for, since they are probably on their way.
    var awaitsEventsUntil: Instant?

    var isRanked: Bool { stage == .answered || stage == .read }

    func hasAnswered(_ place: Int) -> Bool { answered & 1 << place != 0 }

    /// Takes another owner's context. The minter itself is one of the majority.
    mutating func add(_ context: VersionVector, from place: Int, of owners: Int) {
        if required.isEmpty { required = context } else { required.merge(context) }
        answered |= 1 << place
        if answered.nonzeroBitCount >= owners / 2 { stage = .answered }
    }

    /// Takes the merge of a majority's objects. A tombstone need not be covered: this owner may have reclaimed it.
    mutating func hasRead(_ merged: CausalObject) {
        stage = .read
        required = merged.siblings.isEmpty ? VersionVector() : merged.context
    }

    mutating func giveUp() {
        stage = .byClock
        required = VersionVector()
    }
}

/// The context queries of this tick, and the writes that may go on at its end.
struct Rankings {
    struct Query {
        let owner: MemberNumber
        /// The writes do not count on this owner: the query may leave with the next message.
        let isPatient: Bool
        fileprivate(set) var keys: [ContextQuery.Key] = []
        fileprivate var keyBytes = 0

        /// One frame has to hold the query.
        fileprivate var isFull: Bool { keys.count >= 1_024 || keyBytes >= 64 << 10 }
    }

    private var queries: [Query] = []
    private var ready: [UInt64] = []
    /// How many writes have begun to ask.
    var begun: UInt64 = 0

    var hasWork: Bool { !queries.isEmpty || !ready.isEmpty }

    mutating func ask(_ owner: MemberNumber, patiently: Bool, for key: ContextQuery.Key) {
        let place = queries.lastIndex { $0.owner == owner && $0.isPatient == patiently && !$0.isFull } ?? queries.count
        if place == queries.count { queries.append(Query(owner: owner, isPatient: patiently)) }
        queries[place].keyBytes += key.key.bytes.readableBytes
        queries[place].keys.append(key)
    }

    mutating func markReady(_ slot: UInt64) { ready.append(slot) }
    mutating func takeReady() -> [UInt64] { exchange(&ready, with: []) }
    mutating func takeQueries() -> [Query] { exchange(&queries, with: []) }
}

extension OmittedRules {
    /// An assignment is minted over what its owner happens to hold, and claims to be ranked.
    public static let ranks = OmittedRules(rawValue: 1 << 32)
    /// A delete leaves the values that the deleted one hid.
    public static let deletingHidden = OmittedRules(rawValue: 1 << 33)
    /// An index query finds the terms of hidden values.
    public static let hidingTerms = OmittedRules(rawValue: 1 << 34)
}
