// One backup's directory: `manifest.json`, a file of records for each group, and `SHA256SUMS` of all these, as `sha256sum` writes it.
//
// What must hold: `SHA256SUMS` is written last, when all else is durable. So a directory without it is no backup.

import CoterieCommandSupport
import CoterieConfig
import CoterieFileDisk
import CoteriePrimitives
import Crypto
import Foundation

package struct BackupDirectory: Sendable {
    package let path: String
    package let manifest: Manifest
    /// By file name.
    private let checksums: [String: String]

    private static let manifestName = "manifest.json"
    private static let checksumsName = "SHA256SUMS"

    static func fileName(of group: Group) -> String { "partition-\(group.partition.rawValue)-n\(group.n).records" }

    /// Nil if the backup has no record of the group.
    func reader(of group: Group) throws(CommandFailure) -> RecordFileReader? {
        let name = Self.fileName(of: group)
        return checksums[name] == nil ? nil : try RecordFileReader(path: "\(path)/\(name)")
    }

    // MARK: Writing

    /// Ends a backup whose record files are durable.
    static func complete(_ path: String, _ manifest: Manifest, files: [String: String]) throws {
        var files = files
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        encoder.dateEncodingStrategy = .iso8601
        let json = try encoder.encode(Sealed(manifest: manifest, files: files.count))
        try LocalFiles.write(String(decoding: json, as: UTF8.self), to: "\(path)/\(manifestName)")
        files[manifestName] = SHA256.hash(data: json).hexadecimal
        let lines = files.sorted { $0.key < $1.key }.map { "\($0.value)  \($0.key)\n" }
        try LocalFiles.write(lines.joined(), to: "\(path)/\(checksumsName)")
    }

    /// Removes the files of a backup that has failed.
    static func discard(_ path: String, _ manifest: Manifest) {
        for name in [checksumsName, manifestName] + manifest.groups.map(fileName) { unlink("\(path)/\(name)") }
    }

    /// The manifest with the number of record files, by which a list of checksums that has lost lines is noticed.
    struct Sealed: Codable {
        let manifest: Manifest
        let files: Int
    }

    // MARK: Reading

    /// Checks the manifest, and no record.
    init(opening path: String) throws(CommandFailure) {
        self.path = path
        let (listPath, manifestPath) = ("\(path)/\(Self.checksumsName)", "\(path)/\(Self.manifestName)")
        guard let list = FileManager.default.contents(atPath: listPath) else {
            let exists = FileManager.default.fileExists(atPath:)
            if exists(listPath) || !exists(path) { throw .unreadable(exists(path) ? listPath : path) }
            throw CommandFailure(.badData, "\(path.printable) is no complete backup: it has no \(Self.checksumsName)")
        }
        var checksums: [String: String] = [:]
        for line in String(decoding: list, as: UTF8.self).split(whereSeparator: \.isNewline) {
            guard let match = line.wholeMatch(of: /([0-9a-f]{64}) [ *]([a-z0-9.-]+)/) else {
                throw .damaged(listPath, "a line is no checksum and name")
            }
            checksums[String(match.2)] = String(match.1)
        }
        guard let json = FileManager.default.contents(atPath: manifestPath) else { throw .unreadable(manifestPath) }
        guard checksums.removeValue(forKey: Self.manifestName) == SHA256.hash(data: json).hexadecimal else {
            throw .damaged(manifestPath, "its checksum is not that in \(Self.checksumsName)")
        }
        let sealed = try Self.decode(json, at: manifestPath)
        guard Set(sealed.manifest.groups.map(Self.fileName)).intersection(checksums.keys).count == sealed.files else {
            throw .damaged(listPath, "it does not list every file of the backup")
        }
        (manifest, self.checksums) = (sealed.manifest, checksums)
    }

    static func decode(_ json: Data, at path: String) throws(CommandFailure) -> Sealed {
        struct Versioned: Decodable {
            struct Format: Decodable { let format: Int }
            let manifest: Format
        }
        let decoder = JSONDecoder()
        decoder.dateDecodingStrategy = .iso8601
        if let format = try? decoder.decode(Versioned.self, from: json).manifest.format,
            format != Manifest.currentFormat
        {
            let step = format > Manifest.currentFormat ? "use a newer coterie" : "make a new backup"
            throw CommandFailure(
                .badData,
                "\(path.printable) has the format \(format), and this program reads format \(Manifest.currentFormat): \(step)"
            )
        }
        guard let sealed = try? decoder.decode(Sealed.self, from: json) else {
            throw .damaged(path, "it is no manifest")
        }
        return sealed
    }

    /// A line for each file of records that is missing or does not have its checksum.
    func damage(reading didRead: (Int) -> Void) -> [String] {
        checksums.sorted { $0.key < $1.key }.compactMap { name, checksum in
            let file = "\(path)/\(name)"
            guard FileManager.default.fileExists(atPath: file) else { return "\(file.printable) is missing" }
            do {
                let handle = try FileHandle(forReadingFrom: URL(filePath: file))
                var digest = SHA256()
                while let data = try handle.read(upToCount: 1 << 20), !data.isEmpty {
                    digest.update(data: data)
                    didRead(data.count)
                }
                return digest.finalize().hexadecimal == checksum
                    ? nil : CommandFailure.damaged(file, "its checksum is not that in \(Self.checksumsName)").message
            } catch {
                return CommandFailure.unreadable(file, error.localizedDescription).message
            }
        }
    }
}
