// One group's records in a backup, ascending by key, in blocks that are compressed one by one.
//
//     file := block*
//     block := length of the records (4 bytes), length as stored (4 bytes), the records
//
// The records (`StoredRecord`) are a zlib stream, unless both lengths are equal.

import CoterieAPI
import CoterieCommandSupport
import CoterieConfig
import CoterieFileDisk
import CoteriePrimitives
import CoterieWire
import Crypto
import Foundation
import NIOCore

/// Creates its file with the first block.
struct RecordFileWriter: ~Copyable {
    private let path: String
    private var file: FileHandle?
    private var block = ByteBuffer()
    private var digest = SHA256()
    private(set) var bytesWritten = 0

    private static let blockBytes = 256 << 10

    init(path: String) { self.path = path }

    mutating func append(_ record: StoredRecord) throws(CommandFailure) {
        record.append(to: &block)
        if block.readableBytes >= Self.blockBytes { try flush() }
    }

    /// Makes the file durable. Returns its checksum; nil if there was no record.
    mutating func finish() throws(CommandFailure) -> String? {
        if block.readableBytes > 0 { try flush() }
        guard let file else { return nil }
        guard PrivateFiles.sync(file.fileDescriptor) else { throw failure() }
        return digest.finalize().hexadecimal
    }

    private mutating func flush() throws(CommandFailure) {
        let stored = block.compressed() ?? block
        var out = ByteBuffer()
        out.writeMultipleIntegers(UInt32(block.readableBytes), UInt32(stored.readableBytes))
        out.writeImmutableBuffer(stored)
        block.clear()
        if file == nil {
            let descriptor = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, PrivateFiles.fileMode)
            guard descriptor >= 0 else { throw failure() }
            file = FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
        }
        let data = out.withUnsafeReadableBytes { Data($0) }
        do { try file?.write(contentsOf: data) } catch { throw failure(error.localizedDescription) }
        digest.update(data: data)
        bytesWritten += data.count
    }

    private func failure(_ reason: String = String(cString: strerror(errno))) -> CommandFailure {
        CommandFailure(.cannotCreate, "cannot write \(path.printable): \(reason)")
    }
}

/// Holds one block in memory.
final class RecordFileReader {
    private let path: String
    private let file: FileHandle
    private var records: ArraySlice<StoredRecord> = []
    private var isAtEnd = false

    init(path: String) throws(CommandFailure) {
        self.path = path
        guard let file = FileHandle(forReadingAtPath: path) else { throw .unreadable(path) }
        self.file = file
    }

    /// The next record, which stays the next until `advance`; nil at the end.
    func peek() throws(CommandFailure) -> StoredRecord? {
        while records.isEmpty, !isAtEnd { try readBlock() }
        return records.first
    }

    func advance() { records.removeFirst() }

    private func readBlock() throws(CommandFailure) {
        var head = try read(8)
        guard head.readableBytes > 0 else { return isAtEnd = true }
        guard let (length, storedLength) = head.readMultipleIntegers(as: (UInt32, UInt32).self),
            storedLength <= length, length <= Limits.maxMessageBytes
        else { throw .damaged(path, "a block has no valid head") }
        let stored = try read(Int(storedLength))
        guard stored.readableBytes == storedLength,
            let bytes = storedLength == length ? stored : stored.decompressed(to: Int(length)),
            let found = StoredRecord.all(in: bytes)
        else { throw .damaged(path, "a block holds no records") }
        records = found[...]
    }

    private func read(_ count: Int) throws(CommandFailure) -> ByteBuffer {
        do {
            return (try file.read(upToCount: count) ?? Data()).withUnsafeBytes { ByteBuffer(bytes: $0) }
        } catch {
            throw .unreadable(path, error.localizedDescription)
        }
    }
}

extension CommandFailure {
    static func damaged(_ path: String, _ why: String) -> Self {
        Self(.badData, "\(path.printable) is damaged: \(why)")
    }

    static func unreadable(_ path: String, _ why: String = String(cString: strerror(errno))) -> Self {
        Self(.ioError, "cannot read \(path.printable): \(why)")
    }
}
