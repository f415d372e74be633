// Conditions and operation ids on real nodes: over HTTP, Riak's protocol, the command line and the Swift client.

import CoterieTestSupport
import CoterieClient
import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore
import NIOHTTP1
import Testing

@testable import CoterieCommandSupport
@testable import CoterieOperatingCommands

@Suite(.serialized) struct OrderedClientTests {
    @Test func conditionsHaveOneWinnerAndRetriesCountOnce() async throws {
        try await Scratch.withCluster { scratch in
            let nodes = Nodes(members: try scratch.cluster().members)
            try await raceOverHTTP(nodes)
            try await raceOverRiak(nodes)
            try await repeatOverHTTP(nodes)
            try await useTheCommandLine(scratch)
            try await CoterieClient.with(configuration: .init(seeds: nodes.members.map(\.peer))) { client in
                try await countVisits(client, in: "profiles", times: 200)
                try await switchOrderingOff(nodes, client)
                try await lock(client)
            }
            try await loseTheMajority(nodes, scratch)
        }
    }

    private func raceOverHTTP(_ nodes: Nodes) async throws {
        for race in 0 ..< 100 {
            let path = "/types/\(race % 2 == 0 ? "default" : "lww")/buckets/names/keys/\(race)"
            var condition = ("If-None-Match", "*")
            for _ in 1 ... 2 {
                let answers = try await nodes.race(race) { [condition] in
                    try await nodes.ask($0, .PUT, path, [condition], body: "from \($0)")
                }
                try #require(answers.map(\.status).sorted() == [204, 412], "\(condition): \(answers.map(\.text))")
                #expect(
                    answers.allSatisfy { $0.header("X-Coterie-Receipt")?.contains("ordered=true; position=") == true })
                let read = try await nodes.ask(race + 2, .GET, path)
                #expect(read.status == 200 && read.text == "from \(race + (answers[0].status == 204 ? 0 : 1))")
                condition = ("If-Match", try #require(read.header("ETag")))
            }
            guard race % 10 == 0 else { continue }
            let deletes = try await nodes.race(race) { [condition] in
                try await nodes.ask($0, .DELETE, path, [condition])
            }
            #expect(deletes.map(\.status).sorted() == [204, 404])
        }
    }

    private func raceOverRiak(_ nodes: Nodes) async throws {
        for race in 0 ..< 25 {
            let first = try await nodes.race(race) { try await nodes.riakPut($0, "\(race)", vclock: nil) }
            try #require(first.sorted() == ["match_found", "stored"])
            let vclock = try await nodes.ask(race, .GET, "/buckets/riak/keys/\(race)").header("X-Riak-Vclock")
            let second = try await nodes.race(race) { try await nodes.riakPut($0, "\(race)", vclock: vclock) }
            try #require(second.sorted() == ["modified", "stored"])
        }
    }

