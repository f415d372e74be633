// `coterie bench` on real nodes: what it counts has happened, through each door. Nothing here is about speed.

import CoterieHTTP
import CoterieLoad
import CoterieRing
import Foundation
import NIOCore
import Testing

@testable import CoterieCommandSupport
@testable import CoterieExperimentCommands
@testable import CoterieOperatingCommands

@Suite(.serialized) struct BenchTests {
    /// What is looked at of `--json`.
    private struct Report: Decodable {
        struct Row: Decodable {
            let operations: Int
            let perSecond, max: Double
        }
        struct Outcomes: Decodable { let ok, notFound, notApplied, unknown: Int }
        struct Refusal: Decodable { let code, example: String }

        let get, put: Row?
        let outcomes: Outcomes
        let errors: [Refusal]
        let maxSiblings: Int
    }

    private func bench(_ words: String, in scratch: Scratch) async throws -> Report {
        let arguments = ("bench --json --warmup 0 " + words).split(separator: " ").map(String.init)
        let ran = try await Binary.run(arguments, in: scratch)
        try #require(!ran.output.isEmpty, "\(words): \(ran.errors)")
        return try JSONDecoder().decode(Report.self, from: Data(ran.output.utf8))
    }

    @Test func whatIsPutThroughADoorIsThere() async throws {
        try await Scratch.withCluster { scratch in
            let member = try scratch.cluster().members[0]
            for door in LoadProtocol.allCases {
                let common = "--door \(door) --bucket b/\(door) --keys 10 --value-size 300 --count 200 --threads 2"
                let before = try await bench("\(common) --workload get --no-preload", in: scratch)
                #expect(before.outcomes.ok == 200 && before.outcomes.notFound == 200, "\(door)")
                let puts = try await bench("\(common) --workload put --blind --w all", in: scratch)
                #expect(puts.put?.operations == 200 && puts.get == nil && puts.errors.isEmpty, "\(door)")
                let after = try await bench("\(common) --workload get --no-preload --r 1 --rate 1000", in: scratch)
                #expect(after.outcomes.ok == 200 && after.outcomes.notFound == 0, "\(door)")
                #expect((after.maxSiblings > 1) == (door == .native), "\(door)")
            }
            // As others see it.
            let port = LocalCluster.respPort(beside: member.peer)
            #expect(try await askRedis(port, ["STRLEN b/redis:k7"], lines: 1) == [":300"])
            for door in ["riak", "http"] {
                let read = HTTPCall(endpoint: member.http, path: "/types/lww/buckets/b%2F\(door)/keys/k7")
                #expect(try await read.perform().body.readableBytes == 300, "\(door)")
            }
            let ofSiblings = "--type default --bucket b/native --keys 10 --workload get --no-preload --count 200"
            let most = try await bench(ofSiblings, in: scratch).maxSiblings
            for door in ["riak", "http"] {
                #expect(try await bench("--door \(door) \(ofSiblings)", in: scratch).maxSiblings == most, "\(door)")
            }
        }
    }

    @Test func quorumsAndRefusalsPassEachDoor() async throws {
        try await Scratch.withCluster { scratch in
            for door in LoadProtocol.allCases {
                for flags in ["--workload get --r 4", "--workload put --w 4", "--workload put --dw 4"] {
                    let refused = try await bench(
                        "--door \(door) \(flags) --keys 10 --no-preload --count 5", in: scratch)
                    #expect(refused.outcomes.ok == 0 && refused.outcomes.notApplied == 5, "\(door) \(flags)")
                    #expect(refused.errors.first?.example.contains("4") == true, "\(door) \(flags)")
                }
            }
        }
    }

    @Test func theWorkloadsOfYCSBDoWhatTheySay() async throws {
        try await Scratch.withCluster { scratch in
            // One at a time: nothing is concurrent, so a sibling would come of a put without its context.
            let alone = "--keys 20 --connections 1 --pipeline 1"
            let changed = try await bench("--workload ycsb-f --count 300 \(alone)", in: scratch)
            #expect((70 ... 130).contains(changed.put?.operations ?? 0) && changed.maxSiblings == 1)
            // Twice: the second run inserts other keys.
            for _ in 0 ..< 2 {
                let inserted = try await bench("--workload ycsb-d --count 400 --keys 20", in: scratch)
                #expect((5 ... 40).contains(inserted.put?.operations ?? 0))
                #expect(inserted.outcomes.notFound == 0 && inserted.maxSiblings == 1)
            }
        }
    }

