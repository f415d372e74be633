// A backup holds what any answering owner or hint has, or fails.

import CoterieAPI
import CoterieCausality
import CoterieCommandSupport
import CoterieConfig
import CoteriePrimitives
import Foundation
import Synchronization
import Testing

@testable import CoterieBackup

@Suite struct ScanTests {
    private let holders: Holders
    private let folder = Folder()

    init() throws { holders = try Holders() }

    @Test(arguments: 1 ... 20 as ClosedRange<UInt64>) func everyWriteIsSavedWhereverItLies(seed: UInt64) async throws {
        var (random, expected) = (SeededGenerator(seed: seed), [String: [String]]())
        for number in 0 ..< 60 {
            for (place, member) in (holders.owners + [holders.stranger]).enumerated() where random.below(3) == 0 {
                holders.write(
                    "k\(number)", "v\(place)", at: [member], as: member == holders.stranger ? .hints : .replica)
                expected["k\(number)", default: []].append("v\(place)")
            }
        }
        #expect(try await holders.save(to: folder["a"]).keys == expected.count)
        #expect(try contents(of: folder["a"]) == expected)
    }

    @Test func aDeleteThatOneOwnerHasHidesTheOthersValue() async throws {
        for name in ["gone", "kept"] { holders.write(name, "v", at: holders.owners) }
        holders.write("gone", nil, at: [holders.owners[2]])
        try await holders.save(to: folder["a"])
        #expect(try contents(of: folder["a"]) == ["kept": ["v"]])
    }

    @Test func aHintThatIsDeliveredDuringTheScanIsSaved() async throws {
        let (owners, stranger) = (holders.owners, holders.stranger)
        holders.write("k", "v", at: [stranger], as: .hints)
        let replicas = Mutex(0)
        // As soon as the owners have been read, the hint moves to one of them.
        holders.afterPage.withLock {
            $0 = { source, nodes in
                let read =
                    source == .replica
                    ? replicas.withLock {
                        $0 += 1; return $0
                    } : 0
                guard read == owners.count, let hints = nodes[stranger]?.records.removeValue(forKey: .hints) else {
                    return
                }
                nodes[owners[0]]?.records[.replica] = hints
            }
        }
        try await holders.save(to: folder["a"])
        #expect(try contents(of: folder["a"]) == ["k": ["v"]])
    }

    /// The replacement's context has retired the entry of the hint's value.
    @Test func aValueThatIsReplacedBetweenTwoAnswersIsNoSibling() async throws {
        let (owners, stranger) = (holders.owners, holders.stranger)
        holders.write("k", "old", at: [stranger], as: .hints)
        holders.write("k", "new", at: owners)
        holders.afterPage.withLock {
            $0 = { source, nodes in
                guard source == .replica else { return }
                nodes[stranger]?.records[.hints] = nil
            }
        }
        for owner in owners { holders.change(owner) { $0.round = 3 } }
        try await holders.save(to: folder["a"])
        #expect(try contents(of: folder["a"]) == ["k": ["new"]])
    }

    @Test func siblingsAreSavedOnlyFromNeighbouringRounds() async throws {
        for (owner, value) in zip(holders.owners, ["a", "b"]) { holders.write("k", value, at: [owner]) }
        holders.change(holders.owners[1]) { $0.round = 2 }
        try await holders.save(to: folder["a"])
        #expect(try contents(of: folder["a"]) == ["k": ["a", "b"]])
        holders.change(holders.owners[1]) { $0.round = 3 }
        let failure = await #expect(throws: CommandFailure.self) { try await holders.save(to: folder["b"]) }
        #expect(failure?.message.contains("replication.roundInterval") == true)
    }

    @Test func oneOwnerMayBeDownAndIsNamed() async throws {
        holders.write("k", "v", at: holders.owners)
        holders.change(holders.owners[0]) { $0.isDown = true }
        #expect(try await holders.save(to: folder["a"]).absent == ["n\(holders.owners[0].rawValue)": "down"])
        #expect(try contents(of: folder["a"]) == ["k": ["v"]])
    }

    @Test func aTypeWithOneReplicaFailsTheBackupOnlyIfItIsInUse() async throws {
        holders.change(holders.owners[0]) { $0.isDown = true }
        #expect(try await holders.save(to: folder["a"]).typesWithoutQuorum == ["cache"])
        holders.write("cached", "v", at: [holders.stranger], as: .hints)
        let failure = await #expect(throws: CommandFailure.self) { try await holders.save(to: folder["b"]) }
        #expect(failure?.status == .quorumNotMet && failure?.message.contains("--skip-type cache") == true)
        #expect(try await holders.save(to: folder["b"], skipping: ["cache"]).typesWithoutQuorum == [])
    }

    @Test(arguments: ["down", "another layout", "lost"]) func withoutAQuorumNothingIsLeft(_ trouble: String)
        async throws
    {
        holders.write("k", "v", at: holders.owners)
        holders.change(holders.owners[0]) { $0.isDown = true }
        holders.change(holders.owners[1]) {
            ($0.isDown, $0.epoch, $0.lost) = (
                trouble == "down", Epoch(trouble == "another layout" ? 2 : 1), trouble == "lost" ? [key("k")] : []
            )
        }
        let failure = await #expect(throws: CommandFailure.self) { try await holders.save(to: folder["a"]) }
        #expect(
            failure?.status == .quorumNotMet && failure?.message.hasPrefix("partition 0 has no read quorum") == true)
        #expect(try FileManager.default.contentsOfDirectory(atPath: folder["a"]).isEmpty)
    }
}
