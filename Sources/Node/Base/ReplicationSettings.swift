// What an operator may set about requests and peers, each with its name in the configuration and its default.

import CoterieMembership
import CoteriePrimitives

/// When a write may be acknowledged. Configuration: `durability`.
public enum Durability: Hashable, Sendable {
    /// Acknowledged means fsynced (group commit). The default.
    case fsync
    /// fsync at this interval; acknowledged means handed to the operating system.
    case interval(TimeSpan)
    /// The operating system decides when; acknowledged means handed to it.
    case os
}

/// Configuration section `replication`.
public struct ReplicationSettings: Hashable, Sendable {
    public var durability = Durability.fsync
    /// Failure detection. Configuration section `membership`.
    public var membership = MembershipSettings()
    /// How often failed operations are retried: introductions, parts of a rebuild, writes on a full disk.
    public var retryInterval = TimeSpan.milliseconds(500)
    /// How long a read that only repairs waits for silent replicas.
    public var repairTimeout = TimeSpan.milliseconds(5_000)
    /// How long a forwarded write waits for its owner's incarnation to reconnect, before its outcome is reported as unknown.
    public var reconnectGrace = TimeSpan.milliseconds(1_000)
    /// How many answered reads may wait for late answers, to repair stale replicas. Beyond that, late answers are dropped.
    public var maxLingeringReads = 16_384
    /// About how many bytes the objects of those reads may take.
    public var maxLingeringBytes = 32 << 20
    /// How many answers to forwarded requests an owner remembers, so that a retry counts once (INV 5).
    public var rememberedRequests = 65_536
    /// About how many bytes the objects in those answers may take. Beyond, a retry of the oldest is told that its outcome is unknown.
    public var rememberedBytes = 32 << 20
    /// How far this node's wall clock may be from those of most members; beyond, their time is used instead.
    public var maxClockSkew = TimeSpan.milliseconds(1_000)
    /// How long an operator waits for the decision on a proposed layout. The proposal is then withdrawn, if that is possible.
    public var proposalTimeout = TimeSpan.milliseconds(10_000)
    /// The budget for background work. Configuration section `background`.
    public var background = BackgroundSettings()

    /// How often owners advertise their clocks, and pull what they lack.
    public var exchangeInterval = TimeSpan.milliseconds(1_000)
    /// A busy owner advertises each group sooner: once in this many durable events of all groups. At least 1.
    public var exchangeEvents = 16_384
    /// How many groups ask for what they lack at once.
    public var pullsAtOnce = 8
    /// About how many bytes the dot indexes may take: 24 and the key for each event. Beyond that, the largest groups forget what two owners
    /// have, and an owner that lacks such events copies the whole group.
    public var maxIndexBytes = 32 << 20
    /// Objects above so many bytes are first offered by their digest alone.
    public var offerInlineBytes = 512
    /// About how many bytes of objects one batch of a scan carries.
    public var scanBatchBytes: UInt32 = 64 << 10
    /// How many batches a rebuilding replica requests at once.
    public var scansAtOnce = 4
    /// The pause of the scrub between two ranges of keys that it reads and compares; zero: no scrub.
    public var scrubInterval = TimeSpan.milliseconds(250)
    /// How many keys such a range has.
    public var scrubKeys = 64
    /// The least time between two rounds, while tombstones wait. It only saves work: no safety property depends on it.
    public var roundInterval = TimeSpan.milliseconds(5_000)
    /// How many tombstones may be queued for removal; 64 bytes each, and long keys count as several. A walk finds the others. The queue
    /// turns over once in five rounds, and the default exceeds the deletes that a node can take in that time.
    public var markersRemembered = 16_777_216
    /// How many keys that are handed back may be queued; a walk finds the others. A value below the default also limits the expiry queue.
    public var endingsRemembered = 65_536
    /// How many merges are remembered for `coterie explain`, about 300 bytes each; 0 for none.
    public var mergesRemembered = 1_024
    /// An object of several values with at least this many bytes is stored as a base and patches, and its changes are sent alone. Values
    /// count as at least 32 bytes on average.
    public var largeObjectBytes = 4_096
    /// About how many bytes of large objects are cached, so that their changes can be computed. An uncached object is written whole.
    public var knownObjectBytes = 64 << 20
    /// About how many bytes a node keeps of recently read large objects that it does not own.
    public var lastReadBytes = 32 << 20
    /// Bytes that the requests under way share before their sizes are known. A request that needs more than its share waits for room.
    public var allowanceBytes = 8 << 20
    /// Counters, maps with counters, `max`, `min` and `hll` are folded once they have this many live entries.
    public var foldedEntries = 32
    /// Entries of ended identities are retired from a value's context once it has this many; 0: never.
    public var retiredEntries = 8
    /// The rule that a mutation test switches off.
    public var omitted: OmittedRule?
    /// A read asks only as many owners as it needs. It asks the others after this time, or after three times what most reads take if that
    /// is longer. On an idle node the hedge may wait until the next multiple of `hintInterval`. With zero, a read asks all owners at once;
    /// so does a read whose timeout is at most two such intervals.
    public var hedgeAfter = TimeSpan.milliseconds(10)
    /// A request that takes this long enters the slow log.
    public var slowRequest = TimeSpan.milliseconds(100)
    /// If an owner has not acknowledged a write after this time, a fallback keeps a hint for it. No writes are forwarded to an owner that
    /// has been silent this long, while others can take them. After a restart, writes wait this long for all owners to connect.
    public var hintAfter = TimeSpan.milliseconds(500)
    /// The most hints, and bytes of hints, that a node keeps. Beyond that it refuses new hints, and anti-entropy brings their content.
    public var maxHints = 1_000_000
    public var maxHintBytes = 1 << 30
    /// How often hints are sent to targets that are back.
    public var hintInterval = TimeSpan.milliseconds(50)
    /// The most hints in flight to one target.
    public var hintsAtOnce = 500
    /// The first and the longest backoff for a target that takes no hints. It doubles with each failure.
    public var hintBackoff = TimeSpan.milliseconds(500)
    public var hintBackoffMost = TimeSpan.milliseconds(30_000)
    /// A disk is stalled if it has finished no read, or no write, for this long. While its reads are stalled, other owners take the writes.
    public var diskStalledAfter = TimeSpan.milliseconds(2_000)
    /// About how many bytes may wait for reads of the disk, and for stalled writes. Beyond, the replica takes no part in requests.
    public var maxDiskBacklogBytes = 256 << 20
    /// How long stopping waits for the requests under way.
    public var stopTimeout = TimeSpan.milliseconds(5_000)

