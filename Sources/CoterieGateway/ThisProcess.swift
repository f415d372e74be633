// What the operating system tells of the node's process.

import Foundation

package enum ThisProcess {
    package static var id: Int { Int(getpid()) }

    /// Nil where the system does not tell. Blocks for some tens of microseconds.
    package static var residentBytes: Int? {
        // proc_pid_statm(5): the second number is the resident pages.
        let pages = FileManager.default.contents(atPath: "/proc/self/statm").flatMap {
            String(decoding: $0, as: UTF8.self).split(separator: " ").dropFirst().first.flatMap { Int($0) }
        }
        return pages.map { $0 * Int(getpagesize()) }
    }

    /// What `uname -srm` prints.
    package static let system: String = {
        func text(_ field: some BitwiseCopyable) -> String {
            withUnsafeBytes(of: field) { String(decoding: $0.prefix { $0 != 0 }, as: UTF8.self) }
        }
        var names = utsname()
        uname(&names)
        return "\(text(names.sysname)) \(text(names.release)) \(text(names.machine))"
    }()
}
