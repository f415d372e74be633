// The change feed and TTLs on real processes: through the command line, HTTP and the Swift client.

import CoterieTestSupport
import CoterieClient
import Foundation
import NIOCore
import NIOHTTP1
import Testing

@testable import CoterieCommandSupport
@testable import CoterieOperatingCommands

extension Scratch {
    @discardableResult
    fileprivate func run(_ line: String, status: Int32 = 0) async throws -> String {
        let ran = try await Binary.run(line.split(separator: " ").map(String.init), in: self)
        try #require(ran.status == status, "\(line): \(ran.output)\(ran.errors)")
        return status == 0 ? ran.output : ran.errors
    }

    fileprivate func ask(_ method: HTTPMethod, _ path: String, _ body: String = "", _ headers: (String, String)...)
        async throws -> HTTPAnswer
    {
        try await HTTPCall(
            endpoint: try cluster().members[1].http, method: method, path: path,
            headers: [("Content-Type", "application/json")] + headers, body: ByteBuffer(string: body),
            timeout: .seconds(30)
        ).perform()
    }
}

@Suite(.serialized) struct WatchTests {
    @Test func aSwiftViewFollowsABucketAcrossAKilledNode() async throws {
        try await Scratch.withCluster { scratch in
            try await CoterieClient.with(configuration: .init(seeds: try scratch.cluster().members.map(\.peer))) {
                client in
                let stock = client.bucket("stock")
                var (view, saved) = ([ByteBuffer: [Content]](), FeedCursor?.none)
                func catchUp() async throws -> [String] {
                    for try await batch in stock.changes(from: saved.map { .cursor($0) } ?? .snapshot) {
                        for change in batch.changes { view[change.key] = change.isDeleted ? nil : try change.values }
                        saved = batch.cursor
                        if batch.isCaughtUp { break }
                    }
                    saved = saved.flatMap { FeedCursor($0.description) }
                    return view.keys.map { String(buffer: $0) }.sorted()
                }
                for name in ["milk", "tea"] { try await stock.put(name, "1", options: RequestOptions(w: .all)) }
                #expect(try await catchUp() == ["milk", "tea"])
                try await stock.delete("milk")
                try await scratch.run("local kill n1")
                try await stock.put("jam", "1")
                try await stock.put("ice", "1", options: RequestOptions(ttl: .seconds(1)))
                #expect(await becomes(["jam", "tea"]) { try await catchUp() })

                let tags = client.bucket("tags", type: "sets")
                try await tags.set("post").add("swift")
                var changes = tags.changes(from: .snapshot).makeAsyncIterator()
                #expect(try await changes.next()?.changes.isEmpty == true)
                let change = try #require(try await changes.next()?.changes.first)
                #expect(try change.value(as: ReplicatedSet.self) == [ByteBuffer(string: "swift")])
                #expect(throws: CoterieError.self) { try change.values }
            }
        }
    }

