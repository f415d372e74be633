// A store that is lost, or new: who can tell, and what it must get back before it serves.

import CoterieCausality
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore
import Testing

@Suite struct RefillTests {
    @Test func aNodeOnAnEmptiedStoreServesNothingUntilItIsRefilled() throws {
        let cluster = try TestCluster()
        for i in 0 ..< 50 { _ = cluster.call(1, put("k\(i)", "v\(i)") { $0.w = .all }) }
        cluster.kill(2)
        cluster.onSend = { message, _, _ in
            if case .scanReply = message { return false }
            return true
        }
        cluster.restart(2, wiped: true)
        cluster.settle()
        #expect(!cluster[2].machine.isServing)
        #expect(cluster[2].notes.contains(.quarantined))
        let reply = cluster.call(1, put("k1", "w") { $0.w = .all })
        #expect(reply.failure?.code == .insufficientReplicas)
        #expect(cluster.call(2, get("k2")).values == ["v2"])
        cluster.onSend = nil
        cluster.disconnect(MemberNumber(1), MemberNumber(2))
        cluster.disconnect(MemberNumber(3), MemberNumber(2))
        cluster.connect(MemberNumber(1), MemberNumber(2))
        cluster.connect(MemberNumber(3), MemberNumber(2))
        cluster.settle()
        #expect(cluster[2].machine.isServing)
        for i in 0 ..< 50 { #expect(cluster.held(2, "k\(i)")?.values.contains("v\(i)") == true) }
    }

    @Test func aRefillThatIsCutByARestartGoesOnAndTheNodeDoesNotServeBefore() throws {
        var settings = ReplicationSettings()
        settings.scanBatchBytes = 1
        let cluster = try TestCluster(settings: settings)
        for i in 0 ..< 20 { _ = cluster.call(1, put("k\(i)", "v") { $0.w = .all }) }
        cluster.restart(2, wiped: true)
        for _ in 0 ..< 60 { cluster.step() }
        #expect(!cluster[2].machine.isServing)
        cluster.restart(2)
        #expect(!cluster[2].machine.isServing)
        cluster.settle()
        #expect(cluster[2].machine.isServing)
        for i in 0 ..< 20 { #expect(cluster.held(2, "k\(i)")?.values == ["v"]) }
    }

    @Test func aNewClusterNeedsAMajorityOfTheOthersToBegin() throws {
        let cluster = try TestCluster()
        for node in 1 ... 3 { #expect(cluster[node].machine.isServing) }
        cluster.kill(1)
        cluster.kill(3)
        cluster.restart(2, wiped: true)
        cluster.settle()
        #expect(!cluster[2].machine.isServing)
        cluster.restart(1)
        cluster.settle()
        #expect(!cluster[2].machine.isServing)
        cluster.restart(3)
        cluster.settle()
        #expect(cluster[2].machine.isServing)
    }

    /// All have lost some of their records, and nobody can tell which: then each takes what the others have, in many batches.
    @Test func whereNoOwnerServesAllTakeWhatTheOthersHave() throws {
        var settings = ReplicationSettings()
        settings.scanBatchBytes = 1
        let cluster = try TestCluster(settings: settings)
        for i in 0 ..< 40 { _ = cluster.call(1, put("k\(i)", "v\(i)") { $0.w = .all }) }
        for node in 1 ... 3 {
            cluster.kill(node)
            cluster[node].engine.lose(cluster.layout.group(for: key("k\(node)"), n: 3), key("k\(node)").bytes)
            cluster[node].engine.isDoubtful = true
        }
        for node in 1 ... 3 { cluster.restart(node) }
        cluster.pass(.seconds(10))
        for node in 1 ... 3 { #expect(cluster[node].machine.isServing, "n\(node)") }
        for i in 0 ..< 40 { #expect(cluster.call(1 + i % 3, get("k\(i)") { $0.r = .all }).values == ["v\(i)"]) }
    }

    /// Nobody can tell anybody whether it is new. One store may be empty besides: it is refilled, not taken for new.
    @Test(arguments: [2, 3, 5], [false, true])
    func thoseWhoHaveAllForgottenEachOtherDoNotWaitForEver(nodes: Int, oneIsEmpty: Bool) throws {
        let cluster = try TestCluster(nodes: nodes, replicas: min(3, nodes))
        for i in 0 ..< 20 { _ = cluster.call(1, put("k\(i)", "v\(i)") { $0.w = .all }) }
        for node in 1 ... nodes {
            cluster.kill(node)
            cluster[node].engine.loseMetadata()
        }
        for node in 1 ... nodes { cluster.restart(node, wiped: oneIsEmpty && node == 2) }
        cluster.pass(.seconds(20))
        for node in 1 ... nodes {
            #expect(cluster[node].machine.isServing && cluster[node].notes.contains(.quarantined), "n\(node)")
        }
        for i in 0 ..< 20 {
            for owner in cluster.owners("k\(i)") { #expect(cluster.held(owner, "k\(i)")?.values == ["v\(i)"]) }
        }
    }

    /// One that is away may know more than all the others together.
    @Test func thoseWhoHaveForgottenEachOtherWaitForOneThatMayRemember() throws {
        let cluster = try TestCluster(nodes: 5, replicas: 3)
        for node in 1 ... 5 { cluster.kill(node) }
        for node in 1 ... 4 { cluster[node].engine.loseMetadata() }
        var answers = 0
        cluster.onSend = { message, _, _ in
            if case .introduceReply = message { answers += 1 }
            return true
        }
        for node in 1 ... 4 { cluster.restart(node) }
        cluster.pass(.seconds(20))
        #expect(answers == 0)
        cluster.restart(5)
        cluster.pass(.seconds(20))
        for node in 1 ... 5 { #expect(cluster[node].machine.isServing, "n\(node)") }
    }

    /// Who serves vouches for what is there; what only the two have is taken besides.
    @Test func twoThatAreRefilledAtOnceDoNotWaitForEachOther() throws {
        let cluster = try TestCluster(nodes: 5, replicas: 3)
        for i in 0 ..< 40 { _ = cluster.call(1, put("k\(i)", "v\(i)") { $0.w = .all }) }
        for i in 0 ..< 10 { _ = cluster.call(1, delete("k\(i)")) }
        cluster.kill(2)
        cluster.kill(3)
        cluster.restart(2, wiped: true)
        cluster.restart(3, wiped: true)
        cluster.pass(.seconds(5))
        for node in 1 ... 5 { #expect(cluster[node].machine.isServing, "n\(node)") }
        for i in 0 ..< 40 {
            let found = cluster.call(1 + i % 5, get("k\(i)") { $0.r = .all })
            #expect(found.values == (i < 10 ? [] : ["v\(i)"]))
        }
    }

    /// INV 1: those who knew a member lose their stores too, one after the other; it is recognised all the same.
    @Test func aMemberIsRecognisedThoughAllWhoKnewItWereLostBefore() throws {
        let cluster = try TestCluster()
        for i in 0 ..< 10 { _ = cluster.call(1, put("k\(i)", "v\(i)") { $0.w = .all }) }
        for node in [1, 3, 2, 3, 1] {
            cluster.restart(node, wiped: true)
            cluster.settle()
            #expect(cluster[node].notes.contains(.quarantined), "n\(node) is taken for new")
            #expect(cluster[node].machine.isServing)
            for i in 0 ..< 10 { #expect(cluster.held(node, "k\(i)")?.values == ["v\(i)"]) }
        }
    }

    /// Before it knows whom it knew, it tells nobody that it is new; after a restart neither.
    @Test func whoWasLostVouchesForNobodyBeforeAMajorityHasTold() throws {
        let cluster = try TestCluster(nodes: 5, replicas: 3)
        cluster.onSend = { message, from, _ in
            if case .introduceReply = message { return from == MemberNumber(2) }
            return true
        }
        cluster.restart(1, wiped: true)
        cluster.settle()
        cluster.restart(1)
        cluster.settle()
        cluster.pass(.seconds(30))
        #expect(!cluster[1].machine.isServing)
        cluster.onSend = nil
        cluster.pass(.seconds(30))
        #expect(cluster[1].machine.isServing)
    }

    /// The same store asks again: it has not served, so it has lost nothing.
    @Test func aFirstStartThatIsCutBeginsAnew() throws {
        let cluster = try TestCluster(onSend: { message, _, _ in
            if case .introduceReply = message { return false }
            return true
        })
        for node in 1 ... 3 { #expect(!cluster[node].machine.isServing) }
        for node in 1 ... 3 { cluster.kill(node) }
        cluster.onSend = nil
        for node in 1 ... 3 { cluster.restart(node) }
        cluster.settle()
        for node in 1 ... 3 {
            #expect(cluster[node].machine.isServing)
            #expect(!cluster[node].notes.contains(.quarantined))
        }
    }

    /// What a full disk could not take is fetched again: a refill that lacks anything is not complete.
    @Test func aRefillOnAFullDiskIsNotComplete() throws {
        let cluster = try TestCluster()
        for i in 0 ..< 30 { _ = cluster.call(1, put("k\(i)", "v\(i)") { $0.w = .all }) }
        cluster.kill(2)
        var scans = 0
        cluster.onSend = { message, _, to in
            if case .scan = message {
                scans += 1
                if scans == 5 { cluster[2].engine.refusal = .diskFull("told so") }
            }
            return true
        }
        cluster.restart(2, wiped: true)
        for _ in 0 ..< 3_000 { cluster.step() }
        #expect(!cluster[2].machine.isServing)
        cluster[2].engine.refusal = nil
        cluster.pass(.seconds(10))
        #expect(cluster[2].machine.isServing)
        for i in 0 ..< 30 { #expect(cluster.held(2, "k\(i)")?.values == ["v\(i)"]) }
    }

    /// What could not be read when a scan brought something newer is not answered with later on (seed 2000004782).
    @Test func aRecordThatComesBackAfterTheRefillIsStillLost() throws {
        let cluster = try TestCluster()
        let (group, bytes) = (cluster.layout.group(for: key("k"), n: 3), key("k").bytes)
        _ = cluster.call(1, put("other", "v") { $0.w = .all })
        let first = cluster.call(1, put("k", "old") { $0.w = .all })
        guard case .found(let old) = cluster[3].engine.get(group, bytes) else {
            Issue.record("it is not there")
            return
        }
        #expect(cluster.call(1, put("k", "new", context: first.context) { $0.w = .all }).isStored)
        cluster.pass(.seconds(5))
        // The store of n3 goes back, and another loss gives it away.
        let engine = cluster[3].engine
        try engine.apply(Batch([Change(group: group, key: bytes, action: .put(old))]))
        engine.lose(cluster.layout.group(for: key("other"), n: 3), key("other").bytes)
        engine.corrupt = [bytes]
        _ = cluster.call(1, get("other") { $0.r = .all })
        cluster.settle()
        #expect(cluster[3].notes.contains(.quarantined) && cluster[3].machine.isServing)
        engine.corrupt = []
        #expect(cluster.call(3, get("k") { $0.r = .one }).values == ["new"])
        cluster.settle()
        #expect(cluster.held(3, "k")?.values == ["new"])
    }

    /// A marker goes while a batch is read from disk: there is more behind the batch all the same.
    @Test func aKeyThatGoesInMidScanDoesNotEndIt() throws {
        let cluster = try TestCluster(nodes: 2, replicas: 2)
        let names = cluster.neighbours(of: "k", "k", among: 10_000).prefix(300).sorted()
        for name in names { _ = cluster.call(1, put(name, "v") { $0.w = .all }) }
        cluster[1].engine.readsAreSlow = true
        cluster.restart(2, wiped: true)
        while !cluster[1].isReading { #expect(cluster.step()) }
        cluster[1].engine.lose(cluster.layout.group(for: key("k"), n: 2), key(names[5]).bytes)
        cluster.pass(.seconds(5))
        cluster[1].engine.readsAreSlow = false
        #expect(cluster[2].machine.isServing)
        #expect(names.filter { cluster.held(2, $0) == nil } == [names[5]])
    }

    /// Records are lost while the mark that ends the last refill is on its way to the disk.
    @Test func whoLosesMoreBeforeItServesDoesNotServe() throws {
        let cluster = try TestCluster()
        for i in 0 ..< 10 { _ = cluster.call(1, put("k\(i)", "v") { $0.w = .all }) }
        cluster.restart(2, wiped: true)
        let engine = cluster[2].engine
        while engine.metadata("service") != ByteBuffer(string: "serving") { #expect(cluster.step()) }
        #expect(!cluster[2].machine.isServing)
        engine.announcements = [.lostRecords]
        cluster.onSend = { message, _, _ in
            if case .scanReply = message { return false }
            return true
        }
        cluster.settle()
        #expect(!cluster[2].machine.isServing)
        cluster.onSend = nil
        cluster.pass(.seconds(60))
        #expect(cluster[2].machine.isServing)
    }

    /// An answer that did not leave, since the connection was full, is asked for again.
    @Test func aRefillWhoseAnswersGetLostGoesOn() throws {
        let cluster = try TestCluster()
        for i in 0 ..< 30 { _ = cluster.call(1, put("k\(i)", "v\(i)") { $0.w = .all }) }
        var lost = 0
        cluster.onSend = { message, _, _ in
            if case .scanReply = message, lost < 7 {
                lost += 1
                return false
            }
            return true
        }
        cluster.restart(2, wiped: true)
        cluster.settle()
        #expect(!cluster[2].machine.isServing)
        cluster.pass(.seconds(30))
        #expect(cluster[2].machine.isServing)
        for i in 0 ..< 30 { #expect(cluster.held(2, "k\(i)")?.values == ["v\(i)"]) }
    }

    /// A disk that is full at a store's first start, and has room again later.
    @Test func aStartThatCouldNotBeRecordedIsTriedAgain() throws {
        let cluster = try TestCluster()
        let empty = ToyEngine()
        empty.barrierFailure = .diskFull("told so")
        cluster.restart(2, from: empty)
        cluster.pass(.seconds(1))
        #expect(!cluster[2].machine.isServing)
        cluster[2].engine.barrierFailure = nil
        cluster.pass(.seconds(3))
        #expect(cluster[2].machine.isServing)
    }

    /// The answer to an introduction is lost; asked again, the answer is the same.
    @Test func anIntroductionThatIsRepeatedIsAnsweredTheSame() throws {
        let cluster = try TestCluster(onSend: { message, _, _ in
            if case .introduceReply = message { return false }
            return true
        })
        cluster.onSend = nil
        cluster.pass(.seconds(30))
        for node in 1 ... 3 {
            #expect(cluster[node].machine.isServing)
            #expect(!cluster[node].notes.contains(.quarantined))
        }
    }
}