    @Test func burstsArriveWholeAndAtTheRate() async throws {
        try await Scratch.withCluster(nodes: 1) { scratch in
            let report = try await bench(
                "--door redis --workload get --no-preload --rate 1000 --burst 37 --duration 1s", in: scratch)
            #expect(report.outcomes.ok.isMultiple(of: 37) && (500 ... 2_000).contains(report.outcomes.ok))
        }
    }

    @Test func aRunEndsThoughANodeIsSilent() async throws {
        try await Scratch.withCluster { scratch in
            #expect(try await Binary.run(["local", "pause", "n3"], in: scratch).status == 0)
            let report = try await bench(
                "--door riak --node n3 --workload put --keys 10 --connections 2 --pipeline 3 --timeout 200ms --count 6",
                in: scratch)
            #expect(report.outcomes.ok == 0 && report.outcomes.unknown == 6)
            #expect(report.errors.map(\.code) == ["timeout"])
        }
    }

    /// Else a run that stands still would show no failure, and the latencies of its good moments.
    @Test func whatHangsAtTheEndIsCounted() async throws {
        try await Scratch.withCluster { scratch in
            #expect(try await Binary.run(["local", "pause", "n3"], in: scratch).status == 0)
            // One connection to each node.
            let load = "--door riak --workload put --no-preload --connections 3 --pipeline 2 --timeout 2s"
            for end in ["--duration 200ms", "--duration 200ms --warmup 100ms", "--count 20", "--count 20 --rate 200"] {
                let report = try await bench("\(load) \(end)", in: scratch)
                #expect(report.outcomes.unknown >= 2 && report.errors.map(\.code) == ["timeout"], "\(end)")
            }
        }
    }

    @Test func whatIsAnsweredAfterTheEndAddsToNoRate() async throws {
        try await Scratch.withCluster(["--allow-faults"]) { scratch in
            #expect(try await Binary.run(["local", "fault", "delay", "n1", "n2", "600ms"], in: scratch).status == 0)
            let load = "--door riak --node n1 --workload put --w all --no-preload --connections 1 --pipeline 3"
            let puts = try #require(try await bench("\(load) --duration 500ms", in: scratch).put)
            #expect(puts.operations == 3 && puts.perSecond == 0 && puts.max >= 600_000)
        }
    }

    /// With so long a delay the debug build is fast enough for writes to wait for each other.
    @Test func writesThatWaitForEachOtherAreAnsweredAndOutliveTheirNode() async throws {
        try await Scratch.withCluster(["--commit-delay", "5ms"]) { scratch in
            let common = "--door redis --keys 200 --no-preload --blind --connections 40"
            for (count, loop) in [(8_000, ""), (3_000, "--rate 1500")] {
                let puts = try await bench("\(common) --node n1 --workload put --count \(count) \(loop)", in: scratch)
                #expect(puts.outcomes.ok == count && puts.errors.isEmpty, "\(puts)")
            }
            #expect(try await Binary.run(["local", "kill", "n1"], in: scratch).status == 0)
            let gets = try await bench("\(common) --node n3 --workload get --count 2000", in: scratch)
            #expect(gets.outcomes.ok == 2_000 && gets.outcomes.notFound == 0, "\(gets)")
        }
    }

    @Test func aDoorThatIsNotThereIsNamed() async throws {
        try await Scratch.withCluster(nodes: 1) { scratch in
            let member = try scratch.cluster().members[0]
            let other = [
                "bench", "--door", "redis", "--node", "localhost:\(member.http.port)", "--w", "1", "--keys", "10",
            ]
            let foreign = try await Binary.run(other, in: scratch)
            #expect(foreign.status != 0 && foreign.errors.contains("does not speak the redis protocol"))
            #expect(try await Binary.run(["local", "kill", "n1"], in: scratch).status == 0)
            let nobody = try await Binary.run(["bench", "--door", "riak", "--keys", "10"], in: scratch)
            #expect(nobody.status != 0 && nobody.errors.contains("nothing listens there"), "\(nobody.errors)")
        }
    }
}
