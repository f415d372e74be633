// An ordered command's way to the owner that orders it, and its answer (Rules, section 10, rules 1 and 3).
//
// Every node sends a group's commands to the first responsive owner of the preference list, and that owner takes the group over if it
// does not hold it. Nodes that see the same owners thus agree on the holder without a message. Two holders are safe, and only slow.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieWire

/// Hands commands to the ordering machine, and answers them.
final class OrderedRequests: NodePart {
    let view: ClusterView
    private let replica: Replica
    private let events: EventQueue<CoordinatorEvent>
    private let requests: RequestTable

    init(_ view: ClusterView, _ replica: Replica, _ events: EventQueue<CoordinatorEvent>, _ requests: RequestTable) {
        self.view = view
        self.replica = replica
        self.events = events
        self.requests = requests
    }

    /// Whether this node can order the command.
    func canHold(_ coordination: Coordination) -> Bool {
        replica.service == .serving && coordination.plan.ownPlace != nil && !layout.isLost(me)
            && !replica.acceptors.isLost(coordination.plan.group) && !replica.disk.isBacklogged
    }

    /// The owners that may be asked, the best first. The owner of a moving slot comes last: it would not learn the outcome of the
    /// commands that it had proposed when the slot left it.
    func holders(for coordination: Coordination) -> [MemberNumber] {
        var owners = coordination.plan.owners
        if let place = coordination.plan.underWay?.place { owners.append(owners.remove(at: place)) }
        if !replica.disk.takesMore || replica.disk.readsAreStalled, let place = owners.firstIndex(of: me) {
            owners.append(owners.remove(at: place))
        }
        owners.removeAll { $0 == me ? !canHold(coordination) : !view.isReachable($0) }
        return owners
    }

    /// The ordering machine keeps the deadline from here on.
    func submit(_ coordination: Coordination) {
        coordination.phase = .ordered
        events.append(
            .order(
                OrderedCommand(
                    id: coordination.id, group: coordination.plan.group, request: coordination.request,
                    rule: coordination.rule, deadline: coordination.deadline)))
    }

    /// - Parameter acceptors: empty if this node has only heard that a majority accepted.
    func answer(
        _ coordination: Coordination, _ reply: ClientReply, showing object: CausalObject, acceptors: [MemberNumber],
        _ now: Now, _ effects: inout Effects
    ) {
        let asked = coordination.plan.options.asked
        let met = max(acceptors.count, asked.quorum)
        var receipt = requests.receipt(
            of: coordination, asked, met: met, metPrimary: met, metDurable: coordination.isWrite ? met : 0,
            responders: SmallList(
                acceptors.lazy.map { [isWrite = coordination.isWrite] in
                    Responder(member: $0, role: .primary, answer: isWrite ? .durable : .value)
                }),
            written: reply.receipt.written, now)
        (receipt.epoch, receipt.position) = (layout.epoch, reply.receipt.position)
        receipt.expires = coordination.rule.deadline(of: object, at: now.wall)
        let result: ClientResult =
            switch reply.result {
            case .stored where coordination.plan.options.returnBody:
                requests.stored(showing: object, to: coordination, now)
            case .object(let found): .object(shown(found, to: coordination))
            case .stored, .failed: reply.result
            }
        coordination.answer = reply.answer
        requests.answer(coordination, result, receipt, &effects)
        requests.end(coordination)
    }

    private func shown(_ object: CausalObject, to coordination: Coordination) -> CausalObject {
        let projection = coordination.request.options.projection
        if let part = replica.store.project(object, of: coordination.key, projection) { return part }
        var shown = object
        coordination.omitUnwantedValues(of: &shown)
        return shown
    }
}
