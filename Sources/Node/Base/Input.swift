// Everything that can happen to a node, as values: what the shell feeds in production and the simulator in virtual time.

import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore

/// Identifies a request of a listener in this process. The listener chooses the number, and gets it back with the reply.
public struct ReplyToken: OwnNumber, Sendable {
    public let rawValue: UInt64

    public init(rawValue: UInt64) { self.rawValue = rawValue }
}

/// Identifies a connection of a native client. The transport chooses the number.
public struct ConnectionToken: RawRepresentable, Hashable, Comparable, Sendable {
    public let rawValue: UInt64

    public init(rawValue: UInt64) { self.rawValue = rawValue }
    public static func < (a: Self, b: Self) -> Bool { a.rawValue < b.rawValue }
}

/// One input of a node. Large payloads are boxed, as in `Effect`.
public enum Input: Equatable, Sendable {
    /// The first input, once: the store is open.
    case start
    /// A request of a listener in this process.
    case client(ReplyToken, ClientRequest)
    /// A listener of this process sets the overrides of a bucket's or type's properties.
    indirect case setProperties(ReplyToken, PropertiesChange)
    /// A listener of this process asks for the local replica of a key, without a quorum.
    indirect case inspect(ReplyToken, ObjectKey)
    /// The same for the merge of the key's hints.
    indirect case inspectHints(ReplyToken, ObjectKey, Group)
    /// An operator proposes the next version of the layout.
    case propose(ReplyToken, Layout)
    /// An operator declares members lost for ever, a majority of the voters among them, and accepts what may be lost with them.
    case recover(ReplyToken, lost: [MemberNumber])
    /// An operator accepts that what only this node's lost record of the key had is gone for ever.
    indirect case writeOff(ReplyToken, ObjectKey)
    /// An operator accepts that ordered commands may be lost in this node's suspended groups, which then take commands again.
    case resumeOrdering(ReplyToken)
    /// An operator changes the staged changes of members.
    indirect case stage(ReplyToken, StagingChange)
    /// An operator changes how fast background work may go, until the node's next start. Both numbers must be 1 or more.
    case setBackgroundRate(BackgroundRate)
    /// A listener of this process asks for a page of a listing. The answer is `Effect.listed`.
    indirect case list(ReplyToken, ListPage)
    /// A message of another member.
    case peer(Message, from: MemberNumber)
    /// A message of a client's connection.
    case connection(Message, from: ConnectionToken)
    /// A connection to a member is established. `nonce` identifies the member's incarnation.
    case memberConnected(MemberNumber, nonce: UInt64)
    case memberDisconnected(MemberNumber)
    case connectionClosed(ConnectionToken)
    /// A message that was certainly not sent, for lack of a connection or of buffer space.
    case unsent(Message, to: MemberNumber)
    case disk(DiskCompletion)
    case timer(TimerName)
    /// All inputs of one tick of the event loop have been handled: barriers are taken and disk work is handed out here.
    case tickEnded
    /// Finish the requests in progress, refuse new ones, then emit `stopped`.
    case stop

    /// Whether it is a client's request, through whichever listener or node.
    @inlinable public var isRequest: Bool {
        switch self {
        case .client, .connection(.request, _), .peer(.request, _): true
        default: false
        }
    }
}

/// The timers of a node. Each is set again when it fires, or when it is next needed.
public enum TimerName: UInt8, Hashable, Sendable, CaseIterable {
    /// The next deadline among the requests under way.
    case deadlines
    /// Failed operations are retried.
    case retry
    /// The next fsync under `durability = interval`.
    case flush
    /// The end of `stopTimeout`.
    case stop
    /// The periodic tick, at which owners advertise their clocks.
    case exchange
    /// The scrub reads its next range.
    case scrub
    /// The membership's one timer.
    case membership
    /// The next step of reclaiming tombstones, while there is anything to do.
    case reclaim
    /// Hints are sent to targets that are back.
    case hints
    /// Work that waits for the background budget is resumed.
    case background
    /// The layout chain asks again, or tries another ballot.
    case chain
    /// The next step of taking over slots, and of removing leftovers.
    case handover
    /// Writes that do not count on this owner have waited long enough for an fsync.
    case linger
    /// Members are told again who has learnt the layout, and which moves are complete.
    case transition
    /// Hints of large objects that were put off are sent to their fallbacks.
    case hintPauses
    /// The adverts that a tick left to a busy owner's turns are sent, unless the turns have continued.
    case adverts
    /// Ordered commands time out, steps are sent again, and takeovers begin.
    case ordering
    /// Polls of change feeds ask again, or end.
    case feed
    /// Pages of listings look whether the writes that they wait for have arrived.
    case listings
}

/// A change of properties by an operator.
public struct PropertiesChange: Hashable, Sendable {
    /// `ObjectKey.bucketPrefix`. An empty bucket stands for the whole bucket type.
    public var bucket: ByteBuffer
    public var patch: PropertiesPatch

    public init(bucket: ByteBuffer, patch: PropertiesPatch) {
        self.bucket = bucket
        self.patch = patch
    }
}

/// An operator's edit of the staged changes.
public enum StagingChange: Hashable, Sendable {
    /// Adds to what is staged for that node.
    case stage(StagedChange)
    /// Withdraws what is staged for one node, or for all if nil.
    case clear(String?)
}
