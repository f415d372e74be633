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

    init(_ view: ClusterView, _ log: ControlLog) {
        self.view = view
        self.log = log
    }

    /// In order of the nodes' names.
    var changes: [StagedChange] { table.changes }

    func restore() { table = StagingTable(restoring: log.store.metadata(MetadataName.staging)) }

    func tellAll(to member: MemberNumber, _ effects: inout Effects) {
        for update in table.updates { effects.append(.send(.stagedUpdate(update), to: member)) }
    }

    /// An operator's change is durable here, and on its way to all peers, before it is acknowledged.
    func stage(_ change: StagingChange, for token: ReplyToken, _ now: Now, _ effects: inout Effects) {
        let updates =
            switch change {
            case .stage(let change): [update(table.merged(with: change), isOver: false, now)]
            case .clear(let node):
                table.updates.filter { !$0.isOver && (node == nil || $0.change.node == node) }.map {
                    update($0.change, isOver: true, now)
                }
            }
        guard updates.isEmpty || publish(updates, &effects) else {
            return refuse(token, Failure(.readOnly, "the change could not be stored"), &effects)
        }
        log.whenDurable(.change(token))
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
        let updates =
            outdated.map { update($0, isOver: true, now) } + [
                update(table.merged(with: request.change), isOver: false, now)
            ]
        if publish(updates, &effects) { effects.append(.note(.joinOffered(name, joining.peer))) }
    }

    func receive(_ update: StagedUpdate, _ effects: inout Effects) {
        guard table.take(update) else { return }
        _ = table.end(doneIn: layout)
        record(&effects)
    }

    /// What the new layout has brought about is over.
    func followLayout(_ effects: inout Effects) {
        if table.end(doneIn: layout) { record(&effects) }
    }

    private func update(_ change: StagedChange, isOver: Bool, _ now: Now) -> StagedUpdate {
        let seen = table[change.node].map { HybridTime(rawValue: $0.time) }
        return StagedUpdate(
            change: change, isOver: isOver, time: HybridTime.next(at: now.wall, after: seen).rawValue, author: me)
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
        for member in view.otherMembers where view.isConnected(member) {
            for update in updates { effects.append(.send(.stagedUpdate(update), to: member)) }
        }
        return true
    }

    @discardableResult
    private func record(_ effects: inout Effects) -> Bool {
        log.store.record([MetadataChange(name: MetadataName.staging, value: table.encoded())], &effects)
    }
}
