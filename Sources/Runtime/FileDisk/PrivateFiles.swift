// Stored values are users' data: the files and directories of a node belong to its owner alone, whatever the umask.

import CCoterieSystem

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// How a node, and whoever prepares directories for one, creates files.
package enum PrivateFiles {
    package static let fileMode: mode_t = 0o600
    package static let directoryMode: mode_t = 0o700

    /// Creates a directory where there is none, and makes its name durable. One that is there keeps its mode.
    /// - Parameter sync: `syncName`, but in tests.
    /// - Returns: false with `errno` on failure.
    package static func makeDirectory(
        _ path: String, mode: mode_t = directoryMode, sync: (String) -> Bool = syncName(in:)
    ) -> Bool {
        guard mkdir(path, mode) == 0 || errno == EEXIST else { return false }
        // Also where it was there: its maker may have crashed, or never synced.
        return sync(path + "/..")
    }

    /// Replaces a file as a whole and durably: whoever reads it sees the old bytes or the new ones.
    /// - Returns: false with `errno` on failure.
    package static func replace(_ path: String, with bytes: [UInt8], mode: mode_t = fileMode) -> Bool {
        let draft = path + ".new"
        // A draft that was left behind would keep its own mode.
        unlink(draft)
        let descriptor = open(draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode)
        guard descriptor >= 0 else { return false }
        let isWhole =
            bytes.withUnsafeBytes { write(descriptor, $0.baseAddress, $0.count) } == bytes.count && sync(descriptor)
        let isDone = isWhole && rename(draft, path) == 0
        let reason = errno
        close(descriptor)
        if !isDone { unlink(draft) }
        errno = reason
        return isDone && syncName(in: path.lastIndex(of: "/").map { String(path[...$0]) } ?? ".")
    }

    /// Makes a new name in a directory durable; false with `errno` on failure. A directory that this user cannot read, or that cannot be
    /// synced (a read-only file system around a mount point), is not this process's to make durable.
    package static func syncName(in directory: String) -> Bool {
        syncDirectory(directory) || [EACCES, EPERM, EROFS, EINVAL, ENOTSUP].contains(errno)
    }

    private static func syncDirectory(_ path: String) -> Bool {
        let descriptor = openDirectory(path)
        guard descriptor >= 0 else { return false }
        let isDone = sync(descriptor)
        let reason = errno
        close(descriptor)
        errno = reason
        return isDone
    }

    /// Makes an open file or directory durable, its size and other metadata included; false with `errno` on failure.
    package static func sync(_ descriptor: Int32) -> Bool { retrying { coterie_full_sync(descriptor) } == 0 }
}
