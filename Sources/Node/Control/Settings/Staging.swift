// The changes of the members that wait to be planned and committed. Every node shows the same list.

import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire

/// Owns the staged changes.
final class Staging: NodePart {
    let view: ClusterView
    private let log: ControlLog
    private var table = StagingTable()
    /// The store has refused the latest state of the table.
    private var isUnrecorded = false

    init(_ view: ClusterView, _ log: ControlLog) {
        self.view = view
        self.log = log
    }

    /// In order of the nodes' names.
    var changes: [StagedChange] { table.changes }

    var updates: [StagedUpdate] { table.updates }

    func restore() { table = StagingTable(restoring: log.store.metadata(MetadataName.staging)) }

    func tellAll(to member: MemberNumber, _ effects: inout Effects) {
        for update in table.updates { effects.append(.send(.stagedUpdate(update), to: member)) }
    }

    /// Applies an operator's change. False, and nothing has changed, if the store refuses it.
    func stage(_ change: StagingChange, _ now: Now, _ effects: inout Effects) -> Bool {
        let updates =
            switch change {
            case .stage(let change): [update(change, .waiting, now)]
            case .clear(let node): changes.filter { node == nil || $0.node == node }.map { update($0, .withdrawn, now) }
            }
        return updates.isEmpty || publish(updates, &effects)
    }

    /// A process asks to join: that is staged once, and the process is told the layout. The newest request for a name or an address
    /// counts. What operators have staged for the name stays.
    func receive(_ request: JoinRequest, from connection: ConnectionToken, _ now: Now, _ effects: inout Effects) {
        effects.append(.answer(.layoutReply(LayoutReply(layout: layout.encoded())), to: connection))
        let name = request.change.node
        // Without a process it is the announcement of a member that has moved, and that may have left since.
        guard let joining = request.change.joining, joining.process != 0, request.change.objection == nil,
            layout.member(named: name) == nil,
            table.hasRoom(for: name), !table.hasHeard(joining, as: name)
        else { return }
        let outdated = table.changes.filter { $0.node != name && $0.joining?.peer == joining.peer }
        let updates = outdated.map { update($0, .withdrawn, now) } + [update(request.change, .waiting, now)]
        if publish(updates, &effects) { effects.append(.note(.joinOffered(name, joining.peer))) }
    }

    /// Takes a peer's updates, and passes on those that are new. Returns whether the store has all that this node knows.
    @discardableResult
    func learn(_ updates: [StagedUpdate], from member: MemberNumber, _ effects: inout Effects) -> Bool {
        for update in updates where table.take(update) {
            isUnrecorded = true
            view.passOn(.stagedUpdate(update), from: member, &effects)
        }
        if table.end(doneIn: layout) { isUnrecorded = true }
        return !isUnrecorded || record(&effects)
    }

    /// What the new layout has brought about is over.
    func followLayout(_ effects: inout Effects) {
        if table.end(doneIn: layout) { record(&effects) }
    }

    private func update(_ change: StagedChange, _ state: StagedUpdate.State, _ now: Now) -> StagedUpdate {
        let seen = table.latestStamp(of: change.node).map { HybridTime(rawValue: $0.time) }
        let stamp = SettingStamp(time: HybridTime.next(at: now.wall, after: seen).rawValue, author: me)
        return StagedUpdate(change: change, state: state, stamp: stamp)
    }

    /// Takes, records and spreads this node's own updates. False, and nothing has changed, if the store refuses them.
    private func publish(_ updates: [StagedUpdate], _ effects: inout Effects) -> Bool {
        let before = table
        for update in updates { _ = table.take(update) }
        _ = table.end(doneIn: layout)
        guard record(&effects) else {
            table = before
            return false
        }
        for update in updates { view.passOn(.stagedUpdate(update), from: me, &effects) }
        return true
    }

    @discardableResult
    private func record(_ effects: inout Effects) -> Bool {
        isUnrecorded = !log.store.record([MetadataChange(name: MetadataName.staging, value: table.encoded())], &effects)
        return !isUnrecorded
    }
}
