// A fault that waits for a message of the ordering protocol, and whom it then hits.

import CoteriePrimitives
import CoterieRing
import CoterieWire

/// A fault that is drawn and has not happened yet.
struct Ambush {
    let fault: Fault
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
