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
        get { rare?[0].r }
        set { choose(newValue) { $0.r = newValue } }
    }
    /// How many must acknowledge a write.
    @inlinable public var w: Quorum? {
        get { rare?[0].w }
        set { choose(newValue) { $0.w = newValue } }
    }
    /// How many of those that answer must be owners.
    @inlinable public var pr: Quorum? {
        get { rare?[0].pr }
        set { choose(newValue) { $0.pr = newValue } }
    }
    /// How many of those that acknowledge must be owners.
    @inlinable public var pw: Quorum? {
        get { rare?[0].pw }
        set { choose(newValue) { $0.pw = newValue } }
    }
    /// How many owners must have fsynced a write.
    @inlinable public var dw: Quorum? {
        get { rare?[0].dw }
        set { choose(newValue) { $0.dw = newValue } }
    }
    /// If given, it must equal the bucket type's `n`.
    @inlinable public var n: Int? {
        get { rare?[0].n }
        set { choose(newValue) { $0.n = newValue } }
    }
    /// How many distinct members must acknowledge.
    @inlinable public var nodeConfirms: Int? {
        get { rare?[0].nodeConfirms }
        set { choose(newValue) { $0.nodeConfirms = newValue } }
    }
    /// Whether the request is an ordered command.
    @inlinable public var ordered: OrderedMode? {
        get { rare?[0].ordered }
        set { choose(newValue) { $0.ordered = newValue } }
    }
    /// Names a write, so that its retries count once. Unless the write only adds to counters, it is then an ordered command.
    @inlinable public var operationID: OperationID? {
        get { rare?[0].operationID }
        set { choose(newValue) { $0.operationID = newValue } }
    }
    /// How long a put's value, or an update's key, lives.
    @inlinable public var ttl: TTL? {
        get { rare?[0].ttl }
        set { choose(newValue) { $0.ttl = newValue } }
    }
    /// An encoded `FeedStart`: the get is a poll of a change feed.
    @inlinable package var poll: ByteBuffer? {
        get { rare?[0].poll }
        set { choose(newValue) { $0.poll = newValue } }
    }
    /// What is to be run in place of the operation. With a get it only reads. Its answer is `ClientReply.answer`.
    @inlinable package var procedure: Procedure? {
        get { rare?[0].procedure }
        set { choose(newValue) { $0.procedure = newValue } }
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
    @usableFromInline package var decidesWrite = false
    /// A floor: each of its entries must be met by what answers a read.
    @inlinable public var floor: VersionVector? {
        get { rare?[0].floor }
        set { choose(newValue) { $0.floor = newValue } }
    }
    /// Which entries are wanted of the object that the answer brings; nil: all.
    @inlinable package var projection: Projection? {
        get { rare?[0].projection }
        set { choose(newValue) { $0.projection = newValue } }
    }
    /// Of a forwarded write: the owner defers it if the stored object has more bytes than this; nil: any size.
    package var allowance: UInt32?
    /// The request was deferred for its size, and the node now has room for it. Never sent.
    package var isAdmitted = false
    /// Shortens whichever timeout applies, to the time that the listener has left for its answer. Never sent.
    package var timeLimit: TimeSpan?

    /// One element, or nil if nothing of it is chosen. Few requests choose any, and all are copied at each of their steps.
    @usableFromInline var rare: [Rare]?

    @usableFromInline struct Rare: Hashable, Sendable {
        @usableFromInline var r, w, pr, pw, dw: Quorum?
        @usableFromInline var n, nodeConfirms: Int?
        @usableFromInline var ordered: OrderedMode?
        @usableFromInline var operationID: OperationID?
        @usableFromInline var ttl: TTL?
        @usableFromInline var poll: ByteBuffer?
        @usableFromInline var procedure: Procedure?
        @usableFromInline var floor: VersionVector?
        @usableFromInline var projection: Projection?

    }

    public init() {}

    /// Whether the request leaves all that decides its quorums and its answer to the bucket.
    @inlinable package var choosesNothing: Bool {
        rare?.isEmpty != false && timeout == nil && sloppy == nil && notfoundOK == nil && basicQuorum == nil
            && !returnBody && !head
            && !decidesWrite
    }

    /// Whether the options come to the same for a write that returns no body.
    func writeAlike(_ other: borrowing RequestOptions) -> Bool {
        guard timeout == other.timeout, timeLimit == other.timeLimit, sloppy == other.sloppy else { return false }
        guard rare != other.rare else { return true }
        var (own, other) = (self, copy other)
        (own.procedure, own.floor, own.projection) = (nil, nil, nil)
        (other.procedure, other.floor, other.projection) = (nil, nil, nil)
        return own.rare == other.rare
    }

    /// - Parameter assign: sets one option to the value.
    @inlinable @inline(__always)
    mutating func choose<Value>(_ value: Value?, _ assign: (inout Rare) -> Void) {
        if value != nil || rare?.isEmpty == false { change(mayEmpty: value == nil, assign) }
    }

    @usableFromInline mutating func change(mayEmpty: Bool, _ change: (inout Rare) -> Void) {
        var changed = rare.take() ?? [Rare()]
        change(&changed[0])
        if !mayEmpty || changed[0] != Rare() { rare = changed }
    }
}
