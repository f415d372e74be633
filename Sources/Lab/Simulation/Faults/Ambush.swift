// Faults that wait for a message of the ordering protocol, and then strike its sender. A batch is open for a few hundred microseconds, so
// a fault at a random time seldom falls between its accept and its choice, or between an acceptance and the next fsync.

import CoteriePrimitives
import CoterieRing
import CoterieWire

/// A fault that is drawn and has not happened yet.
struct Ambush {
    var fault: Fault
    /// So many messages still pass.
    var passing: Int
    /// Nanoseconds between the message and the fault. The message may or may not have arrived by then.
    let delay: Int64
}

extension Fault {
    /// The same fault for the sender of a message and its receiver; nil for a kind that cannot be aimed.
    func aimed(at sender: MemberNumber, _ receiver: MemberNumber, among members: [MemberNumber]) -> Fault? {
        let others = members.filter { $0 != sender }.map(ProcessName.member)
        return switch self {
        case .kill(_, let span): .kill(sender, downFor: span)
        case .powerLoss(_, let span): .powerLoss(sender, downFor: span)
        case .wipe(_, let span): .wipe(sender, downFor: span)
        case .pause(_, let span): .pause(sender, during: span)
        case .partition(_, _, let breaks, let span): .partition([.member(sender)], others, breaks: breaks, during: span)
        case .cut(_, _, let breaks, let span):
            .cut(from: [.member(sender)], to: [.member(receiver)], breaks: breaks, during: span)
        case .breakConnection: .breakConnection(.member(sender), .member(receiver))
        default: nil
        }
    }
}

extension World {
    /// A member sends a message of the ordering protocol.
    func springAmbush(from node: SimulatedNode, to peer: Int) {
        guard var ambush = faults.ambush, ambush.passing >= 0 else { return }
        ambush.passing -= 1
        if ambush.passing < 0 {
            let all = members.map(\.member.number)
            ambush.fault =
                ambush.fault.aimed(at: node.member.number, nodes[peer].member.number, among: all) ?? ambush.fault
            queue.push(.ambush, 0, at: now + ambush.delay)
        }
        faults.ambush = ambush
    }

    func strike() {
        guard let fault = faults.ambush.take()?.fault, stage == .safety, isBearable(fault) else { return }
        probes.reach(.ambush)
        perform(fault)
    }
}
