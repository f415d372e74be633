// `coterie backup` between real clusters. `make test PART=backup` does the same under load, with many keys.

import CoterieRing
import Foundation
import Testing

@testable import CoterieOperatingCommands

extension Scratch {
    @discardableResult
    fileprivate func run(_ line: String, status: Int32 = 0) async throws -> String {
        let ran = try await Binary.run(line.split(separator: " ").map(String.init), in: self)
        try #require(ran.status == status, "\(line): \(ran.output)\(ran.errors)")
        return ran.output + ran.errors
    }

    fileprivate func redis(_ commands: String..., lines: Int) async throws -> [String] {
        try await askRedis(LocalCluster.respPort(beside: cluster().members[0].peer), commands, lines: lines)
    }

    /// Takes a lock at the command line and one through Redis, and releases both. Returns their fencing tokens.
    fileprivate func takeLocks() async throws -> [UInt64] {
        let receipt = try await run("put locks report me --if-absent --receipt")
        try await run("delete locks report")
        let lines = try await askRedis(
            LocalCluster.respPort(beside: cluster().members[0].peer),
            ["SET lock me NX", "COTERIE.RECEIPT", "DEL lock", "PING"], host: "127.0.0.1"
        ) { $0.hasSuffix("+PONG\r\n") }
        let field = lines.drop { $0 != "position" }.dropFirst().first
        return try [receipt.firstMatch(of: /at position (\d+)/)?.1, field?.dropFirst()].map {
            try #require($0.flatMap { UInt64($0) }, "\(receipt) \(lines)")
        }
    }
}

@Suite struct BackupTests {
    @Test func fencingTokensGoOnGrowingAfterARestore() async throws {
        let store = try Scratch()
        var given: [UInt64] = []
        try await Scratch.withCluster(nodes: 1, ["--partitions", "2"]) { source in
            try await source.run("put carts ann milk")
            try await source.run("backup create \(store.path)/full")
            for _ in 1 ... 3 { given = try await source.takeLocks() }
        }
        try await Scratch.withCluster(nodes: 1, ["--partitions", "4"]) { target in
            try await target.run("backup restore \(store.path)/full")
            for (new, old) in zip(try await target.takeLocks(), given) { #expect(new > old) }
        }
    }

    @Test func allComesBackInASmallerCluster() async throws {
        let store = try Scratch()
        let (full, later) = (store.path + "/full", store.path + "/later")
        try await Scratch.withCluster(nodes: 3, ["--partitions", "4"]) { source in
            for line in [
                "put carts ann milk", "put carts ann tea", "put carts bob rye", "counter incr pages home 7",
                "set add tags a x y",
                "type create few type=lww n=1", "backup create \(full)", "delete carts bob",
                "counter incr pages home 1",
            ] { try await source.run(line) }
            #expect(try await source.redis("HSET h f v", "PEXPIREAT h 4102444800000", lines: 2) == [":1", ":1"])
            #expect(try await source.run("backup create \(later) --base \(full)").contains("2 changed and 1 deleted"))
            #expect(try await source.run("backup create \(later)", status: 73).contains("not an empty directory"))
        }
        #expect(try await store.run("backup verify later").contains("is whole: 4 keys"))
        try await Scratch.withCluster(nodes: 1, ["--partitions", "2"]) { target in
            #expect(try await target.run("backup restore \(later)").hasPrefix("restored 4 keys"))
            #expect(try await target.run("get carts ann").ranges(of: /milk|tea/).count == 2)
            try await target.run("get carts bob", status: 3)
            #expect(try await target.run("type list").contains("few"))
            #expect(try await target.redis("HGET h f", "PEXPIRETIME h", lines: 3) == ["$1", "v", ":4102444800000"])

            #expect(
                try await target.run("backup restore \(full)", status: 6).contains(
                    "has keys in counters/pages, default/carts"))
            try await target.run("get carts bob", status: 3)
            #expect(try await target.run("backup restore \(full) --bucket carts --as old").hasPrefix("restored 2 keys"))
            #expect(try await target.run("get old bob").contains("rye"))
            #expect(try await target.run("backup restore \(full) --existing keep").hasPrefix("restored 1 key; kept 3"))
            #expect(try await target.run("counter get pages home") == "8\n")
            try await target.run("backup restore \(full) --existing replace")
            #expect(try await target.run("counter get pages home") == "7\n")
            #expect(try await target.run("get carts ann").ranges(of: /milk|tea/).count == 2)
        }
    }
}
