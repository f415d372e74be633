// A node that answers its client and reaches no other member.

import CoterieWire
import Testing

@testable import CoterieClientMachine

@Suite struct HealthTests {
    private let owners = Rig.owners("k")
    /// What a check is answered under.
    private let check: UInt64 = 0

    @Test func anOwnerThatFailsItsCheckIsPassedOverUntilOneSucceeds() {
        var rig = Rig.connected()
        _ = rig.put()
        #expect(rig.refuses(owners[0], 1, .timeout, .unknown).contains("check → \(owners[0])"))
        _ = rig.refuses(owners[0], check, .timeout)
        // Also where a check is never answered; but not while nothing is asked.
        for call in 2 ... 4 as ClosedRange<UInt64> {
            #expect(rig.put() == ["put #\(call) → \(owners[1])"])
            _ = rig.stored(owners[1], call)
            #expect(rig.wait(5_000) == ["check → \(owners[0])"])
        }
        _ = rig.found(owners[0], check)
        #expect(rig.put() == ["put #5 → \(owners[0])"])
    }

    /// As when all replicas are asked for, and another one is away.
    @Test func failedCallsAloneCostOneCheckAndChangeNothing() {
        var rig = Rig.connected()
        var lines: [String] = []
        for call in 1 ... 10 as ClosedRange<UInt64> {
            #expect(rig.put() == ["put #\(call) → \(owners[0])"])
            lines += rig.refuses(owners[0], call, .insufficientReplicas, .unknown)
        }
        #expect(lines.count { $0.hasPrefix("check") } == 1)
    }

    @Test func overloadIsNotTakenForACut() {
        var rig = Rig.connected()
        _ = rig.put() + rig.put()
        _ = rig.refuses(owners[0], 1, .timeout, .unknown)
        _ = rig.refuses(owners[0], 2, .overloaded)
        _ = rig.refuses(owners[0], check, .timeout)
        #expect(rig.put() == ["put #3 → \(owners[0])"])
    }

    @Test func whereAllOwnersFailTheFirstIsAskedAgain() {
        var rig = Rig.connected()
        for (call, owner) in zip(UInt64(1)..., owners) {
            #expect(rig.put() == ["put #\(call) → \(owner)"])
            _ = rig.refuses(owner, call, .timeout, .unknown)
            _ = rig.refuses(owner, check, .insufficientReplicas)
        }
        #expect(rig.put() == ["put #4 → \(owners[0])"])
    }
}
