// How far the handover of slots is, from one look after another: what is left, how fast it goes, how long it may take.

import CoterieAPI
import CoterieCommandSupport
import CoteriePrimitives

/// What a look at the cluster shows of the slots that move.
struct HandoverProgress: Codable, Hashable, Sendable {
    /// A member that takes slots over.
    struct Node: Codable, Hashable, Sendable {
        var name: String
        /// Slots that were to come when the watch began or the plan was committed, and those that are still to come.
        var slots: Int
        var left: Int
        /// Objects with their keys that came in the last second, in bytes.
        var bytesPerSecond: Int
        /// At the pace since the watch began; absent while nothing can be told.
        var millisecondsLeft: Int64?
        /// What holds it up, as it says itself.
        var waits: [String]
    }

    var epoch: UInt64
    var slots: Int
    var left: Int
    /// All bytes that came since the watch began.
    var bytes: Int
    var millisecondsLeft: Int64?
    var nodes: [Node]

    var isOver: Bool { left == 0 }
}

/// Makes progress of looks.
struct HandoverMeter {
    private struct Seen {
        var slots = 0
        var left = 0
        var rate = 0
    }

    private var arrivals: Arrivals?
    private var seen: [String: Seen] = [:]
    private var first: ContinuousClock.Instant?
    private var last: ContinuousClock.Instant?

    /// - Parameter arrivals: what was counted before the first look; nil: counting begins with that.
    init(after arrivals: Arrivals? = nil) { self.arrivals = arrivals }

    /// - Parameter statuses: what members say of themselves; who does not answer keeps its last figures.
    mutating func look(
        _ layout: LayoutDescription, _ statuses: [NodeStatus], at now: ContinuousClock.Instant
    ) -> HandoverProgress {
        let began = first ?? now
        first = began
        let span = last.map { ($0.duration(to: now)).seconds }
        last = now
        var arrivals = arrivals ?? Arrivals(before: statuses, at: now)
        let came = arrivals.see(statuses, at: now)
        self.arrivals = arrivals
        for member in layout.members { see(member, came[member.name], span) }
        let elapsed = began.duration(to: now).seconds
        let nodes = seen.keys.sorted().compactMap { name -> HandoverProgress.Node? in
            guard let own = seen[name], own.slots > 0 else { return nil }
            let waits = statuses.first { $0.node == name }?.waiting.filter { $0.what.hasPrefix("taking over") } ?? []
            return HandoverProgress.Node(
                name: name, slots: own.slots, left: own.left, bytesPerSecond: own.rate,
                millisecondsLeft: Self.left(own.slots, own.left, elapsed), waits: waits.map { "\($0.what): \($0.why)" })
        }
        let (slots, left) = (nodes.map(\.slots).reduce(0, +), nodes.map(\.left).reduce(0, +))
        return HandoverProgress(
            epoch: layout.epoch, slots: slots, left: left, bytes: arrivals.bytes,
            millisecondsLeft: Self.left(slots, left, elapsed), nodes: nodes)
    }

    private mutating func see(_ member: LayoutDescription.Member, _ came: Int?, _ span: Double?) {
        var own = seen[member.name] ?? Seen()
        own.left = member.arriving ?? 0
        own.slots = max(own.slots, own.left)
        if let came, let span, span > 0 { own.rate = Int(Double(came) / span) }
        seen[member.name] = own
    }

    private static func left(_ slots: Int, _ left: Int, _ elapsed: Double) -> Int64? {
        guard left < slots, elapsed > 0 else { return left == 0 ? 0 : nil }
        return Int64(elapsed * 1_000 * Double(left) / Double(slots - left))
    }
}

/// Progress for people: a bar for each node that takes slots over.
struct HandoverText {
    let output: Output

    func lines(of progress: HandoverProgress) -> [String] {
        var columns = Columns([
            ("TAKES OVER", .left), ("", .left), ("SLOTS", .right), ("BYTES/S", .right), ("TIME LEFT", .right),
        ])
        for node in progress.nodes {
            columns.add([
                node.name, output.styled(Self.bar(done: node.slots - node.left, of: node.slots), .green),
                "\(node.slots - node.left)/\(node.slots)", PlanText.size(node.bytesPerSecond),
                Self.time(node.millisecondsLeft),
            ])
        }
        return columns.lines(on: output) + waits(of: progress) + [summary(of: progress)]
    }

    func waits(of progress: HandoverProgress) -> [String] {
        progress.nodes.flatMap { node in
            node.waits.prefix(3).map { output.styled("  \(node.name) waits, ", .yellow) + $0 }
        }
    }

    func summary(of progress: HandoverProgress) -> String {
        let done = progress.slots - progress.left
        let time = progress.isOver ? "" : ", \(Self.time(progress.millisecondsLeft)) left"
        return "epoch \(progress.epoch): \(done) of \(progress.slots) slots handed over, "
            + "\(PlanText.size(progress.bytes)) of objects came\(time)"
    }

    private static func time(_ milliseconds: Int64?) -> String { milliseconds.map(LocalStatusTable.uptime) ?? "?" }

    /// Twenty places wide.
    static func bar(done: Int, of all: Int) -> String {
        let filled = all > 0 ? done * 20 / all : 20
        return String(repeating: "█", count: filled) + String(repeating: "░", count: 20 - filled)
    }
}
