// The one way in which a file that a user wrote is read: settings, scenarios, workloads, latencies and histories.

import CoteriePrimitives
import Foundation

/// Reads text files as editors on any system save them.
package enum UserFile {
    /// Why a file cannot be read. The description names the file.
    package struct Failure: Error, CustomStringConvertible {
        package let description: String
        /// The file was opened, but is too large or is no text.
        package var isMalformed = false
    }

    /// Why a text cannot be meant as a path: it begins like a URL (RFC 3986, section 3.1). Nil otherwise.
    package static func objection(toPath path: String) -> String? {
        let scheme = path.prefix { $0.isASCII && ($0.isLetter || $0.isNumber || "+-.".contains($0)) }
        guard scheme.first?.isLetter == true, path[scheme.endIndex...].hasPrefix("://") else { return nil }
        // The rest may hold a password.
        return "\(scheme)://… is a URL, and only a local path is allowed here"
    }

    /// The file's text as UTF-8, without a byte order mark. The path may name a pipe.
    package static func bytes(at path: String, limit: Int) throws(Failure) -> [UInt8] {
        if let objection = objection(toPath: path) { throw Failure(description: objection) }
        let descriptor = open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else {
            let reason = errno == ENOENT ? "there is no such file" : String(cString: strerror(errno)).lowercased()
            throw Failure(description: "\(path): \(reason)")
        }
        let file = FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
        var bytes: [UInt8] = []
        do {
            while bytes.count <= limit, let chunk = try file.read(upToCount: 1 << 20), !chunk.isEmpty { bytes += chunk }
        } catch {
            throw Failure(description: "\(path): cannot be read as a file")
        }
        guard bytes.count <= limit else {
            let reason = "is larger than the limit of \(SettingText.text(ofSize: limit))"
            throw Failure(description: "\(path): \(reason)", isMalformed: true)
        }
        if bytes.starts(with: [0xFF, 0xFE]) || bytes.starts(with: [0xFE, 0xFF]) {
            guard let text = String(bytes: bytes, encoding: .utf16) else {
                throw Failure(description: "\(path): is not valid UTF-16; save it as UTF-8", isMalformed: true)
            }
            return Array(text.utf8)
        }
        if bytes.starts(with: "\u{FEFF}".utf8) { bytes.removeFirst(3) }
        return bytes
    }

    /// The text of a file whose format is ASCII: bytes that are not UTF-8, as in a comment, become U+FFFD.
    package static func text(at path: String, limit: Int) throws(Failure) -> String {
        String(decoding: try bytes(at: path, limit: limit), as: UTF8.self)
    }

    /// Line and column of a byte, both counted from 1. Columns count Unicode scalars, as those of YAML errors do.
    package static func position(of offset: Int, in bytes: [UInt8]) -> (line: Int, column: Int) {
        let lines = String(decoding: bytes.prefix(offset), as: UTF8.self)
            .split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        return (lines.count, (lines.last?.unicodeScalars.count ?? 0) + 1)
    }
}
