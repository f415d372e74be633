// What a change of the members has moved, against what it had to: a scan that began anew after a crash would show here.

import CoterieHTTP

/// Counts what nodes take over, through their restarts.
struct Arrivals: Sendable {
    private struct Figures {
        var objects = 0
        var bytes = 0
        var keys = 0
    }

    /// By node, as it told last. One that joins begins with nothing.
    private var told: [String: Figures] = [:]
    private let keysBefore: [String: Int]
    private(set) var objects = 0
    private(set) var bytes = 0

    /// - Parameter before: from where is counted. For `least`: all members, while nothing moves and nothing is left of an earlier move.
    init(before: [NodeStatus]) {
        for status in before { told[status.node] = Self.figures(of: status) }
        keysBefore = told.mapValues(\.keys)
    }

    private static func figures(of status: NodeStatus) -> Figures {
        Figures(
            objects: status.counters["objects_taken_over"] ?? 0, bytes: status.counters["bytes_taken_over"] ?? 0,
            keys: status.storage["keys"] ?? 0)
    }

    /// - Returns: the bytes that have come to each of these since it was seen last.
    @discardableResult
    mutating func see(_ statuses: [NodeStatus]) -> [String: Int] {
        var came: [String: Int] = [:]
        for status in statuses {
            let now = Self.figures(of: status)
            var last = told.updateValue(now, forKey: status.node) ?? Figures()
            // A process that was restarted counts from zero.
            if now.bytes < last.bytes { last = Figures() }
            objects += now.objects - last.objects
            bytes += now.bytes - last.bytes
            came[status.node] = now.bytes - last.bytes
        }
        return came
    }

    /// Its next life counts from zero. What came since the last look is not counted.
    mutating func wasKilled(_ node: String) {
        told[node]?.objects = 0
        told[node]?.bytes = 0
    }

    /// The keys that nodes have more than before: no fewer objects can have moved.
    var least: Int { told.reduce(0) { $0 + max(0, $1.value.keys - (keysBefore[$1.key] ?? 0)) } }

    var text: String {
        "\(grouped(objects)) objects came, \(PlanText.size(bytes)); their nodes have \(grouped(least)) keys more"
    }
}
