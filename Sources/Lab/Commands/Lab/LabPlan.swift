// A measurement on a real cluster, fully decided.

import CoterieClient
import CoterieHistory
import CoterieLab
import CoterieLatency
import CoterieLoad
import CoteriePrimitives
import CoterieRing
import CoterieWire

/// What each setting of a sweep is measured with. A value.
struct LabPlan: Sendable {
    var workload = RequestMix.a
    /// Keys at the beginning; inserts add some.
    var keys = 100
    var valueSize = 100
    /// Requests a second.
    var rate = 300.0
    var duration = TimeSpan.seconds(10)
    var timeout = TimeSpan.seconds(5)
    var seed: UInt64 = 1
    /// Whether every request is written down, and every key read from all replicas in the end.
    var keepsHistory = false
    /// Each request comes from one of these zones, each entry as likely. Empty: clients have no zone.
    var clientZones: [String] = []

    /// How many requests may be under way: what comes on top is counted as refused.
    static let maxInFlight = 20_000

    func target(_ members: [Member], in zone: String?) -> LoadTarget {
        var settings = ClientSettings()
        settings.zone = zone
        settings.name = "coterie lab"
        settings.maxPending = Self.maxInFlight
        settings.maxInFlightPerConnection = Self.maxInFlight
        // What is measured is one request, not the better of two.
        settings.hedgeAfter = nil
        var target = LoadTarget(.native, members: members)
        target.settings = settings
        return target
    }

    func options(_ setting: QuorumSetting) -> RequestOptions {
        var options = RequestOptions()
        (options.r, options.w) = setting.quorums
        options.sloppy = setting.sloppy
        options.timeout = timeout
        if setting.isOrdered { options.ordered = .all }
        return options
    }
}

/// What was counted for one setting.
struct LabRecord: Sendable {
    var reads = LatencyCounts()
    var writes = LatencyCounts()
    var curve = FreshnessCurve()
    /// Of reads that came after another one, which may have repaired what they saw.
    var repairedCurve = FreshnessCurve()
    /// Reads by how many acknowledged writes they missed, and by how many values they showed; the last for all beyond.
    var behind = [Int](repeating: 0, count: 9)
    var siblings = [Int](repeating: 0, count: 33)
    var oldestMissed = 0.0
    /// Keys whose last acknowledged write no replica had in the end; nil where nobody looked.
    var lost: Int?
    var errors: [String: Int] = [:]
    /// All requests, also those that only look how soon a write is seen.
    var requests = 0
    var slices: [TimeSlice] = []
    var cost = SettingCost()
    var faults: [NotedFault] = []
    var history: History?
    var own = OwnTimes()
    /// When the measurement began.
    var owners: KeyOwners?

    /// - Parameter begin: how long after the beginning the request was due, in milliseconds.
    mutating func ended(_ isAnswered: Bool, dueAfter begin: Double) {
        let index = max(0, Int(begin / TimeSlice.length))
        while slices.count <= index { slices.append(TimeSlice()) }
        if isAnswered { slices[index].answered += 1 } else { slices[index].failed += 1 }
    }

    mutating func answered(isRead: Bool, after milliseconds: Double) {
        if isRead { reads.record(milliseconds) } else { writes.record(milliseconds) }
    }

    /// - Parameter isProbe: whether the read was made for the curve, and not by the workload.
    mutating func judged(_ verdict: StalenessLedger.Verdict, showing values: Int, isProbe: Bool) {
        if !isProbe {
            behind[min(verdict.behind, behind.count - 1)] += 1
            siblings[min(values, siblings.count - 1)] += 1
            oldestMissed = max(oldestMissed, Double(verdict.age) / 1e6)
        }
        let isFresh = verdict.behind == 0
        if let after = verdict.afterWrite { curve.record(after: Double(after) / 1e6, isFresh: isFresh) }
        if let after = verdict.afterWriteAndRead { repairedCurve.record(after: Double(after) / 1e6, isFresh: isFresh) }
    }
}

/// What processes take by themselves, in milliseconds: for the model. Disks have good and bad seconds, so that a few say little.
struct OwnTimes: Sendable {
    /// From sending a request to its answer.
    private(set) var reads: [Double] = []
    private(set) var writes: [Double] = []
    /// How late timers are.
    private(set) var wakes: [Double] = []
    private static let most = 100_000

    mutating func answered(after time: Double, isRead: Bool) {
        if isRead { Self.add(time, to: &reads) } else { Self.add(time, to: &writes) }
    }

    mutating func woke(_ time: Double) { Self.add(time, to: &wakes) }

    private static func add(_ time: Double, to times: inout [Double]) { if times.count < most { times.append(time) } }
}
