// A disk in memory whose work on the event loop is not counted: on a real disk, that is the kernel's share.

import CoterieSimulation
import CoterieStorage
import NIOCore

/// The calls that may block run on threads, and nothing is counted there.
final class UncountedDisk: Disk {
    private let files = SimulatedDisk(seed: 1)

    /// How many records the log has, as opening a copy of it tells.
    func countRecords() throws -> Int {
        let copy = SimulatedDisk(seed: 1)
        for name in try files.list() { copy.place(files.content(of: name) ?? [], in: name) }
        return try LogEngine.open(disk: copy).openingReport.replayedRecords
    }

    func append(_ bytes: ByteBuffer, to file: String) throws(DiskError) {
        try Callgrind.uncounted { () throws(DiskError) in try files.append(bytes, to: file) }
    }

    func readNow(_ file: String, at offset: UInt64, count: Int) -> ByteBuffer? {
        Callgrind.uncounted { files.readNow(file, at: offset, count: count) }
    }

    func read(_ file: String, at offset: UInt64, count: Int) throws(DiskError) -> ByteBuffer {
        try files.read(file, at: offset, count: count)
    }

    func list() throws(DiskError) -> [String] { try files.list() }
    func size(of file: String) throws(DiskError) -> UInt64 { try files.size(of: file) }
    func fsync(_ file: String) throws(DiskError) { try files.fsync(file) }
    func truncate(_ file: String, to size: UInt64) throws(DiskError) { try files.truncate(file, to: size) }
    func rewind(_ file: String) throws(DiskError) { try files.rewind(file) }
    func rename(_ file: String, to target: String) throws(DiskError) { try files.rename(file, to: target) }
    func remove(_ file: String) throws(DiskError) { try files.remove(file) }
}
