// A real node starts on a backup that lacks a condition which the node had accepted.

import CoterieTestSupport
import Foundation
import Testing

@testable import CoterieCommandSupport
@testable import CoterieOperatingCommands

@Suite struct RestoredNodeTests {
    /// Only n1 and n2 know that the name is taken. With n2 away, n1's backup and n3 are a majority that knows nothing of it.
    @Test(arguments: [true, false])
    func aNameIsWonTwiceOnlyIfTheBackupIsNotDeclared(isDeclared: Bool) async throws {
        try await Scratch.withCluster { scratch in
            func run(_ command: String) async throws -> Int32 {
                try await Binary.run(command.split(separator: " ").map(String.init), in: scratch).status
            }
            let (data, backup) = (scratch.path + "/.coterie/n1/data", scratch.path + "/backup")
            for command in ["put b warm up --w all", "local kill n1", "local kill n3"] {
                try #require(try await run(command) == 0, "\(command)")
            }
            try FileManager.default.copyItem(atPath: data, toPath: backup)
            try #require(try await run("local start n1") == 0)
            try #require(await eventually { (try? await run("get b warm --r 2 --pr 2 --node n2")) == 0 })
            for command in [
                "put names ada first --if-absent --node n2", "local kill n1", "local kill n2", "local start n3",
            ] {
                try #require(try await run(command) == 0, "\(command)")
            }

            let serve = [
                "serve", "--config", try scratch.cluster().directory.clusterFile, "--node", "n1", "--data", backup,
            ]
            let node = try Binary.start(serve + (isDeclared ? ["--restored"] : []), in: scratch)
            defer { node.process.terminate() }
            let second = "put names ada second --if-absent --node n3"
            guard isDeclared else { return #expect(await eventually { (try? await run(second)) == 0 }) }
            try #require(await eventually { node.text("err").contains("rebuil") })
            #expect(try await run(second) == 5, "no majority remembers")
            try #require(try await run("local start n2") == 0)
            #expect(await eventually { (try? await run(second)) == 6 })
        }
    }
}
