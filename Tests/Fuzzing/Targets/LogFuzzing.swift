// Opens a store whose one segment holds the input as its records, and reads all that it finds.

import CoteriePrimitives
import NIOCore
import Synchronization

@testable import CoterieStorage

enum LogFuzzing {
    private static let segment: UInt32 = 1

    static func open(_ records: [UInt8]) {
        var bytes = [UInt8](repeating: 0, count: LogFormat.segmentHeaderLength) + records
        bytes.withUnsafeMutableBytes { raw in
            SegmentHeader(number: segment, previous: 0, previousLength: 0).write(to: raw)
            mendChecksums(raw)
        }
        guard let engine = try? LogEngine.open(disk: MemoryDisk([LogFormat.file(of: segment): bytes]), secret: 1)
        else { return }
        for group in engine.groups {
            for key in engine.keys(in: group, from: ByteBuffer(), limit: .max) { _ = engine.get(group, key) }
        }
        for name in engine.metadataNames { _ = engine.metadata(name) }
        engine.checkInvariants()
    }

    /// A fuzzer cannot guess checksums. A record keeps a wrong one where that begins with 0xFF.
    private static func mendChecksums(_ raw: UnsafeMutableRawBufferPointer) {
        let view = UnsafeRawBufferPointer(raw)
        var start = LogFormat.segmentHeaderLength
        while start + LogFormat.recordHeadLength <= raw.count,
            let kind = RecordKind(rawValue: raw[start + 4] & RecordHead.kindMask)
        {
            let record = ParsedRecord(head: RecordHead(kind, in: view, at: start), start: start)
            var head = record.head
            guard start + LogFormat.recordHeadLength + record.head.keyLength <= raw.count else { return }
            if start + record.head.length <= raw.count, raw[start + 16] != 0xff {
                head.bodyChecksum = RecordHead.bodyChecksum(
                    record.body(in: view), UnsafeRawBufferPointer(start: nil, count: 0))
            }
            if raw[start] != 0xff {
                Array(record.key(in: view)).withUnsafeBytes {
                    head.write(
                        key: $0, to: UnsafeMutableRawBufferPointer(rebasing: raw[start...]), segment: segment,
                        offset: UInt32(start))
                }
            }
            start += record.head.length
        }
    }

    /// Each pair of record kinds, as two batches.
    static var seeds: [[UInt8]] {
        let records = (1 ... 7).map { (kind: UInt8) -> [UInt8] in
            [0, 0, 0, 0, kind | RecordHead.first | RecordHead.last, 3, 0, 0, 1, 0, 0, 0, 2, 0, 0, 0, 0, 0, 0, 0]
                + "kvv".utf8
        }
        return records.flatMap { first in records.map { first + $0 } }
    }
}

private final class MemoryDisk: Disk {
    private let files: Mutex<[String: [UInt8]]>

    init(_ files: [String: [UInt8]]) { self.files = Mutex(files) }

    private func bytes(of file: String) throws(DiskError) -> [UInt8] {
        guard let bytes = files.withLock({ $0[file] }) else { throw .notFound(file) }
        return bytes
    }

    func list() -> [String] { files.withLock { $0.keys.sorted() } }
    func size(of file: String) throws(DiskError) -> UInt64 { UInt64(try bytes(of: file).count) }
    func append(_ bytes: ByteBuffer, to file: String) {
        files.withLock { $0[file, default: []] += bytes.readableBytesView }
    }
    func fsync(_ file: String) {}
    func read(_ file: String, at offset: UInt64, count: Int) throws(DiskError) -> ByteBuffer {
        ByteBuffer(bytes: try bytes(of: file).dropFirst(Int(offset)).prefix(count))
    }
    func readNow(_ file: String, at offset: UInt64, count: Int) -> ByteBuffer? {
        try? read(file, at: offset, count: count)
    }
    func cache(_ file: String, at offset: UInt64, count: Int) {}
    func truncate(_ file: String, to size: UInt64) {
        files.withLock { $0[file] = $0[file].map { Array($0.prefix(Int(size))) } }
    }
    func rewind(_ file: String) { truncate(file, to: 0) }
    func rename(_ file: String, to target: String) { files.withLock { $0[target] = $0.removeValue(forKey: file) } }
    func remove(_ file: String) { files.withLock { $0[file] = nil } }
    func freeBytes() -> Int? { nil }
}
