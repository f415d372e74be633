// Real nodes lose the only copy of a key, or most of their disks, and an operator writes that off.

import Foundation
import Testing

@Suite struct WriteOffTests {
    @Test func theKeyAnswersWithErrorsUntilItIsWrittenOff() async throws {
        try await Scratch.withCluster(nodes: 1) { scratch in
            func run(_ command: String) async throws -> (status: Int32, output: String) {
                let ran = try await Binary.run(command.split(separator: " ").map(String.init), in: scratch)
                return (ran.status, ran.output)
            }
            for command in ["put b rotten theValueThatRots", "put b sound theValueThatStays", "local kill n1"] {
                try #require(try await run(command).status == 0, "\(command)")
            }
            try Self.spoil("theValueThatRots", under: scratch.path + "/.coterie")
            try #require(try await run("local start n1").status == 0)
            #expect(try await ![0, 3].contains(run("get b rotten").status), "neither found nor not found")

            let listed = try await run("cluster write-off")
            #expect(listed.status == 0 && listed.output.contains("rotten  lost"), "\(listed.output)")
            #expect(try await run("cluster write-off --accept-loss").output.contains("rotten  written off"))
            for command in ["local kill n1", "local start n1"] { try #require(try await run(command).status == 0) }
            #expect(try await run("get b rotten").status == 3)
            #expect(try await run("get b sound").output.contains("theValueThatStays"))
            #expect(try await run("cluster write-off").output.contains("no record is known to be lost"))
        }
    }

    @Test func orderedCommandsAreRefusedUntilTheLossOfTwoDisksIsAccepted() async throws {
        try await Scratch.withCluster(nodes: 3) { scratch in
            func run(_ command: String) async throws -> (status: Int32, output: String) {
                let ran = try await Binary.run(command.split(separator: " ").map(String.init), in: scratch)
                return (ran.status, ran.output + ran.errors)
            }
            let locks = ["a", "b", "c"]
            for lock in locks { try #require(try await run("put locks \(lock) first --if-absent").status == 0) }
            try #require(await becomes(0) { try await run("get locks c --r 3").status })
            for command in ["local kill n1 n2", "local start n1 n2 --wipe"] {
                try #require(try await run(command).status == 0, "\(command)")
            }
            let advice = "coterie cluster write-off --accept-loss"
            for lock in locks {
                #expect(
                    await becomes(true) { try await run("put locks \(lock) x --if-absent").output.contains(advice) })
            }
            #expect(try await run("cluster status").output.contains("suspended groups"))
            #expect(try await run("cluster write-off").output.contains("are suspended"))

            let accepted = try await run("cluster write-off --accept-loss")
            #expect(accepted.status == 0 && accepted.output.contains("are resumed"), "\(accepted.output)")
            for lock in locks {
                #expect(try await run("delete locks \(lock)").status == 0)
                #expect(try await run("put locks \(lock) second --if-absent").status == 0)
            }
        }
    }

    /// Changes one byte of the text, in whichever segment holds it.
    private static func spoil(_ text: String, under folder: String) throws {
        for name in try FileManager.default.subpathsOfDirectory(atPath: folder) where name.hasSuffix(".log") {
            let file = URL(fileURLWithPath: folder + "/" + name)
            var bytes = try Data(contentsOf: file)
            guard let place = bytes.firstRange(of: Data(text.utf8)) else { continue }
            bytes[place.lowerBound] ^= 1
            return try bytes.write(to: file)
        }
        Issue.record("no segment holds \(text)")
    }
}
