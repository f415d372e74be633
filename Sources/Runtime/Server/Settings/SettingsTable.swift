// The one table that drives flags, environment, YAML, `--help-settings` and their errors. To add a setting, add a row.

import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieTransport
import CoterieWire
import Logging

/// All settings of a node.
public enum SettingsTable {
    /// Every row, in the order in which they are shown.
    public static let all: [Setting] =
        node + security + limits + replication + background + membership + storage + transport + http + riak + resp
        + scripts

    /// The row called `name`; nil where there is none.
    public static func named(_ name: String) -> Setting? { byName[name] }

    /// The names of the sections: `limits`, `replication` and so on.
    static let sections: [String] = {
        let prefixes = all.compactMap { setting -> String? in
            let parts = setting.name.split(separator: ".")
            return parts.count > 1 ? String(parts[0]) : nil
        }
        return prefixes.enumerated().filter { !prefixes[..<$0.offset].contains($0.element) }.map(\.element)
    }()

    /// A node without a name or cluster, everything else as by default.
    static let defaults = NodeSettings(
        node: "", dataDirectory: "", cluster: ClusterDefinition(name: "", members: []))

    /// The row called `name`. The error names `origin`.
    package static func row(_ name: String, at origin: SettingOrigin) throws(SettingsError) -> Setting {
        if let setting = named(name) { return setting }
        let suggestion = NearestName.suggestion(for: name, among: knownKeys(beside: name))
        throw SettingsError("is no setting, so remove or correct it" + suggestion, origin: origin, value: name)
    }

    /// Throws unless the key is a section or a setting, and has a value of the right shape.
    static func check(_ key: ClusterFile.Key) throws(SettingsError) {
        func expect(_ shapes: [ClusterFile.Key.Shape], _ reason: String) throws(SettingsError) {
            guard key.shape != .empty, !shapes.contains(key.shape) else { return }
            throw SettingsError(reason, origin: key.valueOrigin, setting: key.name)
        }
        if sections.contains(key.name) { return try expect([.mapping], "must be a mapping of names to values") }
        if case .list = try row(key.name, at: key.origin).kind {
            return try expect([.scalar, .sequence], "must be a list")
        }
        try expect([.scalar], "must be a single value")
    }

    /// The keys that may stand where `name` stands: of the same section, or of the file.
    private static func knownKeys(beside name: String) -> [String] {
        let section = name.split(separator: ".").dropLast().joined(separator: ".")
        if section.isEmpty {
            return all.map(\.name).filter { !$0.contains(".") } + sections + ["cluster", "joined", "left"]
        }
        return all.map(\.name).filter { $0.hasPrefix(section + ".") }
    }

    private static let byName = Dictionary(uniqueKeysWithValues: all.map { ($0.name, $0) })

    private static let node: [Setting] = [
        .text("node", \.node, "a member's name", "This node's name in the cluster."),
        .text(
            "data", \.dataDirectory, "a directory", "The data directory; created if it does not exist."),
        .choice("engine", \.engine, "The storage engine: log keeps data on disk, memory loses it when the node stops."),
        .durability(
            "durability", \.replication.durability,
            "Whether a write is fsynced before it is acknowledged, at an interval, or by the operating system."),
        .span(
            "commitDelay", \.commitDelay, .zero ... .milliseconds(5),
            "Under a heavy write load, how long writes may wait to share an fsync; 0s: never."),
        .count(
            "eventLoops", \.eventLoops, 1 ... 64,
            "Event loop threads. Those after the first serve HTTP, RESP and protobuf connections."),
        .optionalText(
            "listenHost", \.listenHost, "a host or address",
            "The address to listen on, if not the one in the cluster's definition (0.0.0.0 for all)."),
        .flag(
            "allowFaults", \.transport.allowsFaults,
            "Allow injected network faults through /admin/faults. For tests only."),
        .logLevel("logLevel", \.logLevel, "The lowest level that is logged."),
        .choice("logFormat", \.logFormat, "The log format; auto is text on a terminal and logfmt elsewhere."),
    ]

