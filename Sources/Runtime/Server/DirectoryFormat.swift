// The file `format` of a data directory: a decimal number on one line, and again on the next, so that a flipped bit does not pass for
// another format. A directory without the file has format 1. A damaged file is written anew.
//
// What must hold: a node changes nothing in a directory of a newer format, not even its lock. It would take unknown records for corrupt
// ones, and repair or compact them away.

import CoterieFileDisk
import Foundation

enum DirectoryFormat {
    /// Raise this number with each change of what is stored that the last release cannot read.
    static let current = 2
    static let fileName = "format"

    /// The format that a directory names; nil if it names none. Throws if this program cannot read that format.
    @discardableResult
    static func check(_ directory: String) throws(NodeStartError) -> Int? {
        let path = "\(directory)/\(fileName)"
        guard FileManager.default.fileExists(atPath: path) else { return nil }
        let bytes: [UInt8]
        do {
            bytes = try UserFile.bytes(at: path, limit: 4_096)
        } catch {
            throw .cannotCreate(directory: directory, reason: "\(error)")
        }
        let numbers = String(decoding: bytes, as: UTF8.self).split(whereSeparator: \.isWhitespace).map { Int($0) }
        guard numbers.count >= 2, let number = numbers[0], numbers[1] == number else { return nil }
        guard number <= current else { throw .unknownFormat(directory: directory, format: number) }
        return number
    }

    /// Names this program's format durably. To be called under the directory's lock, before any record is written.
    static func record(in directory: String) throws(NodeStartError) {
        // A newer release may have had the directory since the first check.
        let named = try check(directory)
        guard named != current,
            !PrivateFiles.replace("\(directory)/\(fileName)", with: Array("\(current)\n\(current)\n".utf8))
        else { return }
        let reason = "the file \(fileName) cannot be written: \(String(cString: strerror(errno)))"
        throw .cannotCreate(directory: directory, reason: reason)
    }
}
