// The one table that drives flags, environment, YAML, `--help-settings` and their errors. To add a setting, add a row.

import CoteriePrimitives
import CoterieReplication
import CoterieRing
import CoterieTransport
import CoterieWire
import Logging

/// All settings of a node.
public enum SettingsTable {
    /// Every row, in the order in which they are shown.
    public static let all: [Setting] =
        node + limits + replication + background + membership + storage + transport + http + riak + resp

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

    /// The keys that may stand where `name` stands: of the same section, or of the file.
    static func knownKeys(beside name: String) -> [String] {
        let section = name.split(separator: ".").dropLast().joined(separator: ".")
        if section.isEmpty {
            return all.map(\.name).filter { !$0.contains(".") } + sections + ["cluster", "joined", "left"]
        }
        return all.map(\.name).filter { $0.hasPrefix(section + ".") }
    }

    private static let byName = Dictionary(uniqueKeysWithValues: all.map { ($0.name, $0) })

    private static let node: [Setting] = [
        .text("node", \.node, "a member's name", "Which member of the cluster this node is."),
        .text(
            "data", \.dataDirectory, "a directory", "Where this node keeps its data; created where it does not exist."),
        .choice("engine", \.engine, "The store: log keeps objects on disk, memory loses them when the node stops."),
        .durability("durability", \.replication.durability, "When a write is acknowledged: fsynced, or before."),
        .span(
            "commitDelay", \.commitDelay, .zero ... .milliseconds(5),
            "While a node is asked little but many writes, they wait up to so long to share an fsync; 0s: never."),
        .count(
            "eventLoops", \.eventLoops, 1 ... 64,
            "Threads that serve: one decides, further ones take over the connections of Redis' and Riak's clients."),
        .optionalText(
            "listenHost", \.listenHost, "a host or address",
            "The address to listen on, where it is not the one in the cluster's definition (0.0.0.0 for all)."),
        .flag(
            "allowFaults", \.transport.allowsFaults,
            "Whether this node's links can be cut and slowed on purpose, through /admin/faults. For tests only."),
        .logLevel("logLevel", \.logLevel, "Log lines below this level are not written."),
        .choice("logFormat", \.logFormat, "How log lines are written; auto is text on a terminal, else logfmt."),
    ]

    private static let limits: [Setting] = [
        .size("limits.maxTypeBytes", \.limits.maxTypeBytes, 1 ... 1 << 10, "Bytes of a bucket type's name."),
        .size("limits.maxBucketBytes", \.limits.maxBucketBytes, 1 ... 8 << 10, "Bytes of a bucket's name."),
        .size("limits.maxKeyBytes", \.limits.maxKeyBytes, 1 ... 12 << 10, "Bytes of a key."),
        .size(
            "limits.maxValueBytes", \.limits.maxValueBytes, 1 ... 256 << 20, "Bytes of one value with its metadata."),
        .count(
            "limits.warnSiblings", \.limits.warnSiblings, 1 ... 1_000_000,
            "Siblings beyond which a write is logged and counted."),
        .count(
            "limits.maxSiblings", \.limits.maxSiblings, 1 ... 1_000_000,
            "Siblings beyond which a write that would add another is refused."),
        .size(
            "limits.maxObjectBytes", \.limits.maxObjectBytes, 1 << 16 ... 480 << 20,
            "Bytes of one key's object with all its siblings, beyond which a write that adds to it is refused."),
        .count(
            "limits.maxUpdateEntries", \.limits.maxUpdateEntries, 1 ... Limits.maxRunDots,
            "Entries that one update may write: elements of a set, fields of a map."),
        .count(
            "limits.maxContextEntries", \.limits.maxContextEntries, 1 ... 10_000_000, "Entries of a causal context."),
        .size(
            "limits.maxFrameBytes", \.limits.maxFrameBytes, 1 << 16 ... 512 << 20,
            "Bytes of one frame between nodes: an object with all its siblings must fit."),
        .span(
            "limits.defaultTimeout", \.limits.defaultTimeout, .milliseconds(1) ... .seconds(86_400),
            "How long a request may take if it does not say."),
        .span(
            "limits.maxTimeout", \.limits.maxTimeout, .milliseconds(1) ... .seconds(86_400),
            "The longest that a request may ask for."),
        .count(
            "limits.maxRequestsInFlight", \.limits.maxRequestsInFlight, 1 ... 16_777_216,
            "Requests that the node carries at once; more are answered with overloaded."),
        .size(
            "limits.maxPeerBacklogBytes", \.limits.maxPeerBacklogBytes, 1 << 16 ... 16 << 30,
            "Bytes that may wait for one peer; beyond, it counts as unreachable."),
        .size(
            "limits.maxHeldBytes", \.limits.maxHeldBytes, 1 << 20 ... 1 << 40,
            "Bytes that all clients of one door may make the node hold: requests in part, answers not taken."),
        .span(
            "limits.answerTimeout", \.limits.answerTimeout, .milliseconds(100) ... .seconds(86_400),
            "A client that takes nothing of its answers for so long is disconnected."),
        .span(
            "limits.keepAlive", \.limits.keepAlive, .seconds(1) ... .seconds(32_767),
            "A client that was silent for so long is asked by the operating system whether it is still there."),
    ]