    private func repeatOverHTTP(_ nodes: Nodes) async throws {
        var locations: Set<String?> = []
        for node in 0 ..< 3 {
            let id = [("X-Coterie-Operation-Id", "order-1")]
            #expect(try await nodes.ask(node, .PUT, "/buckets/orders/keys/1", id, body: "tea").status == 204)
            locations.insert(
                try await nodes.ask(node, .POST, "/buckets/orders/keys", id, body: "tea").header("Location"))
        }
        #expect(locations.count == 1)
        for path in ["/buckets/orders/keys/1"] + locations.compactMap(\.self) {
            #expect(try await nodes.ask(0, .GET, path + "?r=all").status == 200, "\(path)")
        }

        let (set, id) = ("/types/sets/buckets/users/datatypes/online", [("X-Coterie-Operation-Id", "login-1")])
        #expect(try await nodes.ask(0, .POST, set, id, body: #"{"add":"ada"}"#).status == 204)
        let removal = try await nodes.ask(1, .POST, set + "?w=all", body: #"{"remove":"ada"}"#)
        #expect(removal.status == 204 && removal.header("X-Coterie-Receipt")?.contains("ordered") == false)
        #expect(try await nodes.ask(2, .POST, set, id, body: #"{"add":"ada"}"#).status == 204)
        #expect(try await nodes.ask(0, .GET, set + "?r=all").status == 404)
        #expect(try await nodes.ask(1, .POST, set, body: #"{"remove":"ada"}"#).status == 409)
    }

    private func useTheCommandLine(_ scratch: Scratch) async throws {
        func run(_ line: String) async throws -> Ran {
            try await Binary.run(line.split(separator: " ").map(String.init), in: scratch)
        }
        let won = try await run("put locks report worker-1 --if-absent --receipt")
        #expect(won.status == 0 && won.errors.contains("ordered  at position"), "\(won.errors)")
        #expect(try await run("put locks report worker-2 --if-absent").status == 6)
        #expect(try await run("bcounter add stock lamps 9").status == 0)
        for node in ["n1", "n2"] {
            let taken = try await run("bcounter take stock lamps 2 --operation-id sale-1 --node \(node)")
            #expect(taken.status == 0, "\(taken.errors)")
        }
        #expect(try await run("bcounter get stock lamps --ordered all").output == "7\n")
    }

    private func countVisits(_ client: CoterieClient, in bucket: String, times: Int) async throws {
        struct Profile: Codable {
            var name: String
            var visits: Int
        }

        let profiles = client.bucket(bucket).values(of: Profile.self)
        try await withThrowingDiscardingTaskGroup { group in
            for _ in 1 ... times {
                group.addTask {
                    try await profiles.update("alice") { profile in
                        Profile(name: profile?.name ?? "Alice", visits: (profile?.visits ?? 0) + 1)
                    }
                }
            }
        }
        #expect(try await profiles.get("alice").only?.visits == times)
    }

    private func switchOrderingOff(_ nodes: Nodes, _ client: CoterieClient) async throws {
        let set = try await nodes.ask(0, .PUT, "/buckets/loose/props", body: #"{"props":{"ordered":"off"}}"#)
        try #require(set.status == 204)
        for node in 0 ..< 3 {
            let isKnown = await eventually {
                (try? await nodes.ask(node, .GET, "/buckets/loose/props").text.contains(#""ordered":"off""#)) == true
            }
            try #require(isKnown)
        }
        #expect(try await !client.bucket("loose").put("k", "v", condition: .absent).receipt.isOrdered)
        try await countVisits(client, in: "loose", times: 20)
    }

    /// The manual's example, and then a holder that was taken for dead.
    private func lock(_ client: CoterieClient) async throws {
        struct Report: Codable {
            var text: String
            var token: UInt64
        }
        struct StaleToken: Error {}

        let locks = client.bucket("locks")
        let reports = client.bucket("reports").values(of: Report.self)

        func publish(_ text: String, under lock: Stored) async throws {
            try await reports.update("daily") { report in
                guard let token = lock.receipt.position, token >= report?.token ?? 0 else { throw StaleToken() }
                return Report(text: text, token: token)
            }
        }

        let lock = try await locks.put("daily", "worker-1", condition: .absent)
        try await publish("all is well", under: lock)
        try await locks.delete("daily", condition: .unchanged(since: lock.context))

        let paused = try await locks.put("daily", "worker-2", condition: .absent)
        let held = await #expect(throws: CoterieError.self) {
            try await locks.put("daily", "worker-3", condition: .absent)
        }
        #expect(held?.code == .preconditionFailed && held?.outcome == .notApplied)
        let seen = try await locks.get("daily")
        let taken = try await locks.put("daily", "worker-3", condition: .unchanged(since: seen.context))
        try await publish("new", under: taken)
        await #expect(throws: StaleToken.self) { try await publish("old", under: paused) }
        await #expect(throws: CoterieError.self) {
            try await locks.delete("daily", condition: .unchanged(since: paused.context))
        }
        #expect(try await reports.get("daily").only?.text == "new")
        try await locks.delete("daily", condition: .unchanged(since: taken.context))
    }

    private func loseTheMajority(_ nodes: Nodes, _ scratch: Scratch) async throws {
        let (key, set) = ("/buckets/names/keys/taken", "/types/sets/buckets/users/datatypes/away")
        #expect(try await nodes.ask(0, .PUT, key + "?w=all", body: "v").status == 204)
        for node in ["n2", "n3"] {
            try #require(try await Binary.run(["local", "kill", node], in: scratch).status == 0)
        }
        let alone = "?r=1&w=1&timeout=1000"
        let absent = [("If-None-Match", "*")]
        #expect(try await nodes.ask(0, .PUT, key + alone, absent, body: "w").status == 503)
        #expect(try await nodes.ask(0, .DELETE, key + alone, [("If-Match", "other")]).status == 503)
        #expect(try await nodes.ask(0, .POST, set + alone, body: #"{"remove":"ada"}"#).status == 503)
        #expect(try await nodes.ask(0, .PUT, key + alone, body: "w").status == 204)
        for change in [#"{"add":"ada"}"#, #"{"remove":"ada"}"#] {
            #expect(try await nodes.ask(0, .POST, set + alone, body: change).status == 204)
        }
    }
}

/// The members of a cluster, by any number: it is taken modulo their count.
private struct Nodes {
    let members: [Member]

    /// Asks two neighbours at once.
    func race<Answer: Sendable>(_ node: Int, _ ask: @Sendable (Int) async throws -> Answer) async throws -> [Answer] {
        async let first = ask(node)
        async let second = ask(node + 1)
        return try await [first, second]
    }

    func ask(
        _ node: Int, _ method: HTTPMethod, _ path: String, _ headers: [(String, String)] = [], body: String = ""
    ) async throws -> HTTPAnswer {
        try await HTTPCall(
            endpoint: members[node % members.count].http, method: method, path: path,
            headers: [("Content-Type", "application/json")] + headers, body: ByteBuffer(string: body),
            timeout: .seconds(30)
        ).perform()
    }

    /// Stores with if_not_modified, or without a vclock with if_none_match. Returns the error's message, or "stored".
    func riakPut(_ node: Int, _ key: String, vclock: String?) async throws -> String {
        var body = ByteBuffer(integer: UInt8(11))
        body.writeField(1, string: "riak")
        body.writeField(2, string: key)
        if let vclock { body.writeField(3, string: vclock) }
        body.writeField(4) { $0.writeField(1, string: "from \(node)") }
        body.writeField(vclock == nil ? 10 : 9, varint: 1)
        var frame = ByteBuffer(integer: UInt32(body.readableBytes))
        frame.writeImmutableBuffer(body)
        let answer = try await askRiak(LocalCluster.riakPort(beside: members[node % members.count].peer), [frame])
        // The frame's length and code; of an error then the tag and the length of its message.
        guard answer.getInteger(at: 4) != UInt8(12) else { return "stored" }
        return answer.getInteger(at: 6, as: UInt8.self).flatMap { answer.getString(at: 7, length: Int($0)) } ?? ""
    }
}
