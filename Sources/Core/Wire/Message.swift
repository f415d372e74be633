// Every message of the native protocol. Schemas: coterie.proto and control.proto, beside this file.
//
// A connection is one duplex stream of frames. Both ends begin with `hello`; whoever dislikes the other's answers
// `refused` and closes. Between members requests and replies share the one connection of the pair.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import NIOCore

/// Boxed: a message is handed on a dozen times for each time that it is looked into.
public indirect enum Message: Hashable, Sendable {
    // Both ends, once.
    case hello(Hello)
    case refused(Refusal)
    // Clients to nodes; and a node that is no owner to an owner (`request.forwarded`).
    case request(Request)
    case response(Response)
    // Coordinator to owners.
    case store(Store)
    case storeBatch(StoreBatch)
    case storeReply(StoreReply)
    case fetch(Fetch)
    case fetchReply(FetchReply)
    case fetchBatch(FetchBatch)
    case contextQuery(ContextQuery)
    case contextReply(ContextReply)
    // Owners of a group among each other: ordered commands.
    case ordering(Ordering)
    // Anyone to a node.
    case layoutRequest(LayoutRequest)
    case layoutReply(LayoutReply)
    // Members among each other.
    case heartbeat(Heartbeat)
    case gossip(Gossip)
    case properties(PropertiesUpdate)
    // A member with an empty store to the others.
    case introduce(Introduce)
    case introduceReply(IntroduceReply)
    case scan(Scan)
    case scanReply(ScanReply)
    // Owners of a group among each other: anti-entropy.
    case adverts(Adverts)
    case pull(Pull)
    case offer(Offer)
    // And the scrub.
    case compare(Compare)
    case comparison(Comparison)
    case listPage(ListPage)
    case listedPage(ListedPage)
    // Members among each other: rounds.
    case roundReport(RoundReport)
    // Proposers to voters, and back: the layout chain.
    case prepare(Prepare)
    case promised(Promised)
    case accept(Accept)
    case accepted(Accepted)
    // A process that is no member yet, to a node; and members among each other.
    case joinRequest(JoinRequest)
    case stagedUpdate(StagedUpdate)
    case settingsExchange(SettingsExchange)
    // A slot's successor to its owner; members among each other, while slots are handed over.
    case handoverDone(HandoverDone)
    case transitionReport(TransitionReport)
    // Members among each other, for their listeners.
    case broadcastRequest(BroadcastRequest)
    case broadcastReply(BroadcastReply)
    // The node of a watcher to owners, and back.
    case feedQuery(FeedMessage)
    case feedReply(FeedMessage)
}

/// Who is speaking.
public struct Hello: Hashable, Sendable {
    public enum Speaker: Hashable, Sendable {
        case client(name: String)
        /// `nonce` is the member's start nonce: a second life of the same member is told from the first by it.
        case member(number: MemberNumber, name: String, nonce: UInt64)
    }
    public var clusterName: String
    /// Empty from a client that takes whatever cluster it finds.
    public var speaker: Speaker
    /// The protocol versions it speaks.
    public var minVersion: UInt32
    public var maxVersion: UInt32
    public var epoch: Epoch
    /// A member's `Layout.digest`. A client's means nothing, because a client drops the fields that it does not know.
    public var layoutDigest: UInt64
    /// The random id that the members of one cluster share; 0 from a client, and from a member that has not learnt it yet.
    public var clusterID: UInt64 = 0
    /// From a client of a cluster that has credentials.
    public var login: Login?
    /// From a member, for the nodes that join through it.
    public var ports = ProtocolPorts()

    /// What this program speaks with clients, whose messages are the same in all of these versions.
    public static let versions: ClosedRange<UInt32> = 4 ... 6
    /// The oldest version that another member may speak.
    public static let oldestOfMembers: UInt32 = 6
    /// The newest version that both ends speak; nil where there is none.
    public var spoken: UInt32? {
        let newest = min(maxVersion, Self.versions.upperBound)
        return newest >= max(minVersion, Self.versions.lowerBound) ? newest : nil
    }

    public init(
        clusterName: String, speaker: Speaker, minVersion: UInt32 = Hello.versions.lowerBound,
        maxVersion: UInt32 = Hello.versions.upperBound,
        epoch: Epoch, layoutDigest: UInt64
    ) {
        self.clusterName = clusterName
        self.speaker = speaker
        self.minVersion = minVersion
        self.maxVersion = maxVersion
        self.epoch = epoch
        self.layoutDigest = layoutDigest
    }
}

