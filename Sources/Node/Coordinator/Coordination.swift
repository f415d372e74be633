// One request that this node coordinates, from its arrival to its answer and the repair that follows.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieTypes
import CoterieWire
import NIOCore

/// Who waits for the answer.
enum ReplyTarget: Equatable {
    case listener(ReplyToken)
    case connection(ConnectionToken, RequestID)
    case member(MemberNumber, RequestID)
    /// The node reads or writes of its own accord.
    case none
    var isListener: Bool { if case .listener = self { true } else { false } }

    /// Whether the request came from a client, so that this node may pass it on.
    var isClient: Bool {
        switch self {
        case .listener, .connection: true
        case .member, .none: false
        }
    }

    /// The node that has passed the request on; nil if it began here.
    var member: MemberNumber? { if case .member(let member, _) = self { member } else { nil } }

    var requestID: RequestID? {
        switch self {
        case .connection(_, let id), .member(_, let id): id
        case .listener, .none: nil
        }
    }
}

/// Where a request goes under one layout.
struct RequestPlan {
    let group: Group
    let owners: [MemberNumber]
    /// The slot that has a successor beside its owner, if there is one.
    let underWay: SlotInHandover?
    /// Who may stand in for owners, in ring order; empty if only owners count.
    let fallbacks: [MemberNumber]
    let options: ResolvedOptions
    let epoch: Epoch
    /// This node's place among the owners, if it is one.
    let ownPlace: Int?
}

/// What a read is for.
enum ReadPurpose: Equatable {
    case answer
    /// A write follows, if its condition holds.
    case write
    /// A write follows, whatever comes of the read.
    case catchUp
    case allOwners(OwnersReadPurpose)
    /// Whether the read is decided as soon as a quorum has answered. Otherwise it waits for all owners.
    var needsQuorum: Bool { if case .allOwners = self { false } else { true } }
}

/// A request under way. When the request has ended, `RequestTable` uses the object for a later one.
final class Coordination {
    enum Phase {
        /// It is being dispatched, or waits for a newer layout. Can transition to: any phase.
        case arrived
        /// Too few owners are connected, and the missing ones may come back in a moment. Can transition to: any phase.
        case parked
        /// A write asks the other owners for their contexts, or has their answers and waits for its turn. Can transition to: any phase.
        case ranking
        /// It waits behind a ranked write of its key. Can transition to: any phase.
        case queued
        /// Can transition to: `reading` (anew), `loading`, `writing`, `forwarded`.
        case reading(ReadPurpose)
        /// A write waits for the own record, for the own hints, or for room. Can transition to: `reading`, `writing`, `forwarded`.
        case loading
        /// The write has its dot, and acknowledgements are counted. Can transition to: `writing` (anew).
        case writing
        /// The write is at an owner. Can transition to: `forwarded` (another owner), `loading`, `arrived`.
        indirect case forwarded(Forwarding)
        /// Another owner was asked for what an update needs. Can transition to: `loading`, `writing`, `demanding` (the next owner).
        indirect case demanding(Demanding)
        /// The ordering machine has it. Can transition to: `forwarded`, `demanding`, `arrived`.
        case ordered
    }

    /// What a read has found for a write, to be merged before the write is minted.
    final class Found {
        let object: CausalObject
        /// In which the object left its store.
        let round: UInt64

        init(_ object: CausalObject, round: UInt64) { (self.object, self.round) = (object, round) }
    }

    /// The request's id at this node. It changes when earlier answers are to count no more.
    var id: UInt64 = 0
    var target = ReplyTarget.none
    /// Nil between two requests.
    private var held: ClientRequest?
    var plan: RequestPlan
    private(set) var rule = TypeRule.siblings
    private(set) var isWrite = false
    private(set) var started = Instant(nanoseconds: 0)
    private(set) var deadline = Instant(nanoseconds: 0)
    /// Of the latest read and the latest write. The phase says which of them is under way.
    let read = ReadMachine()
    let write = WriteMachine()
    var phase = Phase.arrived
    var ranking = Ranking()
    var turn = KeyQueues.Turn.free
    var preparation = WritePreparation()
    /// This node has minted it as a fallback.
    var isFallback = false
    /// An owner that was lost may have applied it, so no other owner's refusal proves that it was not applied.
    var isInDoubt = false
    /// Repair has asked for it as the removal of an expired key, and is told when it ends.
    var isExpiry = false
    var isAwaitingRoom = false
    /// When fallbacks are asked for owners that have not answered; nil if they were, or never are.
    var lookAt: Instant?
    /// Until when it may wait for owners to connect; nil if it has not waited.
    var parkedUntil: Instant?
    /// When the owners were last asked.
    var asked: Instant?
    var isAnswered = false
    /// Of the request's procedure, once that has run.
    var answer: ByteBuffer?
    /// The memory of its object, once it is kept only for late answers.
    var lingeringBytes: Int?

