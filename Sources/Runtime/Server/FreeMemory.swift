// Whether the system has memory that nothing uses, not even its cache of files. Of Linux: proc_meminfo(5), and cgroups(7) in both
// versions, for a container's files count towards its limit.

import Foundation

/// Asks the system. Blocks for some tens of microseconds.
package struct FreeMemory: Sendable {
    /// The text of a file; nil where there is none.
    var text: @Sendable (_ path: String) -> String? = { path in
        FileManager.default.contents(atPath: path).map { String(decoding: $0, as: UTF8.self) }
    }

    /// The most bytes that this process can have: the machine's memory, or the limit of a control group.
    package static var capacity: Int {
        FreeMemory().groups.map(\.limit).reduce(Int(clamping: ProcessInfo.processInfo.physicalMemory), min)
    }

    /// Whether an eighth is free of the machine's memory, and of every limit that this process is under. False where the system does
    /// not tell.
    var isAmple: Bool {
        guard let lines = text("/proc/meminfo")?.split(separator: "\n") else { return false }
        func kibibytes(_ name: String) -> Int? {
            lines.first { $0.hasPrefix(name) }?.split(separator: " ").lazy.compactMap { Int($0) }.first
        }
        guard let all = kibibytes("MemTotal:"), let free = kibibytes("MemFree:") else { return false }
        return ([(limit: all, used: all - free)] + groups).allSatisfy { $0.limit - $0.used >= $0.limit / 8 }
    }

    /// Bytes of the control groups that limit memory: this process's own, and those above.
    private var groups: [(limit: Int, used: Int)] {
        var found: [(limit: Int, used: Int)] = []
        for line in text("/proc/self/cgroup")?.split(separator: "\n") ?? [] {
            let fields = line.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
            guard fields.count == 3, let files = Files(controllers: fields[1]) else { continue }
            // A container sees its own group at the root.
            let names = fields[2].split(separator: "/")
            for depth in 0 ... names.count {
                let directory = files.root + names.prefix(depth).map { "/\($0)" }.joined()
                guard let limit = files.limits.compactMap({ number("\(directory)/\($0)") }).min(),
                    let used = number("\(directory)/\(files.used)")
                else { continue }
                found.append((limit, used))
            }
        }
        return found
    }

    /// Nil also of "max", which is no limit.
    private func number(_ path: String) -> Int? { text(path).flatMap { Int($0.prefix { $0 != "\n" }) } }

    /// Where a hierarchy of groups tells of memory.
    private struct Files {
        let root: String
        let limits: [String]
        let used: String

        init?(controllers: Substring) {
            if controllers.isEmpty {
                (root, limits, used) = ("/sys/fs/cgroup", ["memory.max", "memory.high"], "memory.current")
            } else if controllers.split(separator: ",").contains("memory") {
                (root, limits, used) = ("/sys/fs/cgroup/memory", ["memory.limit_in_bytes"], "memory.usage_in_bytes")
            } else {
                return nil
            }
        }
    }
}