/// Why a connection ends.
public struct Refusal: Error, Hashable, Sendable {
    public enum Reason: UInt8, Hashable, Sendable {
        case wrongCluster = 1
        case unsupportedVersion = 2
        case unknownMember = 3
        /// Another process already speaks under this member number (INV 4).
        case duplicateMember = 4
        case malformed = 5
        case differentLayout = 6
        case shuttingDown = 7
        case tooManyConnections = 8
        /// The login or the certificate is missing or wrong.
        case unauthenticated = 9
        /// A reason of a newer node that this one does not know.
        case other = 255
    }
    public var reason: Reason
    public var text: String

    public init(_ reason: Reason, _ text: String) {
        self.reason = reason
        self.text = text
    }
}

/// Names a request for ever: whoever first sent it, and its count there. Retries and forwards keep it (INV 5).
public struct RequestID: Hashable, Comparable, Sendable {
    /// A random number that the sender drew at its start.
    public var origin: UInt64
    public var sequence: UInt64

    public init(origin: UInt64, sequence: UInt64) {
        self.origin = origin
        self.sequence = sequence
    }

    public static func < (a: Self, b: Self) -> Bool {
        a.origin != b.origin ? a.origin < b.origin : a.sequence < b.sequence
    }
}

/// A client request on its way to whoever carries it.
public struct Request: Hashable, Sendable {
    public var id: RequestID
    /// The sender's epoch; 0 from a client without a layout.
    public var epoch: Epoch
    /// How much of the client's patience is left.
    public var timeLeft: TimeSpan
    /// Set by a node that passes it to an owner: an owner never passes it on again.
    public var forwarded: Bool
    /// A client waits for none of its requests with a lower sequence, so their answers need not be remembered; 0: it does not tell.
    /// (As in RIFL: Lee and others, "Implementing linearizability at large scale and low latency", 2015.)
    public var firstIncomplete: UInt64
    public var request: ClientRequest

    public init(
        id: RequestID, epoch: Epoch, timeLeft: TimeSpan, forwarded: Bool = false, firstIncomplete: UInt64 = 0,
        request: ClientRequest
    ) {
        self.id = id
        self.epoch = epoch
        self.timeLeft = timeLeft
        self.forwarded = forwarded
        self.firstIncomplete = firstIncomplete
        self.request = request
    }
}

public struct Response: Hashable, Sendable {
    public var id: RequestID
    public var reply: ClientReply

    public init(id: RequestID, reply: ClientReply) {
        self.id = id
        self.reply = reply
    }
}

/// An object for a replica: a write, or a repair.
public struct Store: Hashable, Sendable {
    /// The coordinator's own number for the exchange; comes back in the reply. 0: no reply is wanted (repair).
    public var exchange: UInt64
    public var epoch: Epoch
    /// The round in which the content left a store (Rules, section 4, rule 8): of what was merged, the oldest.
    public var round: UInt64
    public var group: Group
    public var key: ObjectKey
    /// The encoded `CausalObject`; or, where there is a `digest`, the write by itself: an encoded `CausalEvent`, for a
    /// receiver that has what it builds on.
    public var object: ByteBuffer
    /// Of the object that its minter made of an event that comes by itself: who has seen the same then has the same.
    public var digest: UInt64?
    /// The event that this message spreads, and the minter's previous dot of this key (0: none); nil for a repair, and
    /// for an update that was applied before.
    public var event: Event?
    /// Whether the acknowledgement must wait for fsync whatever the node's durability policy says.
    public var durable: Bool
    /// Enough others were sent the write at once: the acknowledgement may wait for other messages.
    public var isPatient: Bool
    /// And it has hardly waited on its way: its fsync may wait for another.
    public var mayPutOffFsync: Bool
    /// The owner that cannot be reached, for whom the receiver, a fallback, is to keep the object as a hint; nil: the
    /// receiver is an owner itself.
    public var hintFor: MemberNumber?
    /// The object comes from an old copy of a data directory: it may hold values whose tombstones have been reclaimed since.
    public var isFromOldCopy = false

