// The staged changes of members. The latest update of a node wins, by hybrid time. A change that was carried out or withdrawn is remembered
// as over, so that no older update brings it back.

import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore

/// The latest staged update of each node.
struct StagingTable {
    private var byNode: [String: StagedUpdate] = [:]
    /// For each node, the latest processes whose join request was replaced by a newer one. Such a process may still run and keep asking.
    private var replaced: [String: [UInt64]] = [:]

    private static let mostReplaced = 8
    private static let mostNodes = LayoutLimits.members.upperBound

    init() {}

    /// Restores the metadata record. Unreadable entries are skipped, and the peers send them again.
    init(restoring record: ByteBuffer?) {
        guard let record else { return }
        var decoder = FrameDecoder(maxFrameBytes: max(record.readableBytes, Frame.headerBytes))
        decoder.append(record)
        while let frame = try? decoder.next() {
            if case .stagedUpdate(let update)? = try? Message.decode(kind: frame.kind, body: frame.body) {
                byNode[update.change.node] = update
            }
        }
    }

    /// The metadata record: one frame for each node.
    func encoded() -> ByteBuffer {
        var out = ByteBuffer()
        for update in updates { Message.stagedUpdate(update).encode(into: &out) }
        return out
    }

    /// In order of the nodes' names.
    var updates: [StagedUpdate] { byNode.values.sorted { $0.change.node < $1.change.node } }

    /// The changes that are not over.
    var changes: [StagedChange] { updates.filter { !$0.isOver }.map(\.change) }

    subscript(node: String) -> StagedUpdate? { byNode[node] }

    /// Anybody who reaches a node may ask to join, so at most as many names may wait as a layout can have members.
    func hasRoom(for node: String) -> Bool {
        byNode[node]?.isOver == false || byNode.values.count { !$0.isOver } < Self.mostNodes
    }

    /// Whether this process is staged, was refused, or was replaced by a newer one that still waits.
    func hasHeard(_ joining: StagedChange.Joining, as node: String) -> Bool {
        guard let known = byNode[node] else { return false }
        return known.change.joining?.process == joining.process
            || !known.isOver && replaced[node]?.contains(joining.process) == true
    }

    /// The node's staged change, merged with `change`.
    func merged(with change: StagedChange) -> StagedChange {
        byNode[change.node].flatMap { $0.isOver ? nil : $0.change.merging(change) } ?? change
    }

    /// Takes an update if it is newer than the known one, and returns whether it was.
    mutating func take(_ update: StagedUpdate) -> Bool {
        if let known = byNode[update.change.node],
            (known.time, known.author.rawValue) >= (update.time, update.author.rawValue)
        {
            return false
        }
        let node = update.change.node
        if let old = byNode.updateValue(update, forKey: node)?.change.joining, old != update.change.joining {
            replaced[node] = Array((replaced[node, default: []] + [old.process]).suffix(Self.mostReplaced))
        }
        if byNode.count > Self.mostNodes { forgetOldest() }
        return true
    }

    /// Makes room by dropping the oldest change that is over.
    private mutating func forgetOldest() {
        let oldest = byNode.values.filter(\.isOver).min { ($0.time, $0.change.node) < ($1.time, $1.change.node) }
        guard let node = oldest?.change.node else { return }
        byNode[node] = nil
        replaced[node] = nil
    }

    /// Marks the changes that the layout has carried out as over; every member does the same for that layout. Returns whether there were
    /// any.
    mutating func end(doneIn layout: Layout) -> Bool {
        let done = updates.filter { !$0.isOver && layout.hasDone($0.change) }
        for update in done { byNode[update.change.node]?.isOver = true }
        return !done.isEmpty
    }
}
