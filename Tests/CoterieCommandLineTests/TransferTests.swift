// `coterie import` and `coterie export` through the binary, on real nodes and from a real Redis.

import CoterieRing
import Foundation
import Testing

@testable import CoterieOperatingCommands

extension Scratch {
    @discardableResult
    fileprivate func run(_ line: String, status: Int32 = 0) async throws -> Ran {
        let ran = try await Binary.run(line.split(separator: " ").map(String.init), in: self)
        try #require(ran.status == status, "\(line): \(ran)")
        return ran
    }

    fileprivate func exported(_ bucket: String) async throws -> [String] {
        try await run("export \(bucket)").output.split(separator: "\n").map(String.init).sorted()
    }
}

@Suite(.serialized) struct TransferTests {
    private func row(_ key: Int, _ value: String) -> String {
        #"{"contentType":"text/plain","key":"k\#(key)","value":"\#(value)"}"#
    }

    /// More keys than are read before the bucket counts as empty, and than are in flight at once.
    @Test func theLastRowOfAKeyWinsAndARepeatedImportLeavesNoSiblings() async throws {
        try await Scratch.withCluster { scratch in
            let last = (0 ..< 4_000).map { row($0, "new") }
            let lines = (0 ..< 4_000).flatMap { $0 % 10 == 0 ? [row($0, "old"), last[$0]] : [last[$0]] }
            try scratch.write(lines.joined(separator: "\n"), to: "in.jsonl")
            #expect(try await scratch.run("import carts in.jsonl").output.contains("4,400 written"))
            #expect(try await scratch.exported("carts") == last.sorted())
            #expect(try await scratch.run("import carts in.jsonl").output.contains("800 written, 3,600 unchanged"))
            #expect(try await scratch.exported("carts") == last.sorted())
        }
    }

    @Test func badRowsAreReportedAndTheOthersAreWritten() async throws {
        try await Scratch.withCluster { scratch in
            let lines = [row(1, "a"), #"{"key":"","value":"b"}"#, #"{"key":"c","\u001b[2J":1}"#, row(2, "d")]
            try scratch.write(lines.joined(separator: "\n"), to: "in.jsonl")
            let ran = try await scratch.run("import carts in.jsonl --json", status: 65)
            #expect(ran.errors.contains("in.jsonl:2: bad_request: the key has 0 bytes"))
            #expect(ran.errors.contains("in.jsonl:3: ") && !ran.errors.contains("\u{1B}"))
            #expect(ran.output.contains(#""failed":2"#) && ran.output.contains(#""line":3"#))
            #expect(try await scratch.exported("carts") == [lines[0], lines[3]])
            try await scratch.run("export carts out.csv --type none", status: 64)
            #expect(!FileManager.default.fileExists(atPath: scratch.path + "/out.csv"))
        }
    }

    @Test func siblingsAndReplicatedTypesSurviveAnExportAndReplaceWhatIsThere() async throws {
        let many = (0 ..< 1_200).map { "\"e\($0)\"" }.sorted().joined(separator: ",")
        let values = [
            ("counters", "7", "-5"), ("sets", #"["old"]"#, "[\(many)]"), ("flags", "false", "true"),
            ("registers", #""old""#, #""=new""#), ("maxima", "1", "9"), ("lww", #""old""#, #""new""#),
            ("maps", #"{"n_counter":1,"x_flag":true}"#, #"{"m_map":{"s_set":["a"]},"n_counter":3,"r_register":"b"}"#),
        ]
        try await Scratch.withCluster { scratch in
            for (type, old, new) in values {
                for (bucket, value) in [("to", old), ("from", new)] {
                    try scratch.write(#"{"key":"k","value":\#(value)}"#, to: "in.jsonl")
                    try await scratch.run("import \(bucket) in.jsonl --type \(type)")
                }
                try await scratch.run("export from out.csv --type \(type)")
                for _ in 1 ... 2 { try await scratch.run("import to out.csv --type \(type)") }
                let found = try await scratch.exported("to --type \(type)")
                #expect(found.map { $0.hasSuffix(#""key":"k","value":\#(new)}"#) } == [true], "\(type): \(found)")
            }
            for line in [
                "put from k milk", "put from k eggs", "put to k tea", "export from out.csv", "import to out.csv",
            ] {
                try await scratch.run(line)
            }
            let copy = try await scratch.exported("to").joined()
            #expect(copy.contains("milk") && copy.contains("eggs") && !copy.contains("tea"))
            #expect(try await scratch.run("import to out.csv").output.contains("0 written, 1 unchanged"))
        }
    }

    @Test func aRunningRedisIsCopiedWithItsTTLs() async throws {
        try await Scratch.withCluster { scratch in
            let port = try #require(PortCheck.freeBasePort(nodes: 1)) + 1
            let redis = try Binary.start(
                ["--port", "\(port)", "--bind", "127.0.0.1", "--requirepass", "sesame", "--save", ""], in: scratch,
                of: Binary.installed("redis-server"))
            defer { kill(redis.process.processIdentifier, SIGKILL) }
            try #require(await eventually { redis.text("out").contains("Ready to accept") })
            let members = (0 ..< 2_500).map { "m\($0)" }.joined(separator: " ")
            let filling = [
                "AUTH sesame", "SELECT 2", "SET s text EX 5000", "HSET h a 1 b 2", "EXPIRE h 7000",
                "SADD big \(members)",
                "ZADD z 1.5 a -inf b", "RPUSH queue a", "PFADD seen a",
            ]
            _ = try await askRedis(port, filling, lines: filling.count)
            let door = LocalCluster.respPort(beside: try scratch.cluster().members[0].peer)
            _ = try await askRedis(door, ["HSET h stale 1", "SET z other"], lines: 2)

            try await scratch.run("import --from redis://127.0.0.1:\(port)/2", status: 77)
            let ran = try await scratch.run(
                "import --from redis://:sesame@127.0.0.1:\(port)/2 --to-database 0", status: 65)
            #expect(ran.output.contains("5 written, 1 failed"))
            #expect(ran.errors.contains(#"key "seen" of database 2: it is a Hyper"#))
            let questions = [
                "STRLEN s", "HLEN h", "SCARD big", "ZCOUNT z -inf -inf", "LLEN queue", "TTL z", "TTL s", "TTL h",
            ]
            let answers = try await askRedis(door, questions, lines: questions.count)
            #expect(answers.prefix(6) == [":4", ":2", ":2500", ":1", ":1", ":-1"])
            let lifetimes: [Int] = answers.suffix(2).compactMap { Int($0.dropFirst()) }
            let thousands: [Int] = lifetimes.map { ($0 + 999) / 1_000 }
            #expect(thousands == [5, 7])
        }
    }
}
