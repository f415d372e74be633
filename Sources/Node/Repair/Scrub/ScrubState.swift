// The position of the scrub: a slow walk over all that a node stores, by groups and ranges (Rules, section 4, rule 12).

import CoterieCausality
import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore

/// The walk, and what it found.
struct ScrubState {
    enum Phase {
        /// The next range is due at the next tick. Can transition to: `reading`, `comparing`.
        case idle
        /// Records of the range are being read from disk. Can transition to: `idle`, `comparing`.
        case reading
        /// The range's digest was sent to another owner. Can transition to: `idle`.
        case comparing(Comparing)
    }

    /// A comparison in flight.
    struct Comparing {
        let exchange: UInt64
        let partner: MemberNumber
        let since: Instant
        let range: RangeInProgress
    }

    var phase = Phase.idle
    /// Where the next range begins; empty: at the group's beginning.
    var start = ByteBuffer()
    /// Keys that differ between two owners and have not been read yet, with their group and local state.
    var differing: [(group: Group, found: Comparison.Entry)] = []
    /// Since when the next range has waited for the background budget.
    var waitsSince: Instant?
    /// Ticks since the last range, while slots move.
    var turnsLeftOut = 0
    private(set) var passes = 0
    private var hasEndedAPass = false
    private(set) var lastPass: Instant?
    private var groups: [Group] = []
    private var epoch: Epoch?
    private var place = 0
    /// Groups that this pass has completed.
    private(set) var walked = 0
    private let life: UInt64

    /// - Parameter life: the start nonce. Each incarnation begins at another group, so that a node that restarts often still reaches all
    ///   groups.
    init(life: UInt64) { self.life = life }

    var groupCount: Int { groups.count }

    /// The current group; nil if this member owns none.
    mutating func group(_ layout: Layout, _ me: MemberNumber) -> Group? {
        if epoch != layout.epoch {
            epoch = layout.epoch
            groups = layout.groups.filter { layout.isOwner(me, of: $0) }
            place = groups.isEmpty ? 0 : Int(life % UInt64(groups.count))
            walked = 0
            start = ByteBuffer()
        }
        return groups.isEmpty ? nil : groups[place]
    }

    /// Moves on to the range at `next`, or to the next group if that is nil.
    mutating func advance(to next: ByteBuffer?, at now: Instant) {
        phase = .idle
        if let next {
            start = next
            return
        }
        start = ByteBuffer()
        guard !groups.isEmpty else { return }
        place = (place + 1) % groups.count
        walked += 1
        if walked == groups.count {
            walked = 0
            passes += 1
            hasEndedAPass = true
            lastPass = now
        }
    }

    /// Whether a pass has ended since this was last asked.
    mutating func takeRest() -> Bool {
        defer { hasEndedAPass = false }
        return hasEndedAPass
    }

    /// Discards the range in progress.
    mutating func interrupt() { phase = .idle }
}

/// A range of keys that is being read. Some records may have to come from disk.
struct RangeInProgress {
    /// Whether the range is read for this node's scrub, or to answer another owner's.
    enum Purpose {
        case own
        case answer(Compare, to: MemberNumber)
    }

    let purpose: Purpose
    let group: Group
    let start: ByteBuffer
    /// The first key behind the range; nil if the range reaches the group's end.
    var end: ByteBuffer?
    /// The remaining keys, the next one first.
    var keys: ArraySlice<ByteBuffer>
    var entries: [Comparison.Entry] = []
    var bytes = 0

    /// Equal for two ranges that have the same keys in the same states.
    var digest: UInt64 { entries.reduce(0) { $0 ^ CausalDigest.bind($1.digest, to: $1.key.bytes) } }
}

/// How far the scrub has come.
public struct ScrubStatus: Equatable, Sendable {
    /// Complete walks over all that is stored, since the node's start.
    public var passes = 0
    /// The time since the last pass; nil before the first.
    public var sinceLastPass: TimeSpan?
    /// Groups walked in this pass, of `groups`.
    public var walked = 0
    public var groups = 0
    /// Keys that were found to differ and have not been read yet.
    public var differing = 0
}