    private static let limits: [Setting] = [
        .size("limits.maxTypeBytes", \.limits.maxTypeBytes, 1 ... 1 << 10, "The longest bucket type name."),
        .size("limits.maxBucketBytes", \.limits.maxBucketBytes, 1 ... 8 << 10, "The longest bucket name."),
        .size("limits.maxKeyBytes", \.limits.maxKeyBytes, 1 ... 12 << 10, "The longest key."),
        .size(
            "limits.maxValueBytes", \.limits.maxValueBytes, 1 ... 256 << 20, "The largest value, with its metadata."),
        .count(
            "limits.warnSiblings", \.limits.warnSiblings, 1 ... 1_000_000,
            "A write that leaves more siblings is logged and counted."),
        .count(
            "limits.maxSiblings", \.limits.maxSiblings, 1 ... 1_000_000,
            "A write that would leave more siblings is refused."),
        .size(
            "limits.maxObjectBytes", \.limits.maxObjectBytes, 1 << 16 ... 480 << 20,
            "A write that would make a key with all its siblings larger is refused."),
        .count(
            "limits.maxUpdateEntries", \.limits.maxUpdateEntries, 1 ... Limits.maxRunDots,
            "The most set elements or map fields in one update."),
        .count(
            "limits.maxContextEntries", \.limits.maxContextEntries, 1 ... 10_000_000,
            "The most entries that a request may add to the causal context of a key."),
        .size(
            "limits.maxFrameBytes", \.limits.maxFrameBytes, 1 << 16 ... 512 << 20,
            "The largest frame. A request must fit; nodes send longer messages in pieces."),
        .span(
            "limits.defaultTimeout", \.limits.defaultTimeout, .milliseconds(1) ... .seconds(86_400),
            "The timeout of a request that sets none."),
        .span(
            "limits.maxTimeout", \.limits.maxTimeout, .milliseconds(1) ... .seconds(86_400),
            "The longest timeout that a request may set."),
        .count(
            "limits.maxRequestsInFlight", \.limits.maxRequestsInFlight, 1 ... 16_777_216,
            "The most concurrent requests; further ones fail with overloaded."),
        .size(
            "limits.maxPeerBacklogBytes", \.limits.maxPeerBacklogBytes, 1 << 16 ... 16 << 30,
            "A peer with more unsent bytes counts as unreachable."),
        .size(
            "limits.maxHeldBytes", \.limits.maxHeldBytes, 1 << 20 ... 1 << 40,
            "Memory for partial requests and unread responses of all clients of one protocol."),
        .span(
            "limits.answerTimeout", \.limits.answerTimeout, .milliseconds(100) ... .seconds(86_400),
            "A client that reads none of its responses for this long is disconnected."),
        .span(
            "limits.keepAlive", \.limits.keepAlive, .seconds(1) ... .seconds(32_767),
            "Idle time before TCP keepalive probes start."),
    ]