    @Test func theCommandPrintsEveryTypeAndRefusesWhatIsNoCursor() async throws {
        try await Scratch.withCluster { scratch in
            for line in [
                "put b a\u{1b} x --w all", "put b a\u{1b} y --w all", "put b other z", "counter incr b n 7 --w all",
            ] {
                try await scratch.run(line)
            }
            let siblings = try await scratch.run("watch b --snapshot --once --prefix a --cursor-file c")
            #expect([#""a\u001b"\#t"x" | "y"\#n"#, #""a\u001b"\#t"y" | "x"\#n"#].contains(siblings))
            #expect(try await scratch.run("watch b --once --prefix a --cursor-file c") == "")
            #expect(try await scratch.run("watch b --type counters --snapshot --once") == "n\t7\n")
            #expect(
                try await scratch.run("watch b --once --cursor-file c", status: 64).contains("another bucket or prefix")
            )

            // More elements than a key's own object holds.
            let members = (100 ..< 400).map { "m\($0)" }
            let redis = LocalCluster.respPort(beside: try scratch.cluster().members[0].peer)
            let watch = "watch redis --type redis --snapshot --once --cursor-file r"
            func shown(_ names: [String]) -> String { "[" + names.map { "\"\($0)\"" }.joined(separator: ",") + "]" }
            _ = try await askRedis(redis, ["RPUSH big " + members.joined(separator: " ")], lines: 1)
            _ = try await askRedis(redis, ["SADD all " + members.joined(separator: " ")], lines: 1)
            let lines = try await scratch.run(watch).split(separator: "\n").map(String.init)
            #expect(Set(lines) == ["all\t" + shown(members), "big\t" + shown(members)])
            _ = try await askRedis(redis, ["SADD all m400"], lines: 1)
            var json = ""
            #expect(
                await eventually {
                    json += (try? await scratch.run(watch + " --json")) ?? ""
                    return json.contains(#""redisType":"set","value":"# + shown(members + ["m400"]))
                })
            #expect(!json.contains("fetch"))

            try scratch.write("no cursor!", to: "c")
            #expect(try await scratch.run("watch b --once --cursor-file c", status: 65).contains("holds no cursor"))
        }
    }

    @Test func aStreamOverHTTPResumesFromACursorAndEndsWithItsReason() async throws {
        try await Scratch.withCluster { scratch in
            try await scratch.run("watch b --once --cursor-file c")
            try await scratch.run("put b k first --w all")
            let polls = {
                try await scratch.ask(.GET, "/stats").text.firstMatch(of: /feed_polls":(\d+)/).flatMap { Int($0.1) }
                    ?? 0
            }
            let before = try await polls()
            async let stream = scratch.ask(.POST, "/buckets/b/changes", scratch.read("c"))
            #expect(await eventually { (try? await polls()) ?? 0 > before + 1 })
            #expect(try await scratch.ask(.PUT, "/buckets/b/props", #"{"props":{"feed":"off"}}"#).status == 204)
            let events = try await stream.text.components(separatedBy: "\n\n").filter { $0.hasPrefix("event: ") }
            #expect(
                events.first?.hasPrefix("event: change\ndata: {") == true && events[0].contains(#""value":"first""#))
            #expect(events.dropFirst().first?.hasPrefix(#"event: cursor\#ndata: {"caughtUp":true,"cursor":""#) == true)
            #expect(events.last?.hasPrefix("event: error") == true && events.last?.contains("switched off") == true)
            #expect(
                events.allSatisfy { $0.hasSuffix("}\nid: 0") }, "a client that reconnects can be told from a new one")

            #expect(try await scratch.ask(.DELETE, "/buckets/b/props").status == 204)
            #expect(try await scratch.ask(.POST, "/buckets/b/changes", scratch.read("c")).status == 410)
            #expect(try await scratch.ask(.GET, "/buckets/b/changes", "", ("Last-Event-ID", "0")).status == 400)
        }
    }

    @Test func deadlinesComeFromWritesAndBucketsAndSurviveAnExportAndABackup() async throws {
        let store = try Scratch()
        func hasDeadline(_ cluster: Scratch, _ line: String) async throws -> Bool {
            try await cluster.run(line + " --json").contains(#""expires""#)
        }
        try await Scratch.withCluster { scratch in
            #expect(try await scratch.ask(.PUT, "/buckets/b/props", #"{"props":{"ttl":"1h"}}"#).status == 204)
            #expect(try await scratch.ask(.GET, "/buckets/b/props").text.contains(#""ttl":"1h""#))
            for path in ["default", "never?ttl=never", "short?ttl=1ms"] {
                #expect(try await scratch.ask(.PUT, "/buckets/b/keys/" + path, "1").status == 204)
            }
            #expect(try await scratch.ask(.PUT, "/buckets/b/keys/k?ttl=30", "1").text.contains("such as 30s"))
            #expect(
                try await scratch.ask(.PUT, "/types/redis/props", #"{"props":{"ttl":"1h"}}"#).text.contains("EXPIRE"))
            try await scratch.run("set add b tags x --ttl 1h")
            #expect(
                try await scratch.ask(.GET, "/types/sets/buckets/b/datatypes/tags").header("X-Coterie-Expires") != nil)
            #expect(try await scratch.run("keys b").split(separator: "\n").sorted() == ["default", "never"])
            for type in ["default", "sets"] {
                try await scratch.run("export b \(type).jsonl --type \(type)")
                try await scratch.run("import copy \(type).jsonl --type \(type)")
            }
            try await scratch.run("backup create \(store.path)/saved")
        }
        try await Scratch.withCluster(nodes: 1) { scratch in
            try await scratch.run("backup restore \(store.path)/saved")
            for bucket in ["b", "copy"] {
                #expect(try await hasDeadline(scratch, "get \(bucket) default"))
                #expect(try await !hasDeadline(scratch, "get \(bucket) never"))
                #expect(try await hasDeadline(scratch, "set members \(bucket) tags"))
                try await scratch.run("get \(bucket) short", status: 3)
            }
        }
    }
}