    public init() {}

    /// Describes the first constraint that the settings violate, if any.
    public var problem: String? {
        if let problem = membership.problem ?? background.problem { return problem }
        if retryInterval < .milliseconds(10) {
            return "retryInterval must be 10 ms or more, not \(retryInterval)"
        }
        if exchangeInterval < .milliseconds(10) {
            return "exchangeInterval must be 10 ms or more, not \(exchangeInterval)"
        }
        if maxClockSkew < .milliseconds(1) { return "maxClockSkew must be 1 ms or more, not \(maxClockSkew)" }
        if scrubKeys < 1 { return "scrubKeys must be 1 or more, not \(scrubKeys)" }
        if mergesRemembered < 0 { return "mergesRemembered must be 0 or more, not \(mergesRemembered)" }
        if largeObjectBytes < 1 { return "largeObjectBytes must be 1 or more, not \(largeObjectBytes)" }
        if knownObjectBytes < 0 { return "knownObjectBytes must be 0 or more, not \(knownObjectBytes)" }
        if lastReadBytes < 0 { return "lastReadBytes must be 0 or more, not \(lastReadBytes)" }
        if foldedEntries < 1 { return "foldedEntries must be 1 or more, not \(foldedEntries)" }
        if retiredEntries < 0 { return "retiredEntries must be 0 or more, not \(retiredEntries)" }
        if markersRemembered < 1 { return "markersRemembered must be 1 or more, not \(markersRemembered)" }
        if endingsRemembered < 1 { return "endingsRemembered must be 1 or more, not \(endingsRemembered)" }
        if exchangeEvents < 1 { return "exchangeEvents must be 1 or more, not \(exchangeEvents)" }
        if maxIndexBytes < 0 { return "maxIndexBytes must be 0 or more, not \(maxIndexBytes)" }
        if maxDiskBacklogBytes < 1 { return "maxDiskBacklogBytes must be 1 or more, not \(maxDiskBacklogBytes)" }
        if pullsAtOnce < 1 { return "pullsAtOnce must be 1 or more, not \(pullsAtOnce)" }
        if hintInterval < .milliseconds(1) { return "hintInterval must be 1 ms or more, not \(hintInterval)" }
        if hintsAtOnce < 1 { return "hintsAtOnce must be 1 or more, not \(hintsAtOnce)" }
        if hintBackoff < .milliseconds(1) || hintBackoffMost < hintBackoff {
            return "hintBackoff must be 1 ms or more and hintBackoffMost not less than it, not \(hintBackoff) and "
                + "\(hintBackoffMost)"
        }
        if case .interval(let every) = durability, every < .milliseconds(1) {
            return "the interval of durability must be 1 ms or more, not \(every)"
        }
        return nil
    }
}
