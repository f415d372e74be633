// What is wrong with a change of the layout, in words.

import CoteriePrimitives

extension LayoutError {
    var transitionDescription: String {
        switch self {
        case .tooFewStay(let staying, let replicas):
            "\(replicas) replicas need at least \(replicas) members that stay, because a partition's slots are on distinct "
                + "members; \(staying) would stay"
        case .memberNumberOutOfRange(let number):
            "the member number \(number.rawValue) is not allowed: at most \(LayoutLimits.memberNumber)"
        case .noSuchSlot(let partition, let slot):
            "the layout speaks of slot \(slot) of partition \(partition.rawValue), which does not exist"
        case .slotMovedTwice(let partition, let slot):
            "slot \(slot) of partition \(partition.rawValue) is to be handed over to two members; a slot has one successor"
        case .badSuccessor(let move, let reason):
            "slot \(move.slot) of partition \(move.partition.rawValue) is to be handed over to \(move.to), which "
                + (reason == .notStaying
                    ? "is no member that stays"
                    : "has or gets another slot of it; a partition's slots are on distinct members")
        case .badDroppedSlot(let dropped):
            "slot \(dropped.slot) of partition \(dropped.partition.rawValue) is said to be taken from \(dropped.member); "
                + "it can be one member that has no slot of the partition now, nor gets one"
        case .badPartitionsAtOnce(let count, let moving):
            "\(count) partitions are to hand slots over at a time, of \(moving); it is at least 1, and said only where it is fewer "
                + "than all"
        case .nextMemberTooLow(let next, let greatest):
            "the next member would be number \(next.rawValue), and there is a member \(greatest.rawValue); "
                + "numbers rise and are never given again"
        case .transitionUnderWay(let epoch, let moves):
            "a transition is under way: layout \(epoch.rawValue) has \(moves) slots to hand over; "
                + "the next begins when it has ended or is aborted"
        case .memberNumberUsed(let number, let name, let next):
            "the new member \(name) has number \(number.rawValue), which may have been another's; "
                + "the next free one is \(next.rawValue)"
        case .memberMissing(let name):
            "member \(name) is left out; a member leaves by handing its slots over"
        default: ""
        }
    }
}
