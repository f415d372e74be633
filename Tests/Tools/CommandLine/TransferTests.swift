// `coterie import` and `coterie export` through the binary, on real nodes and from a real Redis.

import CoterieTestSupport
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

    /// Starts a Redis, which the caller kills.
    fileprivate func redis(port: Int, _ flags: [String]) async throws -> RunningCommand {
        let redis = try Binary.start(
            ["--port", "\(port)", "--bind", "127.0.0.1", "--save", ""] + flags, in: self,
            of: Binary.installed("redis-server"))
        #expect(await eventually { redis.text("out").contains("Ready to accept") })
        return redis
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
            #expect(try await scratch.run("import carts in.jsonl --type lww", status: 65).output.contains("2 written"))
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

    @Test func aRowCountsOnceAlthoughANodeIsKilled() async throws {
        try await Scratch.withCluster { scratch in
            let keys = 0 ..< 3_000
            try scratch.write(keys.map { #"{"key":"k\#($0)","value":7}"# }.joined(separator: "\n"), to: "in.jsonl")
            let types = ["counters", "default"]
            let imports = try types.map { try Binary.start(["import", "b", "in.jsonl", "--type", $0], in: scratch) }
            try #require(await eventually { (try? await Binary.run(["get", "b", "k0"], in: scratch))?.status == 0 })
            try await scratch.run("local kill n2")
            for command in imports {
                let ran = await command.end()
                #expect(ran.status == 0, "\(ran)")
            }
            try await scratch.run("local start n2")
            for type in types {
                let rows = try await scratch.exported("b --type \(type) --r all")
                let once = rows.count { $0.hasSuffix(#""value":7}"#) || $0.hasSuffix(#""value":"7"}"#) }
                #expect(rows.count == keys.count && once == keys.count, "\(type)")
            }
        }
    }

    /// The paused node finds requests in its sockets when their rows have long been written again.
    @Test(arguments: [false, true]) func aLateRequestLeavesNoExtraSibling(restores: Bool) async throws {
        try await Scratch.withCluster(["--partitions", "8"]) { scratch in
            let (keys, siblings) = (0 ..< 200, (1 ... 20).map { #"{"value":"v\#($0)"}"# }.joined(separator: ","))
            try scratch.write(
                keys.map { #"{"key":"k\#($0)","siblings":[\#(siblings)]}"# }.joined(separator: "\n"), to: "in.jsonl")
            if restores {
                try await scratch.run("import saved in.jsonl")
                try await scratch.run("backup create full")
            }
            let line = restores ? "backup restore full --bucket saved --as b" : "import b in.jsonl --timeout 3s"
            let writer = try Binary.start(line.split(separator: " ").map(String.init), in: scratch)
            try #require(
                await eventually { (try? await Binary.run(["keys", "b"], in: scratch))?.output.contains("k") == true })
            try await scratch.run("local pause n2")
            let ran = await writer.end()
            #expect(ran.status == 0, "\(ran)")
            try await scratch.run("local resume n2")
            try #require(
                await eventually {
                    (try? await Binary.run(["get", "b", "k0", "--r", "all"], in: scratch))?.status != 69
                })
            let counts = try await scratch.exported("b --r all").map { $0.ranges(of: #""value""#).count }
            #expect(counts.count == keys.count && Set(counts) == [20])
        }
    }

    /// Database 0 is placed by slot, and the others as a whole.
    @Test(arguments: [0, 3]) func aLargeCollectionReplacesItsKeyInOneStepOrNotAtAll(database: Int) async throws {
        try await Scratch.withCluster(["--partitions", "2", "--limits-max-value-bytes", "65536"]) { scratch in
            let door = LocalCluster.respPort(beside: try scratch.cluster().members[0].peer)
            let (key, count) = (String(repeating: "k", count: 4_096), 15_001)
            func ask(_ commands: String...) async throws -> [String] {
                let lines = ["SELECT \(database)"] + commands
                return Array(try await askRedis(door, lines, lines: lines.count).dropFirst())
            }
            func startImport(endingIn last: String) throws -> RunningCommand {
                let elements = ((1 ..< count).map { "\"\($0)\"" } + ["\"\(last)\""]).joined(separator: ",")
                try scratch.write(#"{"key":"\#(key)","redisType":"list","value":[\#(elements)]}"#, to: "in.jsonl")
                let bucket = database == 0 ? "redis" : "redis.\(database)"
                return try Binary.start(["import", bucket, "in.jsonl", "--type", "redis"], in: scratch)
            }
            #expect(try await ask("RPUSH \(key) former", "EXPIRE \(key) 5000") == [":1", ":1"])

            let failed = await (try startImport(endingIn: String(repeating: "x", count: 70_000))).end()
            #expect(failed.status == 65 && failed.errors.contains("limits.maxValueBytes"))
            #expect(try await ask("LLEN \(key)", "EXPIRE \(key) 5000 XX", "DBSIZE") == [":1", ":1", ":1"])

            let running = try startImport(endingIn: "last")
            var seen: Set<[String]> = []
            _ = await eventually {
                seen.insert((try? await ask("LLEN \(key)", "DBSIZE")) ?? [])
                return !running.process.isRunning
            }
            #expect(await running.end().status == 0)
            #expect(seen.isSubset(of: [[":1", ":1"], [":\(count)", ":1"]]), "\(seen)")
            #expect(try await ask("LLEN \(key)", "TTL \(key)", "DBSIZE") == [":\(count)", ":-1", ":1"])
        }
    }

    @Test func aRunningRedisIsCopiedWithItsTTLs() async throws {
        try await Scratch.withCluster { scratch in
            let port = try #require(PortCheck.freeBasePort(nodes: 1)) + 1
            let redis = try await scratch.redis(
                port: port, ["--requirepass", "sesame", "--rename-command", "INFO", ""])
            defer { kill(redis.process.processIdentifier, SIGKILL) }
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

            let all = try await scratch.run("import --from redis://:sesame@127.0.0.1:\(port) --ttl never", status: 65)
            #expect(all.output.contains("5 written, 1 failed"))
            #expect(try await askRedis(door, ["SELECT 2", "TTL s", "TTL h"], lines: 3) == ["+OK", ":-1", ":-1"])

            // Without the password it never synchronises.
            let replica = try await scratch.redis(port: port + 1_000, ["--replicaof", "127.0.0.1", "\(port)"])
            defer { kill(replica.process.processIdentifier, SIGKILL) }
            let refused = try await scratch.run("import --from redis://127.0.0.1:\(port + 1_000)", status: 1)
            #expect(refused.errors.contains("is a replica"))

            try await scratch.run("credentials init creds --config .coterie/cluster.yaml --password-cost 4")
            let (node, secured) = ("creds/nodes/n1/node", port + 1_100)
            let flags =
                "--tls-port \(secured) --tls-ca-cert-file creds/ca.pem --tls-cert-file \(node).pem --tls-key-file \(node).key"
            let demanding = try await scratch.redis(port: 0, flags.split(separator: " ").map(String.init))
            defer { kill(demanding.process.processIdentifier, SIGKILL) }
            let line = "import --from rediss://127.0.0.1:\(secured) --from-ca creds/ca.pem"
            #expect(try await scratch.run(line, status: 69).errors.contains("--from-cert"))
            try await scratch.run("\(line) --from-cert \(node).pem --from-key \(node).key")
        }
    }

    @Test func allOfARedisClusterIsCopiedThroughOneNode() async throws {
        try await Scratch.withCluster(nodes: 1) { scratch in
            let base = try #require(PortCheck.freeBasePort(nodes: 2))
            var servers: [RunningCommand] = []
            defer { for server in servers { kill(server.process.processIdentifier, SIGKILL) } }
            for (node, slots) in [(1, "0 8191"), (2, "8192 16383")] {
                let flags =
                    "--cluster-enabled yes --cluster-port \(base + 1_000 + node) --cluster-config-file \(node).conf"
                servers.append(try await scratch.redis(port: base + node, flags.split(separator: " ").map(String.init)))
                _ = try await askRedis(base + node, ["CLUSTER ADDSLOTSRANGE \(slots)"], lines: 1)
            }
            let line = "import --from redis://127.0.0.1:\(base + 1)"
            #expect(try await scratch.run(line, status: 1).errors.contains("no primary for some slots"))
            _ = try await askRedis(base + 1, ["CLUSTER MEET 127.0.0.1 \(base + 2) \(base + 1_002)"], lines: 1)
            // Each node takes its share, and redirects the rest.
            let writes = (0 ..< 100).map { "SET k\($0) v" }
            for node in 1 ... 2 {
                try #require(
                    await eventually {
                        let answers = try? await askRedis(base + node, writes, lines: writes.count)
                        return answers?.allSatisfy { $0 == "+OK" || $0.hasPrefix("-MOVED") } == true
                    })
            }
            #expect(try await scratch.run(line).output.contains("100 written"))
        }
    }
}
