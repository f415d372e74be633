// What a request chooses for itself: quorums, its timeout, what its answer brings.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import NIOCore

/// What a request may choose; nil leaves it to the bucket.
public struct RequestOptions: Hashable, Sendable {
    /// How many replicas must answer a read.
    @inlinable public var r: Quorum? {
        get { counts.first?.r }
        set { if newValue != r { change { $0.r = newValue } } }
    }
    /// How many must acknowledge a write.
    @inlinable public var w: Quorum? {
        get { counts.first?.w }
        set { if newValue != w { change { $0.w = newValue } } }
    }
    /// How many of those that answer must be owners.
    @inlinable public var pr: Quorum? {
        get { counts.first?.pr }
        set { if newValue != pr { change { $0.pr = newValue } } }
    }
    /// How many of those that acknowledge must be owners.
    @inlinable public var pw: Quorum? {
        get { counts.first?.pw }
        set { if newValue != pw { change { $0.pw = newValue } } }
    }
    /// How many owners must have fsynced a write.
    @inlinable public var dw: Quorum? {
        get { counts.first?.dw }
        set { if newValue != dw { change { $0.dw = newValue } } }
    }
    /// If given, it must equal the bucket type's `n`.
    @inlinable public var n: Int? {
        get { counts.first?.n }
        set { if newValue != n { change { $0.n = newValue } } }
    }
    /// How many distinct members must acknowledge.
    @inlinable public var nodeConfirms: Int? {
        get { counts.first?.nodeConfirms }
        set { if newValue != nodeConfirms { change { $0.nodeConfirms = newValue } } }
    }
    /// Whether the request is an ordered command.
    @inlinable public var ordered: OrderedMode? {
        get { counts.first?.ordered }
        set { if newValue != ordered { change { $0.ordered = newValue } } }
    }
    /// Names a write, so that its retries count once. Unless the write only adds to counters, it is then an ordered command.
    @inlinable public var operationID: OperationID? {
        get { counts.first?.operationID }
        set { if newValue != operationID { change { $0.operationID = newValue } } }
    }
    /// How long a put's value, or an update's key, lives.
    @inlinable public var ttl: TTL? {
        get { counts.first?.ttl }
        set { if newValue != ttl { change { $0.ttl = newValue } } }
    }
    /// An encoded `FeedStart`: the get is a poll of a change feed.
    @inlinable package var poll: ByteBuffer? {
        get { counts.first?.poll }
        set { if newValue != poll { change { $0.poll = newValue } } }
    }
    /// What is to be run in place of the operation. With a get it only reads. Its answer is `ClientReply.answer`.
    @inlinable package var procedure: Procedure? {
        get { procedures.first }
        set { procedures = newValue.map { [$0] } ?? [] }
    }
    /// How long the client waits. At most `Limits.maxTimeout`.
    public var timeout: TimeSpan?
    public var sloppy: Bool?
    public var notfoundOK: Bool?
    public var basicQuorum: Bool?
    /// Whether a write's answer brings the object as it is afterwards.
    public var returnBody = false
    /// Whether a read's answer leaves the values out.
    public var head = false
    /// A command that writes may end on this read's answer, so the read is ordered like that command.
    package var decidesWrite = false
    /// A floor: each of its entries must be met by what answers a read.
    public var floor: VersionVector?
    /// Which entries are wanted of the object that the answer brings; nil: all.
    package var projection: Projection?
    /// Of a forwarded write: the owner defers it if the stored object has more bytes than this; nil: any size.
    package var allowance: UInt32?
    /// The request was deferred for its size, and the node now has room for it. Never sent.
    package var isAdmitted = false
    /// Shortens whichever timeout applies, to the time that the listener has left for its answer. Never sent.
    package var timeLimit: TimeSpan?

    /// One, or none where nothing is chosen. They would be half of a request's bytes, which are copied at each of its steps.
    @usableFromInline var counts: [Counts] = []

    /// One or none, for the same reason.
    @usableFromInline var procedures: [Procedure] = []

    @usableFromInline struct Counts: Hashable, Sendable {
        @usableFromInline var r, w, pr, pw, dw: Quorum?
        @usableFromInline var n, nodeConfirms: Int?
        @usableFromInline var ordered: OrderedMode?
        @usableFromInline var operationID: OperationID?
        @usableFromInline var ttl: TTL?
        @usableFromInline var poll: ByteBuffer?
    }

    public init() {}

    @usableFromInline mutating func change(_ change: (inout Counts) -> Void) {
        if counts.isEmpty { counts = [Counts()] }
        change(&counts[0])
        if counts[0] == Counts() { counts = [] }
    }
}
