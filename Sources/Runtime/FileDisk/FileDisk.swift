// A directory of the file system as a `Disk`: plain files, appended to, read at offsets, fsynced.
//
// Threads: the event loop calls `readNow`; the write, read and background lanes call everything else, side by side. The
// table of open descriptors is behind a lock that is held for a dictionary access only, never over a system call that
// may block; a descriptor is closed when the last call that uses it has ended, so a file may be removed while it is
// read.
//
// Durability: `fsync` is fdatasync on the file (F_FULLFSYNC on Darwin) and, for a name that is new, fsync of the
// directory; renames and removals fsync the directory before they return. On Darwin these are F_FULLFSYNC too.
//
// A file is grown ahead of its end by zeros (`FileExtent`). The room is given back when the file is truncated or renamed, or
// the disk is closed; only a crash leaves it behind the end. A file that was rewound keeps its room when it is renamed.

import CCoterieSystem
import CoteriePrimitives
import CoterieStorage
import NIOCore
import Synchronization

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// A directory, locked for this process as long as the object lives.
public final class FileDisk: Disk {
    /// The file whose lock says that the directory is in use; it holds the process's number as text.
    public static let lockFile = "lock"

    /// For so long after a write of the log more are expected, and work in the background makes pauses for them.
    package static let busyAfterWrite = TimeAmount.milliseconds(50)

    public let directory: String
    private let directoryDescriptor: Int32
    let lockDescriptor: Int32
    private let table: Mutex<DescriptorTable>

    /// Opens and locks a directory, creating it in its parent where it does not exist.
    ///
    /// Throws `.locked` naming the process that has it open, or `.io` where the directory cannot be written.
    /// At most `maxDescriptors` files are kept open.
    public init(directory: String, maxDescriptors: Int = 512) throws(DiskError) {
        precondition(maxDescriptors >= 1, "at least one file must be open, not \(maxDescriptors)")
        guard PrivateFiles.makeDirectory(directory) else { throw diskError(directory) }
        let descriptor = openDirectory(directory)
        guard descriptor >= 0 else { throw diskError(directory) }
        do throws(DiskError) {
            lockDescriptor = try DirectoryLock.take(directory, descriptor)
        } catch {
            close(descriptor)
            throw error
        }
        self.directory = directory
        directoryDescriptor = descriptor
        table = Mutex(DescriptorTable(limit: maxDescriptors))
        // Names that the last process created and had not made durable yet.
        guard PrivateFiles.sync(descriptor) else { throw Self.io(diskError(directory)) }
    }

    deinit {
        for file in table.withLock({ Array($0.extents.keys) }) { giveBackRoom(of: file) }
        DirectoryLock.release(lockDescriptor)
        close(directoryDescriptor)
    }

    /// The same error where "full" and "not found" would be misunderstood.
    static func io(_ error: DiskError) -> DiskError {
        switch error {
        case .full(let text), .notFound(let text): .io(text)
        case .io, .locked: error
        }
    }
}

extension FileDisk {
    public func list() throws(DiskError) -> [String] {
        guard let names = fileNames(in: directory) else { throw diskError(directory) }
        return names.filter { $0 != Self.lockFile }.sorted()
    }

    public func size(of file: String) throws(DiskError) -> UInt64 {
        let open = try existing(file)
        return try extent(of: file, open).end
    }

    public func append(_ bytes: ByteBuffer, to file: String) throws(DiskError) {
        let open = try openOrCreate(file)
        var extent = try extent(of: file, open)
        if let room = extent.room(for: bytes.readableBytes), !table.withLock({ $0.isNearlyFull }) {
            if writeZeros(room, to: open) {
                extent.size = max(extent.size, room.upperBound)
                table.withLock { [extent] in $0.extents[file] = extent }
            } else {
                // The disk is full: whoever appends will notice.
                _ = retrying { ftruncate(open.number, off_t(extent.size)) }
            }
        }
        // Where this fails a part may stand behind the end, in the way of nothing.
        if let number = bytes.withUnsafeReadableBytes({ writeAll(open.number, $0, at: extent.end) }) {
            throw diskError(path(file), number)
        }
        extent.wasAppended(bytes.readableBytes)
        table.withLock { [extent] in
            $0.extents[file] = extent
            $0.appendedBytes += bytes.readableBytes
        }
    }

    public func freeBytes() -> Int? {
        let free = Int(retrying { coterie_free_bytes(directoryDescriptor) })
        guard free >= 0 else { return nil }
        table.withLock { $0.isNearlyFull = free < Self.nearlyFullBytes }
        return free
    }

