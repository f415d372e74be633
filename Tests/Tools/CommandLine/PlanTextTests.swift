// A plan as `coterie cluster plan` shows it.

import CoterieTestSupport
import CoteriePrimitives
import CoterieRing
import Foundation
import Testing

@testable import CoterieCommandSupport
@testable import CoterieOperatingCommands

@Suite struct PlanTextTests {
    private let output = Output(descriptor: 1, isTerminal: false, environment: [:])

    private func members(_ count: Int, zones: Int = 1) -> [Member] {
        (1 ... count).map { number in
            Member(
                number: .init(UInt32(number)), name: "n\(number)", zone: zones == 1 ? "default" : "z\(number % zones)",
                peer: Endpoint(host: "h\(number)", port: 7100 + number), http: Endpoint(host: "h", port: 8100 + number))
        }
    }

    private func lines(
        _ before: [Member], _ after: [Member], partitions: Int = 12, sizes: PlanSizes? = nil
    ) throws -> [String] {
        let layout = try Layout(
            first: ClusterDefinition(
                name: "local", partitions: partitions, replicas: 3, members: before,
                bucketTypes: [BucketType(name: "default", n: 3, kind: .siblings)]))
        return PlanText(report: try Plan(of: layout, members: after).report(sizes: sizes), output: output).lines
    }

    @Test func whoJoinsTakesItsShareOfAll() throws {
        let lines = try lines(
            members(3), members(4), sizes: PlanSizes(bytesPerSlot: 3 << 20, bytesPerSecond: 1 << 20))
        #expect(
            lines == [
                "local, from epoch 1: 9 of 36 slots move, the fewest possible, in 3 steps",
                "about 27.0 MiB are sent, in 27s or more",
                "",
                "NODE         SLOTS  THEN  SHARE  FIRST  THEN  TAKES  GIVES",
                "n1    stays     12     9    9.0      4     3      0      3",
                "n2    stays     12     9    9.0      4     3      0      3",
                "n3    stays     12     9    9.0      4     3      0      3",
                "n4    joins      0     9    9.0      0     3      9      0",
                "",
                "FROM  TO  SLOTS     SIZE",
                "n1    n4      3  9.0 MiB",
                "n2    n4      3  9.0 MiB",
                "n3    n4      3  9.0 MiB",
            ])
    }

    @Test func theDocumentationShowsARealPlan() throws {
        let lines = try lines(
            members(5), members(6), partitions: 256,
            sizes: PlanSizes(bytesPerSlot: 1 << 20, bytesPerSecond: 32 << 20))
        let page = Repository.url("docs/operating/resize.md")
        let text = try String(contentsOf: page, encoding: .utf8)
        #expect(text.contains("```\n" + lines.joined(separator: "\n") + "\n```"), "\(lines.joined(separator: "\n"))")
    }

    @Test func zonesAreNamedWhereOneMatters() throws {
        let safe = try lines(members(3, zones: 3), members(6, zones: 3))
        #expect(safe.last == "any one zone may fail at any time: every partition keeps a majority of its slots")
        let risky = try lines(members(4, zones: 2), members(6, zones: 2)).joined(separator: "\n")
        #expect(risky.contains("WITHOUT A MAJORITY IF  NOW  MEANWHILE  THEN\nz0 fails"))
    }

    @Test func aLostNodeIsNoSource() throws {
        var after = members(4)
        after[3].standing = .lost
        let text = try lines(members(4), after + [members(5)[4]]).joined(separator: "\n")
        #expect(text.contains("the others (n4 is lost)  n5"))
    }

    @Test func sizesAreReadable() {
        #expect(
            [0, 812, 1536, 200 << 20, 3 << 40].map(PlanText.size) == ["0 B", "812 B", "1.5 KiB", "200 MiB", "3.0 TiB"])
    }
}
