// The replica's answers to stores. All that one barrier has made safe goes to each coordinator in one message.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire

/// An acknowledgement that waits for its barrier.
struct Acknowledgement {
    let exchange: UInt64
    let coordinator: MemberNumber
    /// The write does not count on this node, so the answer may leave with the next message.
    let isPatient: Bool
}

/// Acknowledges and refuses stores.
final class Acknowledger: NodePart {
    /// Stores that get the same answer.
    private struct Safe {
        let coordinator: MemberNumber
        let isPatient: Bool
        let strength: BarrierStrength
        var exchanges: Exchanges
    }

    let view: ClusterView
    private let events: EventQueue<ReplicaEvent>
    private let store: LocalStore
    private let barriers: Barriers
    private let state: ServiceState
    private let disk: DiskHealth
    /// What has become safe in this tick.
    private var safe: [Safe] = []

    init(
        _ view: ClusterView, _ events: EventQueue<ReplicaEvent>, _ store: LocalStore, _ barriers: Barriers,
        _ state: ServiceState, _ disk: DiskHealth
    ) {
        self.view = view
        self.events = events
        self.store = store
        self.barriers = barriers
        self.state = state
        self.disk = disk
    }

    /// Acknowledges what was applied, behind the next barrier. A replica that does not serve keeps the write, and counts in no quorum.
    func acknowledge(_ incoming: Store, to member: MemberNumber, _ effects: inout Effects) {
        guard incoming.exchange != 0 else { return }
        guard state.service == .serving else { return refuse(incoming, .notInSync, member, &effects) }
        barriers.acknowledge(
            .store(Acknowledgement(exchange: incoming.exchange, coordinator: member, isPatient: incoming.isPatient)),
            of: incoming.group, isDurable: incoming.durable, mayLinger: incoming.mayPutOffFsync)
    }

    /// The barrier of an acknowledgement has completed or failed.
    func passed(
        _ ack: Acknowledgement, _ strength: BarrierStrength, _ failure: StorageFailure?, _ effects: inout Effects
    ) {
        if let failure { return answer(ack.exchange, .refused(failure.code), to: ack.coordinator, &effects) }
        let same = safe.lastIndex {
            $0.coordinator == ack.coordinator && $0.isPatient == ack.isPatient && $0.strength == strength
        }
        if let same {
            safe[same].exchanges.append(ack.exchange)
        } else {
            safe.append(
                Safe(
                    coordinator: ack.coordinator, isPatient: ack.isPatient, strength: strength,
                    exchanges: Exchanges(ack.exchange)))
        }
    }

    func sendAcknowledgements(_ effects: inout Effects) {
        guard !safe.isEmpty else { return }
        for safe in safe {
            var reply = StoreReply(
                exchange: safe.exchanges.first, epoch: layout.epoch, status: .stored(durable: safe.strength == .durable)
            )
            reply.others = safe.exchanges.others
            send(reply, to: safe.coordinator, patiently: safe.isPatient, &effects)
        }
        safe.removeAll(keepingCapacity: true)
    }

    // MARK: Refusals

    /// Other owners may make the write's quorum, so this replica may lag from now on.
    func refuse(_ incoming: Store, _ code: ErrorCode, _ member: MemberNumber, _ effects: inout Effects) {
        state.lag.miss(incoming)
        answer(incoming.exchange, .refused(code), to: member, &effects)
    }

    /// All owners may have overwritten and forgotten what left a store so long ago.
    func refuseOld(_ incoming: Store, _ member: MemberNumber, _ effects: inout Effects) {
        counters.tooOld += 1
        refuse(incoming, .notInSync, member, &effects)
    }

    /// The sender and this node disagree on what must be a fact.
    func refuseFaulty(_ incoming: Store, _ member: MemberNumber, _ text: String, _ effects: inout Effects) {
        counters.causalityFaults += 1
        effects.append(.note(.causalityFault(incoming.key, peer: member, text: text)))
        refuse(incoming, .causalityFault, member, &effects)
    }

    /// Whether the object fits on the disk now. Otherwise its store waits for room, or is refused.
    func hasRoom(
        for object: CausalObject, over own: CausalObject, _ incoming: Store, _ member: MemberNumber,
        _ effects: inout Effects
    ) -> Bool {
        switch disk.admit(object, over: own, incoming, from: member) {
        case .fits: return true
        case .waits: return false
        case .refused(let code):
            refuse(incoming, code, member, &effects)
            return false
        }
    }

    /// Nobody waits for the answer to a repair.
    func answer(_ exchange: UInt64, _ status: StoreReply.Status, to member: MemberNumber, _ effects: inout Effects) {
        if exchange != 0 {
            send(
                StoreReply(exchange: exchange, epoch: layout.epoch, status: status), to: member, patiently: false,
                &effects)
        }
    }

    private func send(_ reply: StoreReply, to member: MemberNumber, patiently: Bool, _ effects: inout Effects) {
        if member == me {
            events.append(.toItself(.storeReply(reply)))
        } else {
            effects.append(
                patiently ? .sendPatiently(.storeReply(reply), to: member) : .send(.storeReply(reply), to: member))
        }
    }
}
