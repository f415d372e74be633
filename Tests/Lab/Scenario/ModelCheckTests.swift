// The lab's model finds the staleness of production's code in virtual time, also with late copies, zones and local quorums.

import CoterieExperimentCommands
import CoteriePrimitives
import CoterieRing
import Testing

@Suite struct ModelCheckTests {
    private static let reads = 400

    private func rows(at times: [Int64], _ change: (inout ModelCheck) -> Void) async throws -> [ModelCheck.Row] {
        var check = ModelCheck(times: times.map { .milliseconds($0) }, reads: Self.reads)
        check.latency = "lnkd-ssd"
        change(&check)
        let rows = try await check.run()
        for row in rows {
            // Three standard deviations of so few reads, and the one point that the model may be off.
            let allowed = 3 * (row.predicted * (1 - row.predicted) / Double(Self.reads)).squareRoot() + 0.01
            #expect(row.reads == Self.reads && abs(row.difference) < allowed, "\(row)")
        }
        return rows
    }

    @Test func aThirdCopyIsSentLate() async throws {
        let late = try await rows(at: [5, 25]) { $0.w = .count(2) }
        #expect(late[0].predicted > 0.25 && late[1].predicted < 0.01)
        let atOnce = try await rows(at: [5]) { ($0.w, $0.patience) = (.count(2), .zero) }
        #expect(atOnce[0].predicted < 0.01)
    }

    @Test func aLocalQuorumIsStaleInTheOtherZoneUntilTheWriteHasCrossed() async throws {
        let rows = try await rows(at: [20, 60]) {
            ($0.r, $0.w, $0.zones, $0.zoneDelay) = (.localQuorum, .localQuorum, 2, .milliseconds(50))
        }
        #expect(rows[0].predicted > 0.4 && rows[1].predicted < 0.01)
    }
}
