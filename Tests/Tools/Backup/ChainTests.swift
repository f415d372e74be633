// Incremental backups, and damage to a backup's files.

import CoterieAPI
import CoterieCommandSupport
import CoterieConfig
import Foundation
import Testing

@testable import CoterieBackup

@Suite struct ChainTests {
    private let holders: Holders
    private let folder = Folder()
    private let records = "partition-0-n3.records"

    /// Two backups: `a`, and `b` on it.
    init() async throws {
        holders = try Holders()
        for name in ["changed", "deleted", "reclaimed", "same"] { holders.write(name, "old", at: holders.owners) }
        try await holders.save(to: folder["a"])
        holders.write("changed", "new", at: holders.owners)
        holders.write("added", "new", at: holders.owners)
        holders.write("deleted", nil, at: holders.owners)
        for owner in holders.owners { holders.change(owner) { $0.records[.replica]?[key("reclaimed")] = nil } }
        let summary = try await holders.save(to: folder["b"], base: folder["a"])
        #expect((summary.keys, summary.changed, summary.deleted) == (3, 2, 2))
    }

    private func refusal(of name: String) -> String? {
        let failure = #expect(throws: CommandFailure.self) { try contents(of: folder[name]) }
        #expect(failure?.status == .badData)
        return failure?.message.replacing(folder.path + "/", with: "")
    }

    @Test func eachBackupIsTheStateOfItsTimeAlsoAfterAMove() async throws {
        holders.write("deleted", "again", at: holders.owners)
        #expect(try await holders.save(to: folder["deep/c"], base: folder["b"]).changed == 1)
        let moved = Folder()
        try FileManager.default.moveItem(atPath: folder.path, toPath: moved.path)
        let second = ["added": ["new"], "changed": ["new"], "same": ["old"]]
        #expect(try contents(of: moved["a"]).values.allSatisfy { $0 == ["old"] } && contents(of: moved["a"]).count == 4)
        #expect(try contents(of: moved["b"]) == second)
        #expect(try contents(of: moved["deep/c"]) == second.merging(["deleted": ["again"]]) { $1 })
    }

    @Test(arguments: ["a/partition-0-n3.records", "b/partition-0-n3.records", "a/manifest.json", "b/manifest.json"])
    func aFlippedBitIsNamed(_ name: String) throws {
        var bytes = try Data(contentsOf: URL(filePath: folder[name]))
        bytes[bytes.count / 2] ^= 1
        try bytes.write(to: URL(filePath: folder[name]))
        #expect(refusal(of: "b") == "\(name) is damaged: its checksum is not that in SHA256SUMS")
    }

    @Test(arguments: [
        ("a/partition-0-n3.records", "a/partition-0-n3.records is missing"), ("a", "b builds on a, which is missing"),
        ("b/SHA256SUMS", "b is no complete backup: it has no SHA256SUMS"),
    ])
    func aMissingPieceIsNamed(_ name: String, _ text: String) throws {
        try FileManager.default.removeItem(atPath: folder[name])
        #expect(refusal(of: "b") == text)
    }

    @Test func aListOfChecksumsThatLostALineIsNoticed() throws {
        let lines = try String(contentsOfFile: folder["a/SHA256SUMS"], encoding: .utf8).split(separator: "\n")
        try lines.filter { !$0.hasSuffix(records) }.joined(separator: "\r\n").write(
            toFile: folder["a/SHA256SUMS"], atomically: true, encoding: .utf8)
        #expect(refusal(of: "b") == "a/SHA256SUMS is damaged: it does not list every file of the backup")
    }

    @Test(arguments: [(1, "make a new backup"), (3, "use a newer coterie")])
    func anotherFormatIsRefusedWithWhatToDo(_ format: Int, _ step: String) {
        let json = Data(#"{"manifest":{"format":\#(format)}}"#.utf8)
        let failure = #expect(throws: CommandFailure.self) { _ = try BackupDirectory.decode(json, at: "m") }
        #expect(failure?.message == "m has the format \(format), and this program reads format 2: \(step)")
    }

    @Test func anotherBackupInTheBasesPlaceIsRefused() async throws {
        try FileManager.default.removeItem(atPath: folder["a"])
        try await holders.save(to: folder["a"])
        #expect(refusal(of: "b") == "b builds on another backup than the one in a")
    }
}