    /// With less free space files are not grown ahead: the zeros would take what is reserved for a checkpoint.
    private static let nearlyFullBytes = 16 << 20

    private static let zeros = ByteBuffer(repeating: 0, count: Int(FileExtent.block))

    /// Block by block; false where not all could be written.
    private func writeZeros(_ range: Range<UInt64>, to open: OpenFile) -> Bool {
        var place = range.lowerBound
        while place < range.upperBound {
            let count = Int(min(FileExtent.block - place % FileExtent.block, range.upperBound - place))
            let failure = Self.zeros.withUnsafeReadableBytes {
                writeAll(open.number, UnsafeRawBufferPointer(rebasing: $0[..<count]), at: place)
            }
            if failure != nil { return false }
            place += UInt64(count)
        }
        return true
    }

    private func extent(of file: String, _ open: OpenFile) throws(DiskError) -> FileExtent {
        if let known = table.withLock({ $0.extents[file] }) { return known }
        var status = stat()
        guard fstat(open.number, &status) == 0 else { throw diskError(path(file)) }
        return FileExtent(size: UInt64(status.st_size))
    }

    public func fsync(_ file: String) throws(DiskError) {
        let open = try existing(file)
        guard retrying({ coterie_data_sync(open.number) }) == 0 else { throw Self.io(diskError(path(file))) }
        let isNew = table.withLock {
            $0.extents[file]?.wasFsynced()
            $0.lastFsync = .now()
            return $0.newNames.remove(file) != nil
        }
        if isNew { try fsyncDirectory() }
    }

    public func read(_ file: String, at offset: UInt64, count: Int) throws(DiskError) -> ByteBuffer {
        let open = try existing(file)
        // Not the room ahead.
        let end = try extent(of: file, open).end
        let count = min(count, Int(end - min(offset, end)))
        var bytes = ByteBuffer()
        var number: Int32 = 0
        bytes.writeWithUnsafeMutableBytes(minimumWritableBytes: count) { raw in
            let read = readAll(open.number, UnsafeMutableRawBufferPointer(rebasing: raw[0 ..< count]), at: offset)
            if read < 0 { number = errno }
            return max(read, 0)
        }
        guard number == 0 else { throw diskError(path(file), number) }
        return bytes
    }

    public func readNow(_ file: String, at offset: UInt64, count: Int) -> ByteBuffer? {
        guard let open = table.withLock({ $0.find(file) }) else { return nil }
        var bytes = ByteBuffer()
        var read = 0
        bytes.writeWithUnsafeMutableBytes(minimumWritableBytes: count) { raw in
            read = retrying { coterie_read_now(open.number, raw.baseAddress, count, Int64(offset)) }
            return max(read, 0)
        }
        // Fewer bytes: the rest is not in memory, or not in the file. The blocking read tells which.
        return read == count ? bytes : nil
    }

    /// In huge pages where the system has them. Some record of one is read all the time, so it is not given up for being unused, as small
    /// ones are; and the system finds it sooner. Not where the file is appended to: each fsync would go through all of the page.
    public func cache(_ file: String, at offset: UInt64, count: Int) {
        guard let open = try? existing(file) else { return }
        let end = table.withLock { $0.extents[file]?.end } ?? .max
        if offset + UInt64(count) <= end { coterie_read_huge_pages(open.number, Int64(offset), count) }
        _ = try? read(file, at: offset, count: count)
    }

    public func truncate(_ file: String, to size: UInt64) throws(DiskError) {
        let open = try existing(file)
        guard retrying({ ftruncate(open.number, off_t(size)) }) == 0 else { throw diskError(path(file)) }
        guard PrivateFiles.sync(open.number) else { throw Self.io(diskError(path(file))) }
        table.withLock { $0.extents[file] = nil }
    }

    /// One that has another name too, such as a backup's link, is left to that.
    public func rewind(_ file: String) throws(DiskError) {
        guard let status = (try? existing(file))?.status, status.names == 1 else { return try remove(file) }
        let extent = FileExtent(rewinding: UInt64(status.size))
        table.withLock { $0.extents[file] = extent }
    }

    public func rename(_ file: String, to target: String) throws(DiskError) {
        let rewound = table.withLock { $0.extents[file] }.flatMap { $0.formerSize > 0 ? $0 : nil }
        if rewound == nil { giveBackRoom(of: file) }
        var replaced = try? existing(target)
        table.withLock {
            $0.forget(file)
            $0.forget(target)
        }
        guard renameat(directoryDescriptor, file, directoryDescriptor, target) == 0 else { throw diskError(path(file)) }
        table.withLock { $0.extents[target] = rewound }
        try fsyncDirectory()
        free(&replaced)
    }

