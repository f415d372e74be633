// What a change of the members has moved, against what it had to: a scan that began anew after a crash would show here.

import CoterieAPI
import CoterieCommandSupport

/// Counts what nodes take over, through their restarts.
package struct Arrivals: Sendable {
    private struct Figures {
        /// An incarnation without the count of identities taken within the process.
        var process: Substring
        var objects: Int
        var bytes: Int
        var keys: Int

        init(_ status: NodeStatus) {
            process = status.incarnation.prefix { $0 != "." }
            objects = status.counters["objects_taken_over"] ?? 0
            bytes = status.counters["bytes_taken_over"] ?? 0
            keys = status.storage["keys"] ?? 0
        }
    }

    /// By node, as it told last.
    private var told: [String: Figures] = [:]
    private let keysBefore: [String: Int]
    private let began: ContinuousClock.Instant
    package private(set) var objects = 0
    private(set) var bytes = 0

    /// - Parameter before: from where is counted. For `least`: all members, while nothing moves and nothing is left of an earlier move.
    package init(before: [NodeStatus], at now: ContinuousClock.Instant = .now) {
        for status in before { told[status.node] = Figures(status) }
        keysBefore = told.mapValues(\.keys)
        began = now
    }

    /// A process that is seen for the first time is counted from zero if it is younger than the count, else from here. What came to
    /// one between the last look and its end is not counted.
    /// - Returns: the bytes that have come to each of these since it was seen last.
    @discardableResult
    package mutating func see(_ statuses: [NodeStatus], at now: ContinuousClock.Instant = .now) -> [String: Int] {
        var came: [String: Int] = [:]
        for status in statuses {
            let figures = Figures(status)
            var last = told.updateValue(figures, forKey: status.node)
            if last?.process != figures.process {
                last = .milliseconds(status.uptimeMilliseconds) > now - began ? figures : nil
            }
            let fresh = figures.bytes - (last?.bytes ?? 0)
            objects += figures.objects - (last?.objects ?? 0)
            bytes += fresh
            came[status.node] = fresh
        }
        return came
    }

    /// The keys that nodes have more than before: no fewer objects can have moved.
    var least: Int { told.reduce(0) { $0 + max(0, $1.value.keys - (keysBefore[$1.key] ?? 0)) } }

    package var text: String {
        "\(grouped(objects)) objects came, \(PlanText.size(bytes)); their nodes have \(grouped(least)) keys more"
    }
}
