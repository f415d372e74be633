// The staged changes of members. Of each field the latest update wins, so concurrent changes of one node's weight and zone both
// stand. An update that was carried out or withdrawn is remembered, so that no older one brings the change back.

import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore

/// The updates of each node that still decide something.
struct StagingTable {
    /// Oldest first.
    private var byNode: [String: [StagedUpdate]] = [:]
    /// For each node, the latest processes whose join request was replaced by a newer one. Such a process may still run and keep asking.
    private var replaced: [String: [UInt64]] = [:]

    private static let mostReplaced = 8
    private static let mostNodes = LayoutLimits.members.upperBound

    init() {}

    /// Restores the metadata record. Unreadable entries are skipped, and the peers send them again.
    init(restoring record: ByteBuffer?) {
        for case .stagedUpdate(let update) in Message.readable(in: record) { _ = take(update) }
    }

    /// The metadata record: one frame for each update.
    func encoded() -> ByteBuffer {
        var out = ByteBuffer()
        for update in updates { Message.stagedUpdate(update).encode(into: &out) }
        return out
    }

    /// In order of the nodes' names.
    var updates: [StagedUpdate] { byNode.sorted { $0.key < $1.key }.flatMap(\.value) }

    /// The changes that wait, in order of the nodes' names.
    var changes: [StagedChange] { byNode.keys.sorted().compactMap(change(of:)) }

    func latestStamp(of node: String) -> SettingStamp? { byNode[node]?.last?.stamp }

    /// Anybody who reaches a node may ask to join, so at most as many names may wait as a layout can have members.
    func hasRoom(for node: String) -> Bool {
        change(of: node) != nil || byNode.values.count(where: Self.waits) < Self.mostNodes
    }

    /// Whether this process is staged, was refused, or was replaced by a newer one that still waits.
    func hasHeard(_ joining: StagedChange.Joining, as node: String) -> Bool {
        latestJoining(of: node)?.process == joining.process
            || change(of: node) != nil && replaced[node]?.contains(joining.process) == true
    }

    /// Takes an update, and returns whether it was news.
    mutating func take(_ update: StagedUpdate) -> Bool {
        let node = update.change.node
        let (known, joining) = (byNode[node] ?? [], latestJoining(of: node))
        guard !known.contains(where: { $0.stamp == update.stamp && ($0.state != .waiting || update.state == .waiting) })
        else { return false }
        let all = (known.filter { $0.stamp != update.stamp } + [update]).sorted { $0.stamp < $1.stamp }
        byNode[node] = Self.deciding(among: all)
        guard byNode[node] != known else { return false }
        if let joining, joining != latestJoining(of: node) {
            replaced[node] = Array((replaced[node, default: []] + [joining.process]).suffix(Self.mostReplaced))
        }
        if byNode.count > Self.mostNodes { forgetOldest() }
        return true
    }

    /// Marks the changes that the layout has carried out; every member does the same for that layout. Returns whether there were any.
    mutating func end(doneIn layout: Layout) -> Bool {
        let done = changes.filter(layout.hasDone)
        for change in done {
            byNode[change.node] = byNode[change.node]?.map {
                StagedUpdate(change: $0.change, state: $0.state == .waiting ? .done : $0.state, stamp: $0.stamp)
            }
        }
        return !done.isEmpty
    }

    /// What waits for the node: the fields whose latest update does.
    private func change(of node: String) -> StagedChange? {
        guard let updates = byNode[node], Self.waits(updates) else { return nil }
        return updates.reduce(StagedChange(node: node)) {
            $1.state == .waiting ? $0.merging($1.change) : $0.without(fieldsOf: $1.change)
        }
    }

    private func latestJoining(of node: String) -> StagedChange.Joining? {
        byNode[node]?.last { $0.change.joining != nil }?.change.joining
    }

    private static func waits(_ updates: [StagedUpdate]) -> Bool { updates.contains { $0.state == .waiting } }

    /// Leaves out the updates before a withdrawal, and those whose fields have all been set again.
    private static func deciding(among updates: [StagedUpdate]) -> [StagedUpdate] {
        var kept: [StagedUpdate] = []
        for update in updates.reversed() {
            let rest = kept.reduce(update.change) { $0.without(fieldsOf: $1.change) }
            if kept.isEmpty || update.state == .withdrawn || rest != StagedChange(node: rest.node) {
                kept.append(update)
            }
            if update.state == .withdrawn { break }
        }
        return kept.reversed()
    }

    /// Makes room by dropping the oldest node for which nothing waits.
    private mutating func forgetOldest() {
        let over = byNode.values.filter { !Self.waits($0) }.compactMap(\.last)
        guard let node = over.min(by: { ($0.stamp, $0.change.node) < ($1.stamp, $1.change.node) })?.change.node else {
            return
        }
        byNode[node] = nil
        replaced[node] = nil
    }
}

extension StagedChange {
    fileprivate func without(fieldsOf other: StagedChange) -> StagedChange {
        StagedChange(
            node: node, joining: other.joining == nil ? joining : nil, standing: other.standing == nil ? standing : nil,
            weight: other.weight == nil ? weight : nil, zone: other.zone == nil ? zone : nil,
            replaces: other.replaces == nil ? replaces : nil)
    }
}