    public struct Event: Hashable, Sendable {
        /// The first dot.
        public var dot: Dot
        public var previous: UInt64
        /// How many dots the event has: a run from `dot` on. 1 to `Limits.maxEventDots`.
        public var count: Int
        @inlinable public init(dot: Dot, previous: UInt64, count: Int = 1) {
            self.dot = dot
            self.previous = previous
            self.count = count
        }

        public var run: DotRun { DotRun(dot, count: count) }
    }

    public init(
        exchange: UInt64, epoch: Epoch, round: UInt64 = 0, group: Group, key: ObjectKey, object: ByteBuffer,
        digest: UInt64? = nil, event: Event?, durable: Bool, isPatient: Bool = false, mayPutOffFsync: Bool = false,
        hintFor: MemberNumber? = nil
    ) {
        self.exchange = exchange
        self.epoch = epoch
        self.round = round
        self.group = group
        self.key = key
        self.object = object
        self.digest = digest
        self.event = event
        self.durable = durable
        self.isPatient = isPatient
        self.mayPutOffFsync = mayPutOffFsync
        self.hintFor = hintFor
    }
}

public struct StoreReply: Hashable, Sendable {
    public enum Status: Hashable, Sendable {
        /// Merged, and as safe as the node's policy has it; `durable` where that was fsync.
        case stored(durable: Bool)
        case refused(ErrorCode)
        /// Nothing was changed: an event came by itself, and something that it builds on is not here. The whole object is
        /// wanted.
        case lacksBase
    }
    public var exchange: UInt64
    public var epoch: Epoch
    public var status: Status
    /// Further exchanges that end alike: what one fsync has made safe is acknowledged in one message.
    public var others: [UInt64]

    public init(exchange: UInt64, epoch: Epoch, status: Status, others: [UInt64] = []) {
        self.exchange = exchange
        self.epoch = epoch
        self.status = status
        self.others = others
    }
}

/// A read of one replica.
public struct Fetch: Hashable, Sendable {
    public var exchange: UInt64
    public var epoch: Epoch
    public var group: Group
    public var key: ObjectKey
    /// The `CausalObject.digest` that the asker already holds: an equal replica answers `same`.
    public var digest: UInt64?
    /// What the client wants to be covered; empty where it asks for nothing.
    public var floor: VersionVector {
        get { if case .present(let floor, _) = details { floor } else { VersionVector() } }
        set { details = Details(newValue, abridgement) }
    }

    /// The receiver is a fallback: what it keeps for owners is asked for, all hints of the key merged.
    public var hints: Bool

    /// How long until the request that it is for times out.
    public var timeLeft: TimeSpan

    /// Of a large object only this is needed.
    public var abridgement: Abridgement? {
        get { if case .present(_, let abridgement) = details { abridgement } else { nil } }
        set { details = Details(floor, newValue) }
    }

    /// The replica neither loads nor sends more bytes than this, and reports the size instead; nil: any size.
    package var allowance: UInt32?

    package var wait = Wait.none
    @usableFromInline var details: Details?

    /// Whether it has a floor or an abridgement. Few fetches have, so these lie in a box.
    @inlinable package var hasDetails: Bool { if case .some = details { true } else { false } }

    @usableFromInline indirect enum Details: Hashable, Sendable {
        case present(VersionVector, Abridgement?)

        init?(_ floor: VersionVector, _ abridgement: Abridgement?) {
            if floor.isEmpty, abridgement == nil { return nil }
            self = .present(floor, abridgement)
        }
    }

    /// What a read waits for, so that it misses no ordered command that was answered (Rules, section 10, rule 12).
    package enum Wait: UInt8, Hashable, Sendable {
        case none = 0
        /// An unapplied batch whose write of the key the floor covers.
        case forBatch = 1
        /// Any unapplied batch that writes the key. A replica that may have forgotten such a batch refuses.
        case forAnyBatch = 2
    }

    public init(
        exchange: UInt64, epoch: Epoch, group: Group, key: ObjectKey, digest: UInt64?, hints: Bool = false,
        timeLeft: TimeSpan
    ) {
        self.exchange = exchange
        self.epoch = epoch
        self.group = group
        self.key = key
        self.digest = digest
        self.hints = hints
        self.timeLeft = timeLeft
    }

    public init(
        exchange: UInt64, epoch: Epoch, group: Group, key: ObjectKey, digest: UInt64?,
        floor: VersionVector = VersionVector(), hints: Bool = false, timeLeft: TimeSpan, abridgement: Abridgement? = nil
    ) {
        self.init(
            exchange: exchange, epoch: epoch, group: group, key: key, digest: digest, hints: hints, timeLeft: timeLeft)
        details = Details(floor, abridgement)
    }
}

