// `coterie local status` for people: one line a node. The live view adds what happened between two looks.

import CoterieAPI
import CoterieCommandSupport
import CoteriePrimitives

/// Renders a status as lines.
package struct LocalStatusTable {
    package let output: Output

    package init(output: Output) {
        self.output = output
    }

    /// The lines, with rates where `rates` has them (requests a second, by node).
    package func lines(of status: LocalStatus, rates: [String: Double]? = nil) -> [String] {
        var titles: [(String, Columns.Alignment)] = [("NODE", .left), ("STATE", .left), ("PID", .right)]
        if rates != nil { titles.append(("REQ/S", .right)) }
        titles += [
            ("GET p50", .right), ("p99", .right), ("PUT p50", .right), ("p99", .right), ("KEYS", .right),
            ("UP", .right), ("PEER", .left), ("HTTP", .left),
        ]
        var columns = Columns(titles)
        for node in status.nodes {
            var cells = [node.name, state(of: node), node.pid.map { "\($0)" } ?? "-"]
            if let rates { cells.append(rates[node.name].map(Self.rate) ?? "-") }
            let latencies = node.status?.latencies ?? [:]
            // All that Redis' clients write are updates.
            for kinds in [["get"], ["put", "update"]] {
                let summary = kinds.compactMap { latencies[$0] }.filter { $0.count > 0 }.max { $0.count < $1.count }
                cells.append(summary.map { Self.microseconds($0.p50) } ?? "-")
                cells.append(summary.map { Self.microseconds($0.p99) } ?? "-")
            }
            cells.append(node.status?.storage["keys"].map { "\($0)" } ?? "-")
            cells.append(node.status.map { Self.uptime($0.uptimeMilliseconds) } ?? "-")
            cells += [node.addresses.peer, node.addresses.http]
            columns.add(cells)
        }
        return columns.lines(on: output)
    }

    /// The state, what the node does where it does not serve, and what is wrong with its disk.
    private func state(of node: LocalStatus.Node) -> String {
        guard node.state == .alive, let status = node.status else { return styled(node.state) }
        let remarks = [status.service == "serving" ? nil : status.service, status.disk.map { "disk \($0)" }]
        return ([styled(.alive)] + remarks.compactMap { $0.map { output.styled($0, .yellow) } }).joined(separator: ", ")
    }

    private func styled(_ state: LocalStatus.State) -> String {
        switch state {
        case .alive: output.styled(state.rawValue, .green)
        case .suspect, .paused: output.styled(state.rawValue, .yellow)
        case .dead: output.styled(state.rawValue, .red)
        case .stopped: output.styled(state.rawValue, .dim)
        }
    }

    /// `850us`, `1.3ms`, `2.10s`.
    package static func microseconds(_ count: Int) -> String {
        switch count {
        case ..<1_000: "\(count)us"
        case ..<10_000: "\(Self.decimal(Double(count) / 1_000, digits: 2))ms"
        case ..<1_000_000: "\(Self.decimal(Double(count) / 1_000, digits: 1))ms"
        default: "\(Self.decimal(Double(count) / 1_000_000, digits: 2))s"
        }
    }

    package static func rate(_ perSecond: Double) -> String {
        perSecond >= 10 || perSecond == 0 ? "\(Int(perSecond.rounded()))" : decimal(perSecond, digits: 1)
    }

    /// `12s`, `3m05s`, `2h10m`, `4d02h`.
    package static func uptime(_ milliseconds: Int64) -> String {
        func two(_ number: Int64) -> String { number < 10 ? "0\(number)" : "\(number)" }
        let seconds = milliseconds / 1_000
        switch seconds {
        case ..<60: return "\(seconds)s"
        case ..<3_600: return "\(seconds / 60)m\(two(seconds % 60))s"
        case ..<86_400: return "\(seconds / 3_600)h\(two(seconds / 60 % 60))m"
        default: return "\(seconds / 86_400)d\(two(seconds / 3_600 % 24))h"
        }
    }

    package static func decimal(_ number: Double, digits: Int) -> String {
        var scale = 1
        for _ in 0 ..< digits { scale *= 10 }
        let scaled = Int((number * Double(scale)).rounded())
        guard digits > 0 else { return "\(scaled)" }
        let fraction = String(scaled % scale)
        return "\(scaled / scale)." + String(repeating: "0", count: digits - fraction.count) + fraction
    }
}
