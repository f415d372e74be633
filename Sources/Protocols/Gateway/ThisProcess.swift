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

    /// The most that was resident at once; nil where the system does not tell.
    package static var peakResidentBytes: Int? {
        // proc_pid_status(5). The peak of getrusage(2) includes that of the process which has started this one.
        let status = FileManager.default.contents(atPath: "/proc/self/status") ?? Data()
        let line = String(decoding: status, as: UTF8.self).split(separator: "\n").first { $0.hasPrefix("VmHWM:") }
        return line.flatMap { Int(String($0).filter(\.isNumber)) }.map { $0 << 10 }
    }

    /// The CPU time of all threads, in microseconds.
    package static var cpuMicroseconds: (user: Int, system: Int) {
        var usage = rusage()
        // RUSAGE_SELF, which has another type on each system.
        getrusage(0, &usage)
        func microseconds(_ time: timeval) -> Int { Int(time.tv_sec) * 1_000_000 + Int(time.tv_usec) }
        return (microseconds(usage.ru_utime), microseconds(usage.ru_stime))
    }

    /// The CPU time of the calling thread, in nanoseconds. Takes a system call.
    package static var threadNanoseconds: Int64 {
        var time = timespec()
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
        return Int64(time.tv_sec) * 1_000_000_000 + Int64(time.tv_nsec)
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