    public func remove(_ file: String) throws(DiskError) {
        var removed = try? existing(file)
        table.withLock { $0.forget(file) }
        guard unlinkat(directoryDescriptor, file, 0) == 0 else {
            if errno == ENOENT { return }
            throw diskError(path(file))
        }
        try fsyncDirectory()
        free(&removed)
    }

    /// Of a file whose name is durably gone. One that is being read is left to its reader.
    private func free(_ file: inout OpenFile?) {
        guard isKnownUniquelyReferenced(&file) else { return }
        let before = table.withLock { $0.appendedBytes }
        file?.dwindle { size in table.withLock { $0.mayFreeSlowly(size, since: before, at: .now()) } }
    }

    /// Cuts a file back to what was appended. Durably, if it could: the file may get the name of one that has no room ahead.
    private func giveBackRoom(of file: String) {
        guard let extent = table.withLock({ $0.extents[file] }), extent.size > extent.end else { return }
        let number = openFile(directoryDescriptor, file, O_WRONLY)
        guard number >= 0 else { return }
        _ = retrying { ftruncate(number, off_t(extent.end)) }
        _ = PrivateFiles.sync(number)
        close(number)
    }

    private func path(_ file: String) -> String { "\(directory)/\(file)" }

    private func fsyncDirectory() throws(DiskError) {
        guard PrivateFiles.sync(directoryDescriptor) else { throw Self.io(diskError(directory)) }
    }

    func existing(_ file: String) throws(DiskError) -> OpenFile {
        let (known, generation) = table.withLock { ($0.find(file), $0.generation) }
        if let known { return known }
        let number = openFile(directoryDescriptor, file, O_RDWR)
        guard number >= 0 else { throw diskError(path(file)) }
        let open = OpenFile(number)
        return table.withLock { $0.insert(open, file, asOf: generation) }
    }

    private func openOrCreate(_ file: String) throws(DiskError) -> OpenFile {
        let (known, generation) = table.withLock { ($0.find(file), $0.generation) }
        if let known { return known }
        let created = openFile(directoryDescriptor, file, O_RDWR | O_CREAT | O_EXCL)
        guard created >= 0 else {
            guard errno == EEXIST else { throw diskError(path(file)) }
            return try existing(file)
        }
        let open = OpenFile(created)
        return table.withLock {
            $0.newNames.insert(file)
            return $0.insert(open, file, asOf: generation)
        }
    }
}

/// Open files by name, the least recently used given up first.
struct DescriptorTable {
    private var open: [String: (file: OpenFile, used: UInt64)] = [:]
    private var clock: UInt64 = 0
    private let limit: Int
    /// Grows with each name given up.
    private(set) var generation: UInt64 = 0
    /// Files whose name in the directory is not durable yet.
    var newNames: Set<String> = []
    /// Of files that were appended to, and neither truncated, renamed nor removed since. Each has one writer at a time.
    var extents: [String: FileExtent] = [:]
    /// Of all files.
    var appendedBytes = 0
    var lastFsync = NIODeadline.distantPast
    var isNearlyFull = false

    init(limit: Int) { self.limit = limit }

    /// A file takes its time while others fsync, but no longer than they take to append an eighth of it: whoever removes must keep
    /// pace with them.
    /// - Parameter before: `appendedBytes` when it lost its name.
    func mayFreeSlowly(_ size: Int, since before: Int, at now: NIODeadline) -> Bool {
        now < lastFsync + FileDisk.busyAfterWrite && appendedBytes - before < size / 8
    }

    mutating func find(_ name: String) -> OpenFile? {
        guard let place = open.index(forKey: name) else { return nil }
        clock &+= 1
        open.values[place].used = clock
        return open.values[place].file
    }

    /// Adds a file that was opened when `generation` was the given one. Where another thread was faster, its descriptor
    /// is returned; where a name was given up meanwhile, it may have been this one, and the file is not kept.
    mutating func insert(_ file: OpenFile, _ name: String, asOf generation: UInt64) -> OpenFile {
        if let known = find(name) { return known }
        guard generation == self.generation else { return file }
        if open.count >= limit, let oldest = open.min(by: { $0.value.used < $1.value.used })?.key {
            open[oldest] = nil
        }
        clock &+= 1
        open[name] = (file, clock)
        return file
    }

    mutating func forget(_ name: String) {
        generation += 1
        open[name] = nil
        newNames.remove(name)
        extents[name] = nil
    }
}
