// A plan for people: what moves, who has how much before and after, and what a failing zone would do meanwhile.

import CoterieCommandSupport
import CoterieRing

/// Renders a plan's report as lines.
struct PlanText {
    let report: PlanReport
    let output: Output

    /// At most so many pairs of members are listed.
    static let mostTransfers = 12

    var lines: [String] { summary + [""] + members + transfers + zones + notes }

    /// How many slots move, and what that takes.
    var summary: [String] {
        let title = "\(report.cluster), from epoch \(report.epoch): "
        guard report.moves > 0 else { return [title + "no slot moves"] }
        let least = report.moves == report.leastMoves ? "the fewest possible" : "at least \(report.leastMoves) must"
        var line = title + "\(report.moves) of \(report.slots) slots move, \(least)"
        if report.steps > 1 { line += ", in \(report.steps) steps" }
        guard let bytes = report.bytes, let milliseconds = report.milliseconds else { return [line] }
        return [line, "about \(Self.size(bytes)) are sent, in \(LocalStatusTable.uptime(Int64(milliseconds))) or more"]
    }

    private var members: [String] {
        let hasZones = report.zones.count > 1
        let hasWeights = Set(report.members.map(\.weight)).count > 1
        var titles: [(String, Columns.Alignment)] = [("NODE", .left), ("", .left)]
        if hasZones { titles.append(("ZONE", .left)) }
        if hasWeights { titles.append(("WEIGHT", .right)) }
        titles += [
            ("SLOTS", .right), ("THEN", .right), ("SHARE", .right), ("FIRST", .right), ("THEN", .right),
            ("TAKES", .right), ("GIVES", .right),
        ]
        var columns = Columns(titles)
        for member in report.members {
            var cells = [member.name, styled(member.change)]
            if hasZones { cells.append(member.zone) }
            if hasWeights { cells.append("\(member.weight)") }
            columns.add(
                cells + [
                    "\(member.slotsBefore)", "\(member.slotsAfter)", LocalStatusTable.decimal(member.share, digits: 1),
                    "\(member.firstBefore)", "\(member.firstAfter)", "\(member.takes)", "\(member.gives)",
                ])
        }
        return columns.lines(on: output)
    }

    private func styled(_ change: PlanReport.Member.Change) -> String {
        switch change {
        case .stays: "stays"
        case .joins: output.styled("joins", .green)
        case .leaves: output.styled("leaves", .yellow)
        case .lost: output.styled("lost", .red)
        }
    }

    private var transfers: [String] {
        guard !report.transfers.isEmpty else { return [] }
        let hasSizes = report.bytes != nil
        var columns = Columns(
            [("FROM", .left), ("TO", .left), ("SLOTS", .right)] + (hasSizes ? [("SIZE", .right)] : []))
        for transfer in report.transfers.prefix(Self.mostTransfers) {
            let from = transfer.isRebuild ? "the others (\(transfer.from) is lost)" : transfer.from
            columns.add([from, transfer.to, "\(transfer.slots)"] + (transfer.bytes.map { [Self.size($0)] } ?? []))
        }
        let more = report.transfers.count - Self.mostTransfers
        return [""] + columns.lines(on: output) + (more > 0 ? ["and \(more) more pairs (--json has them)"] : [])
    }

    /// Only where there are zones, and one of them matters.
    private var zones: [String] {
        guard report.zones.count > 1 else { return [] }
        let risky = report.zones.filter { $0.before + $0.during + $0.after > 0 }
        guard !risky.isEmpty else {
            return ["", "any one zone may fail at any time: every partition keeps a majority of its slots"]
        }
        var columns = Columns([
            ("WITHOUT A MAJORITY IF", .left), ("NOW", .right), ("MEANWHILE", .right), ("THEN", .right),
        ])
        for zone in risky {
            columns.add(["\(zone.name) fails", "\(zone.before)", "\(zone.during)", "\(zone.after)"])
        }
        return [""] + columns.lines(on: output)
    }

    private var notes: [String] {
        report.notes.isEmpty ? [] : [""] + report.notes.map { output.styled("note: ", .yellow) + $0 }
    }

    /// `812 B`, `1.5 MiB`.
    static func size(_ bytes: Int) -> String {
        let units = ["B", "KiB", "MiB", "GiB", "TiB"]
        var value = Double(bytes)
        var unit = 0
        while value >= 1024, unit + 1 < units.count {
            value /= 1024
            unit += 1
        }
        return "\(LocalStatusTable.decimal(value, digits: unit == 0 || value >= 100 ? 0 : 1)) \(units[unit])"
    }
}