    private static let replication: [Setting] = [
        .span(
            "replication.retryInterval", \.replication.retryInterval, .milliseconds(10) ... .seconds(60),
            "The retry interval for introductions, rebuilds and a full disk."),
        .span(
            "replication.repairTimeout", \.replication.repairTimeout, .milliseconds(1) ... .seconds(3_600),
            "How long read repair waits for silent replicas."),
        .span(
            "replication.proposalTimeout", \.replication.proposalTimeout, .milliseconds(100) ... .seconds(600),
            "How long a layout change waits for a decision before it is withdrawn, if it still can be."
        ),
        .span(
            "replication.reconnectGrace", \.replication.reconnectGrace, .zero ... .seconds(600),
            "How long an owner that holds a write may be disconnected before the outcome is unknown."),
        .span(
            "replication.maxClockSkew", \.replication.maxClockSkew, .milliseconds(1) ... .seconds(86_400 * 365),
            "How far this node's clock may differ from the majority's before it is distrusted."),
        .count(
            "replication.maxLingeringReads", \.replication.maxLingeringReads, 0 ... 16_777_216,
            "The most answered reads that still wait for late replicas, for read repair."),
        .count(
            "replication.maxLingeringBytes", \.replication.maxLingeringBytes, 0 ... 1 << 40,
            "Memory for the objects of those reads."),
        .count(
            "replication.rememberedRequests", \.replication.rememberedRequests, 1 ... 16_777_216,
            "Entries of the deduplication cache, which makes a retried request count once."),
        .count(
            "replication.rememberedBytes", \.replication.rememberedBytes, 0 ... 1 << 40,
            "Memory for objects in the deduplication cache; a retry of an evicted one has an unknown outcome."),
        .span(
            "replication.exchangeInterval", \.replication.exchangeInterval, .milliseconds(10) ... .seconds(3_600),
            "The anti-entropy interval."),
        .count(
            "replication.exchangeEvents", \.replication.exchangeEvents, 1 ... 1 << 30,
            "An owner also starts anti-entropy after this many writes."),
        .count(
            "replication.pullsAtOnce", \.replication.pullsAtOnce, 1 ... 1_024,
            "The most partitions that fetch missing writes at once."),
        .size(
            "replication.maxIndexBytes", \.replication.maxIndexBytes, 0 ... 64 << 30,
            "Memory for tracking writes that other owners lack. An owner that lacks more copies whole partitions. Beyond it, and at least 1MiB, an owner that is alone refuses writes."
        ),
        .size(
            "replication.scanBatchBytes", \.replication.scanBatchBytes, 1 << 10 ... 64 << 20,
            "The approximate size of one batch of a rebuild."),
        .span(
            "replication.scrubInterval", \.replication.scrubInterval, .zero ... .seconds(3_600),
            "The pause between two key ranges of the scrub; 0s: no scrub."),
        .count(
            "replication.scrubKeys", \.replication.scrubKeys, 1 ... 1_048_576,
            "Keys in one range of the scrub."),
        .span(
            "replication.roundInterval", \.replication.roundInterval, .zero ... .seconds(3_600),
            "The shortest time between two rounds of tombstone collection."),
        .count(
            "replication.endingsRemembered", \.replication.endingsRemembered, 1 ... 16_777_216,
            "Keys in the queue of removed sums; a scan finds further ones. A value below the default also limits the expiry queue."
        ),
        .count(
            "replication.markersRemembered", \.replication.markersRemembered, 1 ... 16_777_216,
            "Tombstones queued for collection, about 64 bytes each."),
        .count(
            "replication.mergesRemembered", \.replication.mergesRemembered, 0 ... 1_048_576,
            "Recent merges kept for coterie explain, about 300 bytes each; 0: none."),
        .size(
            "replication.largeObjectBytes", \.replication.largeObjectBytes, 1 ... 1 << 30,
            "Collections of at least this size, at 32 bytes or more per entry, are stored and sent as deltas."
        ),
        .size(
            "replication.knownObjectBytes", \.replication.knownObjectBytes, 0 ... 64 << 30,
            "The cache of large collections that this node owns; an uncached one is written whole."),
        .size(
            "replication.allowanceBytes", \.replication.allowanceBytes, 64 << 10 ... 1 << 30,
            "Bytes that requests share before their sizes are known; a request that needs more than its share waits for room."
        ),
        .size(
            "replication.lastReadBytes", \.replication.lastReadBytes, 0 ... 64 << 30,
            "The cache of large collections read from other nodes; an uncached one is sent whole."),
        .count(
            "replication.foldedEntries", \.replication.foldedEntries, 1 ... 1 << 30,
            "Counters, maps with counters, max, min and hll are compacted at this many live entries."),
        .count(
            "replication.retiredEntries", \.replication.retiredEntries, 0 ... 1 << 30,
            "Entries of earlier starts leave a value's context once it has this many; 0: never."),
        .span(
            "replication.hedgeAfter", \.replication.hedgeAfter, .zero ... .seconds(60),
            "A read asks the remaining owners after this long without a quorum; 0s: it asks all at once."),
        .span(
            "replication.slowRequest", \.replication.slowRequest, .zero ... .seconds(3_600),
            "A request that takes this long enters the slow log of coterie cluster slow."),
        .span(
            "replication.hintAfter", \.replication.hintAfter, .milliseconds(1) ... .seconds(86_400),
            "How long an owner may be silent before a fallback stores a hint and writes are forwarded to other owners."),
        .span(
            "replication.diskStalledAfter", \.replication.diskStalledAfter, .milliseconds(1) ... .seconds(86_400),
            "A disk that completes no read, or no write, for this long counts as stalled."),
        .count(
            "replication.maxDiskBacklogBytes", \.replication.maxDiskBacklogBytes, 1 << 20 ... 1 << 40,
            "Memory for requests that wait for the disk; above it, the other replicas serve alone."),
        .count(
            "replication.maxHints", \.replication.maxHints, 0 ... 1_000_000_000,
            "The most hints that a node stores for unavailable owners."),
        .count(
            "replication.maxHintBytes", \.replication.maxHintBytes, 0 ... 1 << 40,
            "The most bytes of hints that a node stores for unavailable owners."),
        .span(
            "replication.hintInterval", \.replication.hintInterval, .milliseconds(1) ... .seconds(60),
            "How often hints are sent to owners that have returned."),
        .count(
            "replication.hintsAtOnce", \.replication.hintsAtOnce, 1 ... 1_000_000,
            "The most hints in flight to one owner."),
        .span(
            "replication.hintBackoff", \.replication.hintBackoff, .milliseconds(1) ... .seconds(3_600),
            "The first back-off after an owner refuses hints; it doubles with each failure."),
        .span(
            "replication.hintBackoffMost", \.replication.hintBackoffMost, .milliseconds(1) ... .seconds(3_600),
            "The longest back-off after an owner refuses hints."),
        .span(
            "replication.stopTimeout", \.replication.stopTimeout, .zero ... .seconds(3_600),
            "How long a graceful stop waits for requests in flight."),
    ]
}