public struct FetchReply: Hashable, Sendable {
    public enum Status: Hashable, Sendable {
        case same
        /// The encoded `CausalObject`; a marker too.
        case object(ByteBuffer)
        /// The same with only those siblings that the fetch's projection asks for. Never to be stored.
        case projection(ByteBuffer)
        /// The object without the payloads that the asker has seen.
        case delta(ByteBuffer)
        case absent
        case refused(ErrorCode)

        /// The encoded object, projection or delta, where it brings one.
        package var content: ByteBuffer? {
            switch self {
            case .object(let bytes), .projection(let bytes), .delta(let bytes): bytes
            case .same, .absent, .refused: nil
            }
        }
    }
    public var exchange: UInt64
    public var epoch: Epoch
    public var round: UInt64
    public var status: Status
    /// The entries of the floor whose event the replica's clock has handled: where its object does not cover them any
    /// more, they were deleted, and the marker is gone.
    public var handled: VersionVector
    /// With a refusal: the size of the object, if it exceeds the fetch's allowance; otherwise 0.
    package var storedBytes: UInt32 = 0
    /// More fetches that get the same answer.
    public var others: [UInt64] = []
    /// The replica has lost a record of the group at some time, so it may lack events that it has advertised.
    public var hasLosses = false

    public init(
        exchange: UInt64, epoch: Epoch, round: UInt64 = 0, status: Status, handled: VersionVector = VersionVector()
    ) {
        self.exchange = exchange
        self.epoch = epoch
        self.round = round
        self.status = status
        self.handled = handled
    }
}

public struct LayoutRequest: Hashable, Sendable {
    /// The newest that the asker has.
    public var epoch: Epoch
    /// Not 0: a member answers with this number even where it has nothing newer, before a version is forced.
    public var exchange: UInt64
    /// With `exchange`: the number that the forced version would have.
    public var era: Epoch

    public init(epoch: Epoch, exchange: UInt64 = 0, era: Epoch = Epoch(0)) {
        self.epoch = epoch
        self.exchange = exchange
        self.era = era
    }
}

public struct LayoutReply: Hashable, Sendable {
    /// `Layout.encoded()`.
    public var layout: ByteBuffer
    /// The node's round, for the names of a client's operations; 0 where it has none.
    public var round: UInt64
    /// That of the request which it answers; else 0.
    public var exchange: UInt64
    /// With `exchange`: names the loss by which the member is without its vote; 0: it has lost none.
    public var voteLoss: UInt64

    public init(layout: ByteBuffer, round: UInt64 = 0, exchange: UInt64 = 0, voteLoss: UInt64 = 0) {
        self.layout = layout
        self.round = round
        self.exchange = exchange
        self.voteLoss = voteLoss
    }
}

/// The transport's question whether the other end of a connection lives, and its answer.
public struct Heartbeat: Hashable, Sendable {
    public var sequence: UInt64
    /// False: please answer. True: this is the answer.
    public var isReply: Bool
    public var epoch: Epoch

    public init(sequence: UInt64, isReply: Bool, epoch: Epoch) {
        self.sequence = sequence
        self.isReply = isReply
        self.epoch = epoch
    }
}

/// One message of the membership, who is alive: its content is the membership's own matter (`MembershipMessage`).
public struct Gossip: Hashable, Sendable {
    /// The sender's layout's: news of a newer layout travels with it.
    public var epoch: Epoch
    public var content: ByteBuffer
    /// The sender's clock, uncorrected.
    public var wall: WallTime

    public init(epoch: Epoch, content: ByteBuffer, wall: WallTime) {
        self.epoch = epoch
        self.content = content
        self.wall = wall
    }
}

/// A store, by the member that it is or was of.
public struct KnownStore: Hashable, Sendable {
    public var member: MemberNumber
    /// The nonce of its first start.
    public var store: UInt64

    public init(_ member: MemberNumber, store: UInt64) {
        self.member = member
        self.store = store
    }
}

/// "My store has never served, or was lost: did I exist before, and whom do you know?" Whoever answers has durably
/// recorded that it knows this member now.
public struct Introduce: Hashable, Sendable {
    public var epoch: Epoch
    /// Which store asks: the nonce of its first start.
    public var store: UInt64

