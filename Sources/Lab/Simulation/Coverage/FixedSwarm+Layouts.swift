// The bugs that swarms have found while slots are handed over, and while members come and go.

extension FixedSwarm {
    private static let handover: [Probe] = [.slotTakenOver, .layoutFinalised]

    static let layouts = FixedSwarm(
        seeds: 800, options: { $0.changesLayouts = true },
        regressions: [
            Regression(
                [.gracefulStop, .layoutFinalised],
                "seven voters with slow disks refused each other's ballots for minutes"),
            Regression(handover + [.markerReclaimed], "the tombstone scan stuck in a partition that was being removed"),
            Regression(
                handover + [.orderedCommand, .identityRenewed],
                "a member got a partition back, and went on with its ordered identity"),
            Regression(handover, "a restarted takeover was removed as a leftover of the first attempt"),
            Regression(handover + [.markerReclaimed], "a key's only owner waited for its former owner for ever"),
            Regression([.quarantined, .layoutFinalised], "a regained vote was not made durable"),
            Regression(handover + [.corruptRecord], "a key without any record held up a handover"),
            Regression(handover + [.forwarded, .replayed], "a repeat of an applied write was refused for its layout"),
            Regression(handover, "a member that had been heard once was told nothing more"),
            Regression(handover + [.corruptRecord], "a write to a lost key held up a handover"),
            Regression(handover, "a process ended before its restart of a takeover was durable"),
            Regression(handover + [.forwarded], "a repeated refusal sent one write to two owners"),
            Regression([.quarantined, .layoutFinalised], "voters that lost their disks never voted again"),
            Regression(handover, "a member was not told again what it had ignored under an older layout"),
            Regression([.refilled, .ioError], "a record that a rebuild could not read came back stale"),
            Regression(handover + [.corruptRecord], "a successor kept another slot's mark of a lost record"),
            Regression([.quarantined, .layoutFinalised], "a wiped member learnt the layout from one member only"),
            Regression(handover, "a key's only owner had lost the note of an event"),
            Regression([.ioError, .listed], "a record that was unreadable twice was replaced by a stale copy"),
            Regression([.listed, .unsent], "a listing waited for ever for a page that a slow link had dropped"),
            Regression(handover + [.corruptRecord], "a read was answered below its floor after a loss had moved"),
            Regression(handover + [.updateElsewhere], "a bounded counter's update went to an older layout's owners"),
            Regression(
                [.corruptRecord, .hintDelivered], "a restored replica's clock claimed a write that it had lost"),
            Regression([.corruptRecord], "an owner answered from memory, and never found its record rotten"),
            Regression([.quarantined, .layoutFinalised], "a member that lost its store twice was never counted again"),
            Regression(handover, "a refused write went on with the quorum of the older layout"),
            Regression([.layoutFinalised], "repeated ballots were written faster than a slow disk took them"),
            Regression([.corruptRecord], "a restart forgot a lost record, and a session's read went back"),
        ])

    static let layoutsWithTwoBadDisks = FixedSwarm(
        seeds: 1_000, options: { ($0.changesLayouts, $0.hasTwoBadDisks) = (true, true) },
        regressions: [
            Regression(handover + [.corruptRecord], "a slot waited for a record that two owners had lost"),
            Regression(handover, "a successor emptied a partition that it had reported complete"),
            Regression([.hintKept, .corruptRecord], "a hint that rot had brought back held up the rounds"),
            Regression(handover + [.corruptRecord], "a lost key moved with its slot"),
            Regression(handover + [.writtenOff], "a loss that had come with a slot was not written off"),
            Regression(handover + [.corruptRecord], "what rot brought back of a former slot stayed for ever"),
            Regression([.corruptRecord, .folded], "a fold waited for an event that its object held"),
        ])

    static let members = FixedSwarm(
        seeds: 1_200, options: { ($0.changesLayouts, $0.changesMembers) = (true, true) },
        regressions: [
            Regression([.hintKept, .memberDestroyed], "the last member kept its hints for lost members for ever"),
            Regression(
                [.majorityLost, .diskFull], "a forced layout that a full disk had refused blocked every later recovery"),
            Regression([.majorityLost], "a voter whose clock was set back was never counted"),
            Regression(handover, "a move was finalised although its successor had begun anew"),
            Regression([.majorityLost, .memberJoined], "one survivor did not know the other"),
            Regression([.memberDestroyed, .slotTakenOver], "a former owner died before it learnt of its handover"),
            Regression([.memberLeft], "the simulator's operator did not replace a lost member that came back"),
            Regression(
                [.memberLeft, .peerSuspected], needsInvariants: true, "gossip was repeated after the cluster had shrunk"
            ),
            Regression(
                [.memberLeft, .peerDead], needsInvariants: true, "a member that had left was suspected for ever"),
            Regression([.memberLeft, .quarantined], "a member left before a second one knew that"),
            Regression([.memberLeft, .quarantined], "the only member that knew of a leave lost its disk"),
            Regression([.gracefulStop], "a node answered an operator after it had stopped"),
            Regression([.memberJoined, .majorityLost], "a new member without a vote was waited for"),
            Regression([.diskFull, .majorityLost], "a forced layout undid a newer one"),
            Regression([.refilled, .layoutFinalised], "a rebuild waited for a read that had been dropped"),
            Regression([.majorityLost, .quarantined], "survivors lost their regained votes with a forced layout"),
        ])
}
