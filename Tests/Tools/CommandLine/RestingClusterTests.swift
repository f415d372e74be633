// What `coterie local` leaves alone in a directory whose cluster does not run.

import ArgumentParser
import CoterieRing
import CoterieServer
import Foundation
import Testing

@testable import CoterieCommandSupport
@testable import CoterieOperatingCommands

@Suite struct RestingClusterTests {
    /// The cluster of three that was never started; something lies among the data of n1.
    private func cluster(in scratch: Scratch, _ flags: [String] = []) throws -> LocalCluster {
        let directory = LocalDirectory(scratch.path)
        try directory.write(try LocalPlan(LocalPlanOptions.parse(["--nodes", "3"] + flags)).newFile())
        try scratch.write("milk", to: "n1/data/x")
        return try LocalCluster(in: directory)
    }

    /// On its ports another cluster may answer.
    @Test func whoDoesNotRunIsNotAskedToChange() throws {
        let scratch = try Scratch()
        let directory = try cluster(in: scratch).directory
        let removed = failure { _ = try Removal(of: ["n1"], from: directory) }
        #expect(removed?.status == .unreachable && removed?.message.contains("none of n2, n3 does") == true)
        let added = failure { _ = try Addition(of: 1, to: directory, zone: Member.defaultZone, weight: 1) }
        #expect(added?.status == .unreachable && added?.message.contains("none of n1, n2, n3 does") == true)
        #expect(try directory.read().nodes.count == 3)
    }

    @Test func aNodeThatIsNamedTwiceIsMeantOnce() throws {
        let scratch = try Scratch()
        let directory = try cluster(in: scratch).directory
        let options = try LocalNodesOptions.parse(["n2", "n1", "n2", "--data", directory.path])
        #expect(try options.find().1.map(\.name) == ["n2", "n1"])
    }

    @Test func aNodeIsStartedByOneAtATime() throws {
        let scratch = try Scratch()
        var cluster = try cluster(in: scratch, ["--base-port", "0"])
        cluster.executable = "/no/such"
        let lock = try cluster.directory.lockStart(of: "n1")
        let refused = failure { _ = try cluster.start(cluster.members[0]) }
        #expect(refused?.status == .locked, "\(refused?.message ?? "it started")")
        withExtendedLifetime(lock) {}
    }

    @Test func nothingIsWipedWhereOneOfTheNodesCannotStart() async throws {
        let scratch = try Scratch()
        let cluster = try cluster(in: scratch, ["--base-port", "0"])
        let other = try await FixedAnswer(nil, port: cluster.members[1].http.port)
        let command = try LocalStartCommand.parse(["n1", "n2", "--wipe", "--data", scratch.path])
        do {
            try await command.run()
            Issue.record("it started")
        } catch let refused as CommandFailure {
            #expect(refused.status == .unreachable && refused.message.contains("n2 cannot listen"))
        }
        #expect(scratch.read("n1/data/x") == "milk")
        withExtendedLifetime(other) {}
    }

    #if os(Linux)
        @Test func whatDoesNotFitOnTheDiskIsAnError() async throws {
            let scratch = try Scratch()
            _ = try cluster(in: scratch)
            let program = try Binary.path
            let ran = try await Binary.start(
                ["-c", "exec \"$0\" local status --data . > /dev/full", program], in: scratch, of: "/bin/sh"
            ).end()
            #expect(ran.status == 74 && ran.errors.contains("standard output: No space left on device"), "\(ran)")
        }
    #endif
}
