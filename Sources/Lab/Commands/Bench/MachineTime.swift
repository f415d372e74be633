// What the processors did meanwhile, whoever had them. The host of a virtual machine may keep its processors standing for some
// milliseconds of each tenth of a second; whoever waits then waits for no fault of the cluster's.

import CoterieServer
import Foundation

/// Processor time of the whole machine since its start, in ticks of the kernel's.
package struct MachineTime: Sendable {
    private let all: Int
    private let idle: Int
    private let stolen: Int

    /// Nil where the system does not tell, as outside of Linux.
    package static func now() -> MachineTime? {
        guard let bytes = FileManager.default.contents(atPath: "/proc/stat") else { return nil }
        return MachineTime(stat: String(decoding: bytes, as: UTF8.self))
    }

    /// The first line of `/proc/stat` (proc_stat(5)): user, nice, system, idle, iowait, irq, softirq, steal. What follows is
    /// contained in those.
    init?(stat: String) {
        let fields = stat.prefix { $0 != "\n" }.split(separator: " ")
        let ticks = fields.dropFirst().prefix(8).compactMap { Int($0) }
        guard fields.first == "cpu", ticks.count == 8 else { return nil }
        all = ticks.reduce(0, +)
        idle = ticks[3] + ticks[4]
        stolen = ticks[7]
    }

    package func share(since before: MachineTime) -> MachineShare? {
        let span = Double(all - before.all)
        guard span > 0 else { return nil }
        let stolen = Double(stolen - before.stolen) / span
        let idle = Double(idle - before.idle) / span
        return MachineShare(busyPercent: 100 * (1 - idle - stolen), stolenPercent: 100 * stolen)
    }
}

/// Of the time of all processors.
package struct MachineShare: Encodable, Sendable {
    let busyPercent: Double
    /// When something was to run, and the machine's host ran something else.
    let stolenPercent: Double

    package var text: String {
        let busy = "CPUs \(Int(busyPercent.rounded())) % busy"
        guard stolenPercent >= 0.5 else { return busy }
        return busy + ", and \(BenchReport.decimal(stolenPercent, 1)) % of their time taken by the machine's host"
    }
}
