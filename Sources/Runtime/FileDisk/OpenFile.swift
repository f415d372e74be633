// A file's descriptor, and how a file ends that has no name any more.
//
// The last `close` of such a file frees all its blocks at once. Where the disk is told of them (`discard`), every fsync waits for that:
// 30 ms for a segment of the log. So it is cut down piece by piece first, as by RocksDB's `DeleteScheduler`. A crash meanwhile leaves
// nothing of it to be seen.

import CCoterieSystem
import NIOCore

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// An open file; closed with the last reference.
final class OpenFile: Sendable {
    let number: Int32

    /// Bytes that are freed at once.
    static let piece: off_t = 1 << 20
    private static let pause = TimeAmount.milliseconds(2)

    init(_ number: Int32) {
        self.number = number
        coterie_skip_access_times(number)
    }

    deinit { close(number) }

    /// How many names it has, and how many bytes; nil where the system does not tell.
    var status: (names: Int, size: off_t)? {
        var status = stat()
        return fstat(number, &status) == 0 ? (Int(status.st_nlink), status.st_size) : nil
    }

    /// Frees its blocks with pauses. Not of a file that still has a name, such as a backup's link.
    func dwindle(while hasTime: (_ sizeAtFirst: Int) -> Bool) {
        guard let status, status.names == 0 else { return }
        for size in stride(from: (status.size - 1) / Self.piece * Self.piece, to: 0, by: -Int(Self.piece)) {
            guard hasTime(Int(status.size)), retrying({ ftruncate(number, size) }) == 0 else { return }
            coterie_sleep(Self.pause.nanoseconds)
        }
    }
}
