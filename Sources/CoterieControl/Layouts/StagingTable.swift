// The latest word on a node wins, by hybrid time. A change that has come about, or was taken back, is remembered as over, so that
// no older word brings it back.

import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore

/// All that was staged and is remembered, by node.
struct StagingTable {
    private var byNode: [String: StagedUpdate] = [:]
    /// By node, the latest processes whose request to join a newer one has replaced. One that still runs goes on asking.
    private var replaced: [String: [UInt64]] = [:]

    private static let mostReplaced = 8
    private static let mostNodes = LayoutLimits.members.upperBound

    init() {}

    /// From the metadata record; what cannot be read is left out, and comes again from the peers.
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

    /// The metadata record's form: one frame a node.
    func encoded() -> ByteBuffer {
        var out = ByteBuffer()
        for update in updates { Message.stagedUpdate(update).encode(into: &out) }
        return out
    }

    /// In order of the nodes' names.
    var updates: [StagedUpdate] { byNode.values.sorted { $0.change.node < $1.change.node } }

    /// What is not over.
    var changes: [StagedChange] { updates.filter { !$0.isOver }.map(\.change) }

    subscript(node: String) -> StagedUpdate? { byNode[node] }

    /// Whoever reaches a node may ask to join: as many names may wait as a layout can have.
    func hasRoom(for node: String) -> Bool {
        byNode[node]?.isOver == false || byNode.values.count { !$0.isOver } < Self.mostNodes
    }

    /// Whether this very process is staged, was refused, or has made way for a newer one that still waits.
    func hasHeard(_ joining: StagedChange.Joining, as node: String) -> Bool {
        guard let known = byNode[node] else { return false }
        return known.change.joining?.process == joining.process
            || !known.isOver && replaced[node]?.contains(joining.process) == true
    }

    /// What is staged for the node, with `change` over it.
    func merged(with change: StagedChange) -> StagedChange {
        byNode[change.node].flatMap { $0.isOver ? nil : $0.change.merging(change) } ?? change
    }

    /// Takes an update that is newer than what is known. True where it was.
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

    /// Makes room at the expense of what has been over for the longest time.
    private mutating func forgetOldest() {
        let oldest = byNode.values.filter(\.isOver).min { ($0.time, $0.change.node) < ($1.time, $1.change.node) }
        guard let node = oldest?.change.node else { return }
        byNode[node] = nil
        replaced[node] = nil
    }

    /// Marks what has come about as over: whoever acts on the same layout does the same. True where there was any.
    mutating func end(doneIn layout: Layout) -> Bool {
        let done = updates.filter { !$0.isOver && layout.hasDone($0.change) }
        for update in done { byNode[update.change.node]?.isOver = true }
        return !done.isEmpty
    }
}