    private static let replication: [Setting] = [
        .span(
            "replication.retryInterval", \.replication.retryInterval, .milliseconds(10) ... .seconds(60),
            "How often introductions, refills and a full disk are tried again."),
        .span(
            "replication.repairTimeout", \.replication.repairTimeout, .milliseconds(1) ... .seconds(3_600),
            "How long a read that only repairs waits for silent replicas."),
        .span(
            "replication.proposalTimeout", \.replication.proposalTimeout, .milliseconds(100) ... .seconds(600),
            "How long an operator waits for the decision on a changed layout, before it is withdrawn where that can be."
        ),
        .span(
            "replication.reconnectGrace", \.replication.reconnectGrace, .zero ... .seconds(600),
            "How long an owner that had a write may be away before the write's outcome is unknown."),
        .span(
            "replication.maxClockSkew", \.replication.maxClockSkew, .milliseconds(1) ... .seconds(86_400 * 365),
            "How far this node follows its clock away from those of most others."),
        .count(
            "replication.maxLingeringReads", \.replication.maxLingeringReads, 0 ... 16_777_216,
            "Reads that are answered and still wait for late answers, to repair stale replicas."),
        .count(
            "replication.maxLingeringBytes", \.replication.maxLingeringBytes, 0 ... 1 << 40,
            "Memory for the objects of reads that are answered and still wait."),
        .count(
            "replication.rememberedRequests", \.replication.rememberedRequests, 1 ... 16_777_216,
            "Answers to forwarded requests that an owner remembers, so that a retry counts once."),
        .count(
            "replication.rememberedBytes", \.replication.rememberedBytes, 0 ... 1 << 40,
            "Memory for the objects in remembered answers; beyond, a retry of the oldest has an unknown outcome."),
        .span(
            "replication.exchangeInterval", \.replication.exchangeInterval, .milliseconds(10) ... .seconds(3_600),
            "How often owners tell each other what they have handled, and look for what they lack."),
        .count(
            "replication.exchangeEvents", \.replication.exchangeEvents, 1 ... 1 << 30,
            "Once in so many writes an owner tells all that it has handled, without waiting for exchangeInterval."),
        .count(
            "replication.pullsAtOnce", \.replication.pullsAtOnce, 1 ... 1_024,
            "How many groups ask for what they lack at once."),
        .size(
            "replication.maxIndexBytes", \.replication.maxIndexBytes, 0 ... 64 << 30,
            "Memory for noting what other owners lack. Whoever lacks more takes whole partitions when it is back."),
        .count(
            "replication.offerInlineBytes", \.replication.offerInlineBytes, 0 ... 64 << 20,
            "Objects above so many bytes are first offered by their digest alone."),
        .size(
            "replication.scanBatchBytes", \.replication.scanBatchBytes, 1 << 10 ... 64 << 20,
            "About how many bytes of objects a batch carries that refills a replica."),
        .count(
            "replication.scansAtOnce", \.replication.scansAtOnce, 1 ... 1_024,
            "How many batches a replica that is refilled asks for at once."),
        .span(
            "replication.scrubInterval", \.replication.scrubInterval, .zero ... .seconds(3_600),
            "The scrub's pause between two ranges of keys that it reads and compares; 0: no scrub."),
        .count(
            "replication.scrubKeys", \.replication.scrubKeys, 1 ... 1_048_576,
            "How many keys the scrub reads and compares at once."),
        .span(
            "replication.roundInterval", \.replication.roundInterval, .zero ... .seconds(3_600),
            "The least time between two rounds, while deletes are reclaimed. For economy: nothing rests on it."),
        .count(
            "replication.endingsRemembered", \.replication.endingsRemembered, 1 ... 16_777_216,
            "Keys of which it is remembered when they expire, and as many with notes of removed sums; more are found by a walk over the store."
        ),
        .count(
            "replication.markersRemembered", \.replication.markersRemembered, 1 ... 16_777_216,
            "How many markers of deletes are remembered that wait to be reclaimed, about 64 bytes each."),
        .count(
            "replication.mergesRemembered", \.replication.mergesRemembered, 0 ... 1_048_576,
            "How many merges `coterie explain` can tell of, about 300 bytes each; 0: none."),
        .size(
            "replication.largeObjectBytes", \.replication.largeObjectBytes, 1 ... 1 << 30,
            "Objects of several values from this size on, counting 32 bytes or more for each, are stored and sent by what changes in them."
        ),
        .size(
            "replication.knownObjectBytes", \.replication.knownObjectBytes, 0 ... 64 << 30,
            "About how many bytes of such objects are kept in memory; one that is not there is written whole."),
        .size(
            "replication.lastReadBytes", \.replication.lastReadBytes, 0 ... 64 << 30,
            "The same of those that a node has read and does not own; one that is not there is sent to it whole."),
        .count(
            "replication.foldedEntries", \.replication.foldedEntries, 1 ... 1 << 30,
            "Counters, and maps with counters, are made smaller once they have so many live entries."),
        .span(
            "replication.hedgeAfter", \.replication.hedgeAfter, .zero ... .seconds(60),
            "A read asks the owners it has left out when others are silent for so long; 0: it asks all at once."),
        .span(
            "replication.hintAfter", \.replication.hintAfter, .milliseconds(1) ... .seconds(86_400),
            "After so long a fallback keeps a write for an owner that is silent, and writes are passed to others."),
        .span(
            "replication.diskStalledAfter", \.replication.diskStalledAfter, .milliseconds(1) ... .seconds(86_400),
            "A disk that finishes no read, or no write, for so long is stalled."),
        .count(
            "replication.maxDiskBacklogBytes", \.replication.maxDiskBacklogBytes, 1 << 20 ... 1 << 40,
            "Memory that may wait for reads of the disk and for stalled writes; beyond, other replicas serve alone."),
        .count(
            "replication.maxHints", \.replication.maxHints, 0 ... 1_000_000_000,
            "Hints that a node keeps for absent owners; beyond, it takes no new ones."),
        .count(
            "replication.maxHintBytes", \.replication.maxHintBytes, 0 ... 1 << 40,
            "Bytes of hints that a node keeps for absent owners; beyond, it takes no new ones."),
        .span(
            "replication.hintInterval", \.replication.hintInterval, .milliseconds(1) ... .seconds(60),
            "How often hints are sent to owners that are there again."),
        .count(
            "replication.hintsAtOnce", \.replication.hintsAtOnce, 1 ... 1_000_000,
            "Hints that are on their way to one owner at once."),
        .span(
            "replication.hintBackoff", \.replication.hintBackoff, .milliseconds(1) ... .seconds(3_600),
            "How long an owner that takes no hints is left alone, at first; doubled with each failure."),
        .span(
            "replication.hintBackoffMost", \.replication.hintBackoffMost, .milliseconds(1) ... .seconds(3_600),
            "How long an owner that takes no hints is left alone, at most."),
        .span(
            "replication.stopTimeout", \.replication.stopTimeout, .zero ... .seconds(3_600),
            "How long a graceful stop waits for the requests under way."),
    ]
}