    public init(epoch: Epoch, store: UInt64) {
        self.epoch = epoch
        self.store = store
    }
}

public struct IntroduceReply: Hashable, Sendable {
    public var epoch: Epoch
    /// Whether the answering member had recorded the asker under another store.
    public var knownBefore: Bool
    /// The members that the answering one has met, itself included once it has served.
    public var known: [KnownStore]
    /// The answering member's durable round, or a higher one that it was told when it introduced itself; 0: none yet.
    public var round: UInt64
    /// Whether the answering member has accepted the version behind `epoch`, or does not remember: it may be decided.
    public var mayHaveAccepted: Bool

    public init(
        epoch: Epoch, knownBefore: Bool, known: [KnownStore], round: UInt64 = 0, mayHaveAccepted: Bool = false
    ) {
        self.epoch = epoch
        self.knownBefore = knownBefore
        self.known = known
        self.round = round
        self.mayHaveAccepted = mayHaveAccepted
    }
}

/// Asks another owner of a group for its objects, in key order: how a replica that lost its store is refilled, and how a
/// slot's successor takes it over.
public struct Scan: Hashable, Sendable {
    public var exchange: UInt64
    public var epoch: Epoch
    public var group: Group
    /// Keys from here on; empty: from the beginning.
    public var start: ByteBuffer
    /// About how many bytes of objects a reply may carry; at least one object always comes.
    public var maxBytes: UInt32
    /// 0: the asker refills a group of its own. Else it takes a slot over, and this number is this try's: it also needs which
    /// events the source's index has, and must know when what the source vouches for is not what it was.
    public var attempt: UInt64
    /// The asker also takes what a source has that is refilled itself, and vouches for nothing: an owner that serves has told
    /// all of the group, or there is none.
    public var takesUnvouched: Bool

    public init(
        exchange: UInt64, epoch: Epoch, group: Group, start: ByteBuffer, maxBytes: UInt32, attempt: UInt64 = 0,
        takesUnvouched: Bool = false
    ) {
        self.exchange = exchange
        self.epoch = epoch
        self.group = group
        self.start = start
        self.maxBytes = maxBytes
        self.attempt = attempt
        self.takesUnvouched = takesUnvouched
    }
}

public struct ScanReply: Hashable, Sendable {
    public enum Status: Hashable, Sendable {
        /// Objects in key order; `next` is where to go on, nil at the end. The first batch brings the clock that the
        /// source had durably before it read anything: what a complete scan makes its taker know. Of a source that vouches for
        /// nothing each batch brings an empty one.
        case batch([ScannedObject], next: ByteBuffer?, clock: PartitionClock?)
        case refused(ErrorCode)
    }
    public var exchange: UInt64
    public var epoch: Epoch
    public var round: UInt64
    public var status: Status
    /// Of a handover: names the state of the source's store that its clocks vouch for. Another number: what was told
    /// before is void.
    public var vouching: UInt64
    /// Of a handover: how many keys the source has in the group.
    public var keys: UInt64
    /// The source could not read a record of the group: its clock meets no floors, and neither does that of who takes it.
    public var hasLosses: Bool
    /// The source is refilled itself: what it tells vouches for nothing, and who does not take that is refused.
    public var isRefilled: Bool
    /// With the first batch: what the source had promised and accepted for ordered commands, if anything.
    public var acceptor: AcceptorRecord?

    public init(
        exchange: UInt64, epoch: Epoch, round: UInt64 = 0, status: Status, vouching: UInt64 = 0, keys: UInt64 = 0,
        hasLosses: Bool = false, isRefilled: Bool = false
    ) {
        self.exchange = exchange
        self.epoch = epoch
        self.round = round
        self.status = status
        self.vouching = vouching
        self.keys = keys
        self.hasLosses = hasLosses
        self.isRefilled = isRefilled
    }
}

/// One key's encoded `CausalObject`.
public struct ScannedObject: Hashable, Sendable {
    public var key: ObjectKey
    /// Nil: there is a record and it cannot be read. It brings nothing, and does not say that the key is gone.
    public var object: ByteBuffer?
    /// Of a handover: the key's events that some other owner may lack.
    public var dots: [Dot]

    public init(key: ObjectKey, object: ByteBuffer?, dots: [Dot] = []) {
        self.key = key
        self.object = object
        self.dots = dots
    }
}
