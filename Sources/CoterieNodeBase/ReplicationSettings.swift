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
    /// Who is alive. Configuration section `membership`.
    public var membership = MembershipSettings()
    /// How often what could not be done is tried again: introductions, parts of a rebuild, writes on a full disk.
    public var retryInterval = TimeSpan.milliseconds(500)
    /// How long a read that only repairs waits for silent replicas.
    public var repairTimeout = TimeSpan.milliseconds(5_000)
    /// How long an owner that had a write and went away may take to come back, in the same incarnation, before the write's
    /// outcome is answered as unknown.
    public var reconnectGrace = TimeSpan.milliseconds(1_000)
    /// Reads that are answered and wait for late answers, to repair stale replicas; beyond, late answers are dropped.
    public var maxLingeringReads = 16_384
    /// About how many bytes their objects may take.
    public var maxLingeringBytes = 32 << 20
    /// How many answers to forwarded requests an owner remembers, so that a retry counts once (INV 5).
    public var rememberedRequests = 65_536
    /// About how many bytes the objects in those answers may take. Beyond, a retry of the oldest is told that its outcome is unknown.
    public var rememberedBytes = 32 << 20
    /// How far this node's wall clock may be from those of most members; beyond, their time is used instead.
    public var maxClockSkew = TimeSpan.milliseconds(1_000)
    /// How long an operator waits for the decision on a proposed layout, before it is withdrawn where that is possible.
    public var proposalTimeout = TimeSpan.milliseconds(10_000)
    /// What repairing may cost while it goes on beside requests. Configuration section `background`.
    public var background = BackgroundSettings()

    /// How often owners tell each other what they have handled, and look for what they lack.
    public var exchangeInterval = TimeSpan.milliseconds(1_000)
    /// They tell it sooner while they are busy: of each group once in so many durable events of all; 1 or more.
    public var exchangeEvents = 16_384
    /// How many groups ask for what they lack at once.
    public var pullsAtOnce = 8
    /// About how many bytes of events are indexed that another owner may lack: 24 and its key for each. Beyond, the largest
    /// groups forget what two owners have, and whoever lacks it takes their whole content.
    public var maxIndexBytes = 32 << 20
    /// Objects above so many bytes are first offered by their digest alone.
    public var offerInlineBytes = 512
    /// About how many bytes of objects a batch carries that rebuilds a replica.
    public var scanBatchBytes: UInt32 = 64 << 10
    /// How many batches a replica that is rebuilt asks for at once.
    public var scansAtOnce = 4
    /// The pause of the scrub between two ranges of keys that it reads and compares; zero: no scrub.
    public var scrubInterval = TimeSpan.milliseconds(250)
    /// How many keys such a range has.
    public var scrubKeys = 64
    /// The least time between two rounds, while there are deletes to be reclaimed. For economy: nothing rests on it.
    public var roundInterval = TimeSpan.milliseconds(5_000)
    /// How many tombstones are remembered that wait to be reclaimed; 64 bytes each, long keys count as several. More are found by a walk.
    /// So many go in five rounds, which is more deletes than a node can take in that time.
    public var markersRemembered = 16_777_216
    /// Of how many keys it is remembered when they end, and as many that are handed back; about 200 bytes each. More are found by that walk.
    public var endingsRemembered = 65_536
    /// How many merges are remembered for `coterie explain`, about 300 bytes each; 0 for none.
    public var mergesRemembered = 1_024
    /// Objects of several values with at least so many bytes are kept as a base and patches, and a change of them is sent
    /// by itself. Values count as 32 bytes at least, on average.
    public var largeObjectBytes = 4_096
    /// About how many bytes of large objects are kept in memory, so that what has changed in them is known. An object that
    /// is not there is written whole.
    public var knownObjectBytes = 64 << 20
    /// About how many bytes of large objects a node keeps that it has read lately and does not own.
    public var lastReadBytes = 32 << 20
    /// Bytes that the requests under way share before their sizes are known. A request that needs more than its share waits for room.
    public var allowanceBytes = 8 << 20
    /// Counters, and maps with counters in them, are made smaller once they have so many live entries.
    public var foldedEntries = 32
    /// For tests of the tests only.
    public var omitted: OmittedRules = []
    /// A read asks as many owners as it needs, and the others when those have not answered for so long (or for three times
    /// what most reads take, if that is longer). Where nothing else happens at a node, it may take until the next multiple of
    /// `hintInterval`. Zero: it asks all at once; so does a read with no more time than two of those intervals.
    public var hedgeAfter = TimeSpan.milliseconds(10)
    /// A write whose owner has not answered for so long has a fallback keep a hint for that owner too. An owner that has
    /// answered nothing for so long is passed no writes while others can take them. After a restart writes wait so long for all owners.
    public var hintAfter = TimeSpan.milliseconds(500)
    /// How many hints a node keeps for other owners, and how many bytes of them, at most. Beyond, it takes no new ones, and
    /// what those would have brought comes by anti-entropy.
    public var maxHints = 1_000_000
    public var maxHintBytes = 1 << 30
    /// How often hints are sent to targets that are there again.
    public var hintInterval = TimeSpan.milliseconds(50)
    /// How many are on their way to one target at once.
    public var hintsAtOnce = 500
    /// How long a target that takes no hints is left alone: at first, and at most, doubled with each failure.
    public var hintBackoff = TimeSpan.milliseconds(500)
    public var hintBackoffMost = TimeSpan.milliseconds(30_000)
    /// A disk that has finished no read, or no write, for so long is stalled. While its reads are, other owners take the writes.
    public var diskStalledAfter = TimeSpan.milliseconds(2_000)
    /// About how many bytes may wait for reads of the disk, and for stalled writes. Beyond, the replica takes no part in requests.
    public var maxDiskBacklogBytes = 256 << 20
    /// How long stopping waits for the requests under way.
    public var stopTimeout = TimeSpan.milliseconds(5_000)

    public init() {}

    /// Names the first relation between settings that does not hold; nil where all do.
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
