// Everything that can happen to a node, as values: what the shell feeds in production and the simulator in virtual time.

import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore

/// Names a request of a listener in this process; the listener's own number, given back with the reply.
public struct ReplyToken: OwnNumber, Sendable {
    public let rawValue: UInt64

    public init(rawValue: UInt64) { self.rawValue = rawValue }
}

/// Names a connection of a client that speaks the native protocol; the transport's own number.
public struct ConnectionToken: RawRepresentable, Hashable, Comparable, Sendable {
    public let rawValue: UInt64

    public init(rawValue: UInt64) { self.rawValue = rawValue }
    public static func < (a: Self, b: Self) -> Bool { a.rawValue < b.rawValue }
}

/// One event. What is large is boxed, as in `Effect`.
public enum Input: Equatable, Sendable {
    /// The first input, once: the store is open.
    case start
    /// A listener of this process asks.
    case client(ReplyToken, ClientRequest)
    /// A listener of this process sets the overrides of a bucket's or type's properties.
    indirect case setProperties(ReplyToken, PropertiesChange)
    /// A listener of this process asks for the own replica of a key as it is: no quorum, no other replica.
    indirect case inspect(ReplyToken, ObjectKey)
    /// An operator proposes the next version of the layout.
    case propose(ReplyToken, Layout)
    /// An operator declares members lost for ever, a majority of the voters among them, and accepts what may be lost with them.
    case recover(ReplyToken, lost: [MemberNumber])
    /// An operator accepts that what only this node's lost record of the key had is gone for ever.
    indirect case writeOff(ReplyToken, ObjectKey)
    /// An operator changes the list of what is to become of the members.
    indirect case stage(ReplyToken, StagingChange)
    /// An operator changes how fast background work may go, until the node's next start. Both numbers must be 1 or more.
    case setBackgroundRate(BackgroundRate)
    /// A listener of this process asks for a part of a listing: `Effect.listed`.
    indirect case list(ReplyToken, ListPage)
    /// A message of another member.
    case peer(Message, from: MemberNumber)
    /// A message of a client's connection.
    case connection(Message, from: ConnectionToken)
    /// A connection to a member stands. `nonce` tells its incarnations apart.
    case memberConnected(MemberNumber, nonce: UInt64)
    case memberDisconnected(MemberNumber)
    case connectionClosed(ConnectionToken)
    /// A message that certainly did not leave: there was no connection, or no room.
    case unsent(Message, to: MemberNumber)
    case disk(DiskCompletion)
    case timer(TimerName)
    /// All inputs of one tick of the event loop have been handled: barriers are taken and disk work is handed out here.
    case tickEnded
    /// Finish what is under way, refuse what is new, then say `stopped`.
    case stop

    /// Whether it is a client's request, through whichever listener or node.
    public var isRequest: Bool {
        switch self {
        case .client, .connection(.request, _), .peer(.request, _): true
        default: false
        }
    }
}

/// The timers of a node: each is set again by its own firing or by what needs it.
public enum TimerName: UInt8, Hashable, Sendable, CaseIterable {
    /// The next deadline among the requests under way.
    case deadlines
    /// What could not be done is tried again.
    case retry
    /// The next fsync under `durability = interval`.
    case flush
    /// Stopping waits no longer.
    case stop
    /// Owners tell each other what they have handled.
    case exchange
    /// The scrub reads its next range.
    case scrub
    /// The membership's one timer.
    case membership
    /// The next step of reclaiming tombstones, while there is anything to do.
    case reclaim
    /// Hints are sent to targets that are there again.
    case hints
    /// What waits for the budget for background work is looked at again.
    case background
    /// The layout chain asks again, or tries another ballot.
    case chain
    /// Slots are taken over, and what was lost is removed.
    case handover
    /// Writes that do not count on this owner have waited long enough for an fsync.
    case linger
    /// Members are told again who has learnt the layout, and which moves are complete.
    case transition
    /// Hints of large objects that were put off are sent to their fallbacks.
    case hintPauses
    /// What a tick of anti-entropy has left to the turns of a busy owner is told, unless they have gone on.
    case adverts
}

/// A change of properties by an operator.
public struct PropertiesChange: Hashable, Sendable {
    /// `ObjectKey.bucketPrefix`; with an empty bucket: the type's own.
    public var bucket: ByteBuffer
    /// Nil: back to the defaults.
    public var properties: BucketProperties?

    public init(bucket: ByteBuffer, properties: BucketProperties?) {
        self.bucket = bucket
        self.properties = properties
    }
}

/// What an operator does to the list.
public enum StagingChange: Hashable, Sendable {
    /// Adds to what is staged for that node.
    case stage(StagedChange)
    /// Takes back what is staged for one node; nil: for all.
    case clear(String?)
}
