// Staged changes of the members: every node shows the same list. The latest word on a node wins, by hybrid time; what has come
// about, or was taken back, is remembered as over, so that no older word brings it back.

import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore

/// What an operator does to the list.
public enum StagingChange: Hashable, Sendable {
    /// Adds to what is staged for that node.
    case stage(StagedChange)
    /// Takes back what is staged for one node; nil: for all.
    case clear(String?)
}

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

extension NodeMachine {
    /// What waits to be planned and committed, in order of the nodes' names.
    public var stagedChanges: [StagedChange] { staging.changes }

    /// An operator's change of the list: durable here and on its way to all peers before it is acknowledged.
    func stage(_ change: StagingChange, for token: ReplyToken, _ now: Now, _ effects: inout Effects) {
        var updates: [StagedUpdate] = []
        switch change {
        case .stage(let change): updates = [update(staging.merged(with: change), isOver: false, now)]
        case .clear(let node):
            updates = staging.updates.filter { !$0.isOver && (node == nil || $0.change.node == node) }
                .map { update($0.change, isOver: true, now) }
        }
        let before = staging
        for update in updates { _ = staging.take(update) }
        // What has come about is over at once, as it is at all others.
        _ = staging.end(doneIn: layout)
        guard updates.isEmpty || recordStaging(&effects) else {
            staging = before
            refuse(.door(token), Failure(.readOnly, "the change could not be stored"), now, &effects)
            return
        }
        barriers.await(.change(token), .durable)
        spread(updates, &effects)
    }

    /// A process that is no member asks to be taken in: that is staged, once, and it is told the layout. The newest request for a
    /// name or an address counts; what operators have staged for the name stays.
    func receive(
        _ request: JoinRequest, from connection: ConnectionToken, _ now: Now, _ effects: inout Effects
    ) {
        effects.append(.answer(.layoutReply(LayoutReply(layout: layout.encoded())), to: connection))
        guard let joining = request.change.joining, request.change.objection == nil,
            layout.member(named: request.change.node) == nil, staging.hasRoom(for: request.change.node),
            !staging.hasHeard(joining, as: request.change.node)
        else { return }
        let outdated = staging.changes.filter { $0.node != request.change.node && $0.joining?.peer == joining.peer }
        let updates =
            outdated.map { update($0, isOver: true, now) }
            + [update(staging.merged(with: request.change), isOver: false, now)]
        let before = staging
        for update in updates { _ = staging.take(update) }
        guard recordStaging(&effects) else {
            staging = before  // It asks again.
            return
        }
        effects.append(.note(.joinOffered(request.change.node, joining.peer)))
        spread(updates, &effects)
    }

    func receive(_ update: StagedUpdate, _ effects: inout Effects) {
        guard staging.take(update) else { return }
        _ = staging.end(doneIn: layout)
        _ = recordStaging(&effects)
    }

    /// A layout was learnt: what it brought about is over.
    func endStaged(_ effects: inout Effects) {
        if staging.end(doneIn: layout) { _ = recordStaging(&effects) }
    }

    private func update(_ change: StagedChange, isOver: Bool, _ now: Now) -> StagedUpdate {
        let seen = staging[change.node].map { HybridTime(rawValue: $0.time) }
        return StagedUpdate(
            change: change, isOver: isOver, time: HybridTime.next(at: now.wall, after: seen).rawValue, author: me)
    }

    private func spread(_ updates: [StagedUpdate], _ effects: inout Effects) {
        for member in peers.keys where isConnected(member) {
            for update in updates { effects.append(.send(.stagedUpdate(update), to: member)) }
        }
    }

    private func recordStaging(_ effects: inout Effects) -> Bool {
        do throws(StorageFailure) {
            try engine.apply(Batch(metadata: [MetadataChange(name: MetadataName.staging, value: staging.encoded())]))
            return true
        } catch {
            effects.append(.note(.writesRefused(error)))
            return false
        }
    }
}
