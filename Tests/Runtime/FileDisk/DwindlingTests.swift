// A file without a name is cut down piece by piece: nobody who still needs it may notice.

import Foundation
import NIOCore
import Testing

@testable import CoterieFileDisk

@Suite struct DwindlingTests {
    private let directory = TemporaryDirectory()
    private let disk: FileDisk
    private let length = 3 * OpenFile.piece + 5

    init() throws {
        disk = try FileDisk(directory: directory.path)
        try disk.append(ByteBuffer(repeating: 1, count: Int(length)), to: "a")
        try disk.fsync("a")
    }

    @Test(arguments: [0, 2, 100]) func aPieceGoesAtATimeWhileTheDiskIsBusy(busySteps: Int) {
        let file = OpenFile(open(directory.path + "/a", O_RDWR))
        unlink(directory.path + "/a")
        var steps = 0
        file.dwindle { _ in
            steps += 1
            return steps <= busySteps
        }
        #expect(lseek(file.number, 0, SEEK_END) == [0: length, 2: 2 * OpenFile.piece, 100: OpenFile.piece][busySteps])
    }

    @Test(arguments: [false, true]) func aBackupByALinkStaysWhole(isReplaced: Bool) throws {
        try #require(link(directory.path + "/a", directory.path + "/backup") == 0)
        try disk.append(ByteBuffer(string: "new"), to: "b")
        try disk.fsync("b")
        if isReplaced { try disk.rename("b", to: "a") } else { try disk.remove("a") }
        #expect(try disk.size(of: "backup") == UInt64(length))
    }

    @Test func whoeverIsReadingItReadsOn() throws {
        let reading = try disk.existing("a")
        try disk.remove("a")
        withExtendedLifetime(reading) { #expect(lseek(reading.number, 0, SEEK_END) == length) }
    }

    @Test func itTakesItsTimeOnlyBesideALogThatIsBusyAndNotTooFast() {
        var table = DescriptorTable(limit: 1)
        let now = NIODeadline.uptimeNanoseconds(1_000_000_000)
        #expect(!table.mayFreeSlowly(800, since: 0, at: now), "nobody has fsynced")
        (table.lastFsync, table.appendedBytes) = (now, 1_099)
        #expect(table.mayFreeSlowly(800, since: 1_000, at: now))
        #expect(!table.mayFreeSlowly(800, since: 999, at: now), "an eighth of it has come anew")
        #expect(!table.mayFreeSlowly(800, since: 1_000, at: now + FileDisk.busyAfterWrite))
    }
}
