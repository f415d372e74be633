// When a log is read into memory in blocks, and whether there is room for that.

import NIOCore
import Testing

@testable import CoterieServer

@Suite struct ReadAroundTests {
    private let start = NIODeadline.uptimeNanoseconds(5_000_000_000)

    /// The next miss of this second is one too many.
    private func provoked(blockBytes: Int = 1_000) -> ReadAround {
        var around = ReadAround(blockBytes: blockBytes)
        for _ in 0 ..< ReadAround.toleratedMisses { #expect(around.missed(7, at: start) == nil) }
        return around
    }

    @Test func blocksAreReadOneAtATime() {
        var around = provoked()
        #expect(around.missed(2_345, at: start) == 2_000)
        #expect(around.missed(7_000, at: start) == nil)
        around.end(hadMemory: true)
        #expect(around.missed(7_000, at: start) == 7_000)
    }

    @Test func aBlockIsNotReadAgainForWhoMissedItWhileItCame() {
        var around = provoked()
        #expect(around.missed(2_345, at: start) == 2_000)
        around.end(hadMemory: true)
        #expect(around.missed(2_999, at: start) == nil)
        let later = (0 ... ReadAround.toleratedMisses).compactMap { _ in around.missed(2_999, at: start + .seconds(1)) }
        #expect(later == [2_000])
    }

    @Test func missesOfAnotherSecondDoNotCount() {
        var around = provoked()
        #expect(around.missed(2_345, at: start + .seconds(1)) == nil)
    }

    @Test func withoutMemoryItIsAskedForOnceASecond() {
        var around = provoked()
        _ = around.missed(0, at: start)
        around.end(hadMemory: false)
        #expect(around.missed(0, at: start + .milliseconds(999)) == nil)
        let blocks = (0 ... ReadAround.toleratedMisses).compactMap { _ in around.missed(0, at: start + .seconds(1)) }
        #expect(blocks == [0])
    }

    @Test func itCanBeTurnedOff() {
        var around = provoked(blockBytes: 0)
        #expect(around.missed(2_345, at: start) == nil)
    }
}

@Suite struct FreeMemoryTests {
    private func isAmple(free: Int = 500, group: String = "0::/", _ more: [String: String] = [:]) -> Bool {
        let machine = [
            "/proc/meminfo": "MemTotal:     800 kB\nMemFree:      \(free) kB\nMemAvailable: 700 kB\n",
            "/proc/self/cgroup": group + "\n",
        ]
        return FreeMemory { machine[$0] ?? more[$0].map { $0 + "\n" } }.isAmple
    }

    @Test func whatOtherFilesTakeIsNotFree() {
        #expect(isAmple(free: 100) && !isAmple(free: 99))
    }

    @Test func aSystemThatDoesNotTellHasNone() {
        #expect(!FreeMemory { _ in nil }.isAmple)
    }

    /// The own group, one above it, and the root, which in a container is the container's.
    @Test(arguments: ["/a/b", "/a", ""], [(used: 700, isAmple: true), (used: 701, isAmple: false)])
    func everyLimitCounts(place: String, use: (used: Int, isAmple: Bool)) {
        let second = "/sys/fs/cgroup\(place)/memory"
        for (limit, other) in [("max", "high"), ("high", "max")] {
            let files = ["\(second).\(limit)": "800", "\(second).\(other)": "max", "\(second).current": "\(use.used)"]
            #expect(isAmple(group: "0::/a/b", files) == use.isAmple)
        }
        let first = "/sys/fs/cgroup/memory\(place)/memory"
        let files = ["\(first).limit_in_bytes": "800", "\(first).usage_in_bytes": "\(use.used)"]
        #expect(isAmple(group: "5:cpu:/c\n4:memory:/a/b\n0::/", files) == use.isAmple)
    }

    #if os(Linux)
        /// Its files say that they are empty.
        @Test func theSystemsOwnFilesAreRead() {
            #expect(FreeMemory().text("/proc/meminfo")?.contains("MemFree:") == true)
        }
    #endif
}