    init(plan: RequestPlan) { self.plan = plan }

    /// Takes a request. The object must be new or cleared.
    @inline(__always)
    func begin(
        _ request: consuming ClientRequest, for target: ReplyTarget, _ rule: TypeRule, started: Instant,
        deadline: Instant
    ) {
        (self.target, self.started, self.deadline, isWrite) = (target, started, deadline, request.operation.isWrite)
        held = consume request
        self.rule = rule
    }

    /// Forgets the request, and lets go of all that it has brought or found.
    func clear() {
        read.clear()
        if isWrite || plan.options.isOrdered {
            write.clear()
            (ranking, preparation, answer) = (Ranking(), WritePreparation(), nil)
        }
        (held, phase, turn) = (nil, .arrived, .free)
        (isFallback, isInDoubt, isExpiry, isAwaitingRoom, isAnswered) = (false, false, false, false, false)
        (lookAt, parkedUntil, asked, lingeringBytes) = (nil, nil, nil, nil)
    }

    var request: ClientRequest {
        @inline(__always) get {
            guard let held else { preconditionFailure("a request is used after its end") }
            return held
        }
        set { held = newValue }
    }

    @inline(__always) var key: ObjectKey { request.key }

    /// Whether it is carried out at one owner, to which other nodes forward it.
    var isForOneOwner: Bool { isWrite || plan.options.isOrdered }

    /// Whether it may go to another owner although the first one may have applied it.
    var mayRepeat: Bool { !isWrite || request.options.operationID != nil || rule.mayRepeat(request.operation) }

    /// Takes the values out if the read has asked for none.
    func omitUnwantedValues(of object: inout CausalObject) {
        guard plan.options.head, !object.siblings.isEmpty else { return }
        object = request.options.projection.flatMap { rule.project(object, $0) } ?? rule.omittingValues(of: object)
    }

    /// How many owners fit. It goes by their places, because an iterator would count a reference.
    @inline(__always)
    func owners(where fits: (MemberNumber) -> Bool) -> Int { plan.owners.indices.count { fits(plan.owners[$0]) } }

    /// What the replica is to mint.
    func intent(_ view: ClusterView) -> WriteIntent {
        var intent = WriteIntent(
            request.operation, of: key, in: plan.group, rule, actsOn: preparation.actsOn,
            hasReadMajority: preparation.hasReadMajority, hasFetched: preparation.hasFetched)
        intent.procedure = request.options.procedure
        if rule.takesTTL { intent.ttl = view.ttl(of: request) }
        return intent
    }
}

/// What a write has gathered before it is minted. A new layout voids all of it.
struct WritePreparation {
    var found: Coordination.Found?
    /// The part of the client's context that a read has found; nil if all of it counts.
    var actsOn: VersionVector?
    /// Whether what the client saw was read. That is done once.
    var hasFetched = false
    var hasReadMajority = false
    /// The owners that were asked for something that the update needs (`TypeDemand`), and have not given it. Nil stands for
    /// the account of ordered commands.
    var demanded: [MemberNumber?] = []
    /// All that the answers to those demands have shown.
    var answered = VersionVector()
    /// The owners that have not taken an ordered command, when it came to this node's turn.
    var passedOver: [MemberNumber] = []
}

/// What another owner was asked for, so that an update can be performed here.
struct Demanding: Equatable {
    let id: RequestID
    let owner: MemberNumber
    /// Why it is needed: the answer if nobody gives it.
    let why: String
    /// The own round when it was asked. The answer left its store no earlier than in the round before.
    let round: UInt64
}

/// A write that was passed to an owner.
struct Forwarding: Equatable {
    let id: RequestID
    let owner: MemberNumber
    /// The owner's incarnation to which it was sent.
    let nonce: UInt64
    /// Under which layout it was last sent.
    var epoch: Epoch
    /// Owners that have certainly not applied it.
    var unreached: [MemberNumber]
    /// An earlier try may have reached the owner.
    var mayHaveArrived = false
    /// Set when the connection went down with the answer outstanding: until when the same incarnation may come back.
    var lostUntil: Instant?
}
