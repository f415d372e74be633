// The file `format` of a data directory: one decimal number and a line feed. A directory without the file has format 1.
//
// What must hold: a node changes nothing in a directory of a newer format, not even its lock. It would take unknown records for corrupt
// ones, and repair or compact them away.

import CoterieFileDisk
import Foundation
import Logging

enum DirectoryFormat {
    /// Raise this number with each change of what is stored that the last release cannot read.
    static let current = 1
    static let fileName = "format"
    private static let unnamed = 1

    /// The format that a directory names; nil if it names none. Throws if this program cannot read that format.
    @discardableResult
    static func check(_ directory: String) throws(NodeStartError) -> Int? {
        let path = "\(directory)/\(fileName)"
        guard FileManager.default.fileExists(atPath: path) else { return nil }
        let text: String
        do {
            text = try UserFile.text(at: path, limit: 4_096)
        } catch {
            throw .cannotCreate(directory: directory, reason: "\(error)")
        }
        let number = text.split(whereSeparator: \.isWhitespace).first.flatMap { Int($0) }
        guard let number, (unnamed ... current).contains(number) else {
            throw .unknownFormat(directory: directory, format: number)
        }
        return number
    }

    /// Names this program's format durably. To be called under the directory's lock, before any record is written.
    static func record(in directory: String, logger: Logger) throws(NodeStartError) {
        // A newer release may have had the directory since the first check.
        let named = try check(directory)
        guard named != current, !PrivateFiles.replace("\(directory)/\(fileName)", with: Array("\(current)\n".utf8))
        else { return }
        let reason = "the file \(fileName) cannot be written: \(String(cString: strerror(errno)))"
        // A full disk keeps a node from starting only if the directory would then misstate its format.
        guard named ?? unnamed == current else { throw .cannotCreate(directory: directory, reason: reason) }
        logger.warning("the data directory does not name its format", metadata: ["reason": "\(reason)"])
    }
}
