// Directories and small files, with the system's own words for what went wrong.

import CoterieConfig
import CoterieFileDisk
import Foundation

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#elseif canImport(Darwin)
    import Darwin
#endif

/// Makes and writes what a local cluster consists of.
package enum LocalFiles {
    /// Who may read what is made.
    package enum Readers {
        /// A cluster's files: they hold, or log, users' data.
        case owner
        /// Reports, as far as the umask allows.
        case anybody

        var fileMode: mode_t { self == .owner ? PrivateFiles.fileMode : 0o644 }
        var directoryMode: mode_t { self == .owner ? PrivateFiles.directoryMode : 0o755 }
    }

    /// Makes a directory and those above it that are missing, durably.
    package static func makeDirectory(_ path: String, for readers: Readers = .owner) throws(CommandFailure) {
        var missing: [String] = []
        var rest = path
        while !rest.isEmpty, !isDirectory(rest) {
            missing.append(rest)
            guard let slash = rest.lastIndex(of: "/") else { break }
            rest = String(rest[..<slash])
        }
        for directory in missing.reversed() where !directory.isEmpty {
            // Where a file has the name, the way to its parent fails with ENOTDIR.
            guard PrivateFiles.makeDirectory(directory, mode: readers.directoryMode) else {
                throw failure("create the directory", path)
            }
        }
    }

    /// Replaces a file as a whole: whoever reads it sees the old text or the new one.
    package static func write(_ text: String, to path: String, for readers: Readers = .owner) throws(CommandFailure) {
        guard PrivateFiles.replace(path, with: Array(text.utf8), mode: readers.fileMode) else {
            throw failure("write", path)
        }
    }

    /// Fails where no file can be written there; nothing is changed.
    package static func checkWritable(_ path: String) throws(CommandFailure) {
        if access(path, F_OK) == 0 {
            guard access(path, W_OK) == 0 else { throw failure("write", path) }
            return
        }
        let descriptor = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o644)
        guard descriptor >= 0 else { throw failure("write", path) }
        close(descriptor)
        unlink(path)
    }

    static func isDirectory(_ path: String) -> Bool {
        var isDirectory: ObjCBool = false
        return FileManager.default.fileExists(atPath: path, isDirectory: &isDirectory) && isDirectory.boolValue
    }

    private static func failure(_ what: String, _ path: String) -> CommandFailure {
        CommandFailure(.cannotCreate, "cannot \(what) \(path): \(String(cString: strerror(errno)))")
    }
}
