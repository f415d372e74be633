// Where a local cluster keeps what: `DIR/cluster.yaml`, and for each node `DIR/<name>/` with its data, log and pid file.

import CoterieConfig
import CoterieFileDisk
import CoterieRing
import Foundation

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#elseif canImport(Darwin)
    import Darwin
#endif

/// The directory of a local cluster.
package struct LocalDirectory: Hashable, Sendable {
    /// As the user wrote it.
    package let path: String

    package init(_ path: String?) {
        self.path = path ?? KnownCluster.defaultDirectory
    }

    package var clusterFile: String { KnownCluster.file(in: path) }
    package func node(_ name: String) -> String { "\(path)/\(name)" }
    package func data(_ name: String) -> String { "\(path)/\(name)/data" }
    package func log(_ name: String) -> String { "\(path)/\(name)/log" }
    package func pidFile(_ name: String) -> PidFile { PidFile(path: "\(path)/\(name)/pid") }

    /// Also where it may not be read.
    package var exists: Bool { access(clusterFile, F_OK) == 0 || errno == EACCES }

    /// The cluster that lies here; fails where there is none.
    package func read() throws -> ClusterFile {
        guard exists else {
            throw CommandFailure(
                .unreachable,
                "there is no cluster in \(path): \(clusterFile) does not exist "
                    + "(coterie local up\(flag) makes one)")
        }
        do {
            return try ClusterFile.read(clusterFile)
        } catch {
            throw CommandFailure(error)
        }
    }

    /// Writes the cluster file and makes the nodes' directories.
    package func write(_ file: ClusterFile) throws {
        try makeDirectories(file)
        try LocalFiles.write(file.text, to: clusterFile)
    }

    /// Undoes `write`, but for folders in which something lies.
    package func takeBack(_ file: ClusterFile) {
        try? FileManager.default.removeItem(atPath: clusterFile)
        for member in file.nodes {
            rmdir(data(member.name))
            rmdir("\(path)/\(member.name)")
        }
    }

    package func makeDirectories(_ file: ClusterFile) throws {
        for member in file.nodes { try LocalFiles.makeDirectory(data(member.name)) }
    }

    /// Takes the right to run the cluster in the foreground; fails where another process has it.
    package func lock() throws -> DirectoryLock {
        try LocalFiles.makeDirectory(path)
        return try DirectoryLock.take(path + "/lock", directory: path, by: "`coterie local up`")
    }

    /// Takes the right to add nodes and to remove them: whoever does so writes the cluster's file anew.
    package func lockMembers() throws -> DirectoryLock {
        _ = try read()
        return try DirectoryLock.take(path + "/members.lock", directory: path, by: "`add-node` or `remove-node`")
    }

    /// Takes the right to start a node: until its process is written down, another start would not know of it.
    package func lockStart(of name: String) throws(CommandFailure) -> DirectoryLock {
        try DirectoryLock.take(node(name) + "/start.lock", directory: node(name), by: "`coterie local start`")
    }

    /// The last lines of a node's log.
    package func lastLines(of name: String, _ count: Int) -> [String] {
        guard let handle = FileHandle(forReadingAtPath: log(name)) else { return [] }
        defer { try? handle.close() }
        let size = (try? handle.seekToEnd()) ?? 0
        try? handle.seek(toOffset: size > 65_536 ? size - 65_536 : 0)
        let bytes = (try? handle.readToEnd()) ?? Data()
        return String(decoding: bytes, as: UTF8.self).split(separator: "\n").suffix(count).map(String.init)
    }

    /// ` --data DIR` where it is not the default, for commands that are shown.
    package var flag: String { path == KnownCluster.defaultDirectory ? "" : " --data \(path.shellQuoted)" }
}

/// Held as long as a `coterie local up` runs; the kernel takes it back with the process.
package final class DirectoryLock: Sendable {
    private let descriptor: Int32

    /// Owns the descriptor from here on.
    private init(descriptor: Int32) { self.descriptor = descriptor }

    /// Unlocks for every copy: a child that is just being started has one.
    deinit {
        flock(descriptor, LOCK_UN)
        close(descriptor)
    }

    /// Takes the lock, or fails with the id of the process that has it.
    static func take(_ path: String, directory: String, by command: String) throws(CommandFailure) -> DirectoryLock {
        let descriptor = open(path, O_RDWR | O_CREAT | O_CLOEXEC, PrivateFiles.fileMode)
        guard descriptor >= 0 else {
            throw CommandFailure(.cannotCreate, "cannot write \(path): \(String(cString: strerror(errno)))")
        }
        let lock = DirectoryLock(descriptor: descriptor)
        guard flock(descriptor, LOCK_EX | LOCK_NB) == 0 else {
            let pid = lock.text
            throw CommandFailure(
                .locked,
                "\(directory) is in use: another \(command) runs there\(pid.isEmpty ? "" : " (pid \(pid))")"
                    + "; stop it, or give another directory by --data")
        }
        lock.write("\(getpid())\n")
        return lock
    }

    private var text: String {
        var bytes = [UInt8](repeating: 0, count: 32)
        let count = bytes.withUnsafeMutableBytes { pread(descriptor, $0.baseAddress, $0.count, 0) }
        return String(decoding: bytes.prefix(max(count, 0)), as: UTF8.self)
            .trimmingCharacters(in: .whitespacesAndNewlines)
    }

    private func write(_ text: String) {
        ftruncate(descriptor, 0)
        let bytes = Array(text.utf8)
        _ = bytes.withUnsafeBytes { pwrite(descriptor, $0.baseAddress, $0.count, 0) }
    }
}
