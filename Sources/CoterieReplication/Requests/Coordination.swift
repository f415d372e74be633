// One client request that this node carries, from its arrival to its answer and the repair that follows.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieWire

/// Who waits for the answer.
enum ReplyTarget: Equatable {
    case door(ReplyToken)
    case connection(ConnectionToken, RequestID)
    case member(MemberNumber, RequestID)
    /// Nobody: the node reads a key of its own accord, to repair it.
    case none
}

/// Where the request goes, worked out once at its arrival.
struct RequestPlan {
    let group: Group
    let owners: [MemberNumber]
    /// The slot that has a successor beside its owner, where there is one.
    let underWay: SlotInHandover?
    let rule: TypeRule
    let options: ResolvedOptions
    let epoch: Epoch
}

/// A request under way. A class: it is one thing from its arrival to its end, which goes through a dozen
/// functions with each answer, and whoever holds it changes it for all. It stays under 1,008 bytes: for larger pieces
/// glibc's allocator tidies up all that is free, each time.
final class Coordination {
    enum Phase {
        /// Can transition to: `parked`, `ranking`, `queued`, `reading` (then anything below), `loading`, `forwarded`, gone.
        case arrived
        /// Too few owners are connected, and those that are missing may come back in a moment. Can transition to: all that
        /// `arrived` can.
        case parked
        /// A write asks the other owners for their contexts, or has their answers and waits for its turn or the tick's end. Can
        /// transition to: all that `arrived` can.
        case ranking
        /// It waits behind a ranked write of its key. Can transition to: all that `arrived` can.
        case queued
        /// Quorum read under way. Can transition to: `loading` (a write whose condition holds), gone.
        case reading(ReadMachine, ThenWhat)
        /// A write waits for this owner's own record, which lies on disk. Can transition to: `writing`, `forwarded`, gone.
        case loading
        /// A write is spread and counted. Can transition to: `writing` (counted anew), gone.
        case writing(WriteMachine)
        /// A write is at an owner. Can transition to: `forwarded` (another owner, if this one was certainly not
        /// reached), gone.
        indirect case forwarded(Forwarding)
        /// Another owner was asked for what an update needs. Can transition to: `loading`, `writing`, `demanding` (the next
        /// one), gone.
        indirect case demanding(Demanding)
    }

    /// What a read is for.
    enum ThenWhat: Equatable {
        case answer
        /// A write follows, if its condition holds.
        case write
        /// An update follows, whatever comes of it (NodeMachine+CatchingUp.swift).
        case catchUp
        /// Only repair.
        case nothing
        /// What is found takes the place of the own lost record, whatever may be missing of it.
        case writeOff

        /// Whether it is decided as soon as a quorum has answered. Else it waits for all.
        var needsQuorum: Bool { self == .answer || self == .write || self == .catchUp }
    }

    var target: ReplyTarget
    var request: ClientRequest
    /// Under the layout of its epoch: made anew when another one is adopted.
    var plan: RequestPlan
    /// Copies of what never changes in `request` and `plan`: a constant is looked at without counting references.
    let key: ObjectKey
    let rule: TypeRule
    let started: Instant
    let deadline: Instant
    var phase: Phase = .arrived
    var ranking = Ranking()
    var turn = KeyQueues.Turn.free
    /// This node has minted it as a fallback.
    var isFallback = false
    /// What a quorum read found for an update that acts on what its client saw, and in which round: to be taken in.
    var found: (object: CausalObject, round: UInt64)? {
        get { foundInBox.map { ($0.object, $0.round) } }
        set { foundInBox = newValue.map { Found(object: $0.object, round: $0.round) } }
    }
    /// Few requests have one, and all would carry its bytes.
    private var foundInBox: Found?
    /// Of what its client saw that which the read found; nil: all of it counts.
    var actsOn: VersionVector?
    /// Whether what the client saw was read for an update: it is, once, where this owner lacks some of it.
    var hasFetched = false
    /// Whether a majority was read for an update that may end a key: once, too.
    var hasReadMajority = false
    /// An owner that was lost may have applied it: no refusal of another says that it was not.
    var isInDoubt = false
    /// Whom others were asked for something that the update needs (`TypeDemand`), in their present lives.
    var demanded: [MemberNumber] = []
    /// When fallbacks are asked for owners that have not answered by then; nil: they were, or never are.
    var lookAt: Instant?
    /// Until when it may wait for owners to be connected; nil: it has not waited.
    var parkedUntil: Instant?
    /// When the owners were asked last.
    var asked: Instant?
    /// Whether the answer has left.
    var isAnswered = false
    /// What its object takes, once it is kept for late answers only.
    var lingeringBytes: Int?

    init(target: ReplyTarget, request: ClientRequest, plan: RequestPlan, started: Instant, deadline: Instant) {
        key = request.key
        rule = plan.rule
        self.target = target
        self.request = request
        self.plan = plan
        self.started = started
        self.deadline = deadline
    }

    /// How many owners fit. By their places: an iterator would count a reference.
    @inline(__always)
    func owners(where fits: (MemberNumber) -> Bool) -> Int { plan.owners.indices.count { fits(plan.owners[$0]) } }
}

/// An object and the round in which it left its store.
private final class Found {
    let object: CausalObject
    let round: UInt64

    init(object: CausalObject, round: UInt64) {
        self.object = object
        self.round = round
    }
}

/// What another owner was asked for, so that an update can be performed here.
struct Demanding: Equatable {
    let id: RequestID
    let owner: MemberNumber
    /// Why it is needed: the answer where nobody gives it.
    let why: String
    /// The own round when it was asked: what it answers left its store in no earlier one than the round before.
    let round: UInt64
}

/// A write that was passed to an owner.
struct Forwarding: Equatable {
    let id: RequestID
    let owner: MemberNumber
    /// The owner's life to which it was sent.
    let nonce: UInt64
    /// Under which layout it was sent last.
    var epoch: Epoch
    /// Owners that were certainly not reached.
    var unreached: [MemberNumber]
    /// It may have reached the owner in an earlier try: what does not leave now may have arrived then.
    var mayHaveArrived = false
    /// Set when the connection went down with the answer outstanding: until when the same life may come back.
    var lostUntil: Instant?
}
