// What a new data directory is like, and what its file system is asked.

import CoterieStorage
import Foundation
import NIOCore
import Testing

@testable import CoterieFileDisk

@Suite struct PrivateFilesTests {
    private let directory = TemporaryDirectory()

    private func mode(of path: String) throws -> Int? {
        (try FileManager.default.attributesOfItem(atPath: path)[.posixPermissions] as? NSNumber)?.intValue
    }

    @Test func aNewDirectoryAndItsFilesBelongToTheOwnerAlone() throws {
        let disk = try FileDisk(directory: directory.path)
        try disk.append(ByteBuffer(string: "secret"), to: "a")
        #expect(try mode(of: directory.path) == 0o700)
        #expect(try mode(of: directory.path + "/a") == 0o600)
        #expect(try mode(of: directory.path + "/lock") == 0o600)
    }

    @Test func aDirectoryThatIsThereKeepsItsMode() throws {
        try FileManager.default.createDirectory(
            atPath: directory.path, withIntermediateDirectories: false, attributes: [.posixPermissions: 0o750])
        _ = try FileDisk(directory: directory.path)
        #expect(try mode(of: directory.path) == 0o750)
    }

    @Test func theParentOfANewDirectoryIsSyncedAndAFailureOfThatCounts() {
        var synced: [String] = []
        let isMade = PrivateFiles.makeDirectory(directory.path) {
            synced.append($0)
            return PrivateFiles.syncName(in: $0)
        }
        #expect(isMade && synced == [directory.path + "/.."])
        let isMadeOnAFailingDisk = PrivateFiles.makeDirectory(directory.path + "/a") { _ in
            errno = EIO
            return false
        }
        #expect(!isMadeOnAFailingDisk)
    }

    @Test func freeSpaceIsTold() throws {
        #expect(try #require(try FileDisk(directory: directory.path).freeBytes()) > 0)
    }

    /// tmpfs, like overlayfs, refuses `RWF_NOWAIT`.
    @Test(.enabled(if: FileManager.default.isWritableFile(atPath: "/dev/shm")))
    func whatIsInMemoryIsReadAtOnceOnTmpfs() throws {
        let path = "/dev/shm/coterie-filedisk-\(UUID().uuidString)"
        defer { try? FileManager.default.removeItem(atPath: path) }
        let disk = try FileDisk(directory: path)
        try disk.append(ByteBuffer(repeating: 7, count: 2 << 20), to: "a")
        #expect(disk.readNow("a", at: 4_090, count: 10) == ByteBuffer(repeating: 7, count: 10))
        #expect(disk.readNow("a", at: 5, count: 3 << 19)?.readableBytes == 3 << 19)
        #expect(disk.readNow("a", at: 2 << 20, count: 1) == nil)
    }
}
