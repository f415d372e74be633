// Starts processes: nodes that outlive their terminal, and workers that are spoken to through pipes. A child inherits no other
// descriptor than its three streams, and no signal disposition.
//
// swift-subprocess cannot start a child that outlives its caller.

import CoterieFileDisk
import Foundation
import Synchronization

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#elseif canImport(Darwin)
    import Darwin
#endif

/// A process to start.
package struct Spawn: Sendable {
    private let executable: String
    private let arguments: [String]
    private let environment: [String: String?]

    /// Held while descriptors are open that a child of another thread must not inherit.
    private static let starting = Mutex(())

    /// - Parameter environment: added to this process's; nil removes.
    package init(executable: String, arguments: [String], environment: [String: String?] = [:]) {
        (self.executable, self.arguments, self.environment) = (executable, arguments, environment)
    }

    /// Starts it without input and in a session of its own, which neither Ctrl-C nor a closing window reaches.
    /// - Parameter log: both output streams are appended to this file; created where it does not exist.
    /// - Returns: its id.
    func start(log: String) throws(SpawnError) -> Int32 {
        let actions = FileActions()
        actions.open(0, "/dev/null", O_RDONLY)
        actions.open(1, log, O_WRONLY | O_CREAT | O_APPEND)
        actions.duplicate(1, 2)
        return try Self.starting.withLock { (_) throws(SpawnError) in try start(actions, Attributes(inNewSession: true))
        }
    }

    /// Starts it in this process's group, with a pipe for each stream.
    package func startPiped() throws(SpawnError) -> PipedProcess {
        try Self.starting.withLock { (_) throws(SpawnError) in
            let actions = FileActions()
            var (own, childs): ([Int32], [Int32]) = ([], [])
            defer { for descriptor in childs { close(descriptor) } }
            do throws(SpawnError) {
                for stream in Int32(0) ... 2 {
                    var ends: [Int32] = [0, 0]
                    guard pipe(&ends) == 0 else { throw SpawnError(executable: executable, code: errno) }
                    if stream == 0 { ends.reverse() }
                    own.append(ends[0])
                    childs.append(ends[1])
                    actions.duplicate(ends[1], stream)
                }
                let pid = try start(actions, Attributes(inNewSession: false))
                return PipedProcess(pid: pid, input: own[0], output: own[1], errors: own[2])
            } catch {
                for descriptor in own { close(descriptor) }
                throw error
            }
        }
    }

    private func start(_ actions: FileActions, _ attributes: Attributes) throws(SpawnError) -> Int32 {
        Self.keepDescriptorsFromChildren()
        var pid: pid_t = 0
        let words = ([executable] + arguments).map { strdup($0) } + [nil]
        let variables = merged.map { strdup("\($0.key)=\($0.value)") } + [nil]
        defer { (words + variables).forEach { free($0) } }
        let code = actions.pointing { actions in
            attributes.pointing { attributes in
                posix_spawn(&pid, executable, actions, attributes, words, variables)
            }
        }
        guard code == 0 else { throw SpawnError(executable: executable, code: code) }
        return pid
    }

    private var merged: [String: String] {
        var result = ProcessInfo.processInfo.environment
        for (name, value) in environment { result[name] = value }
        return result
    }

    /// Sets close-on-exec on all but the three standard descriptors.
    private static func keepDescriptorsFromChildren() {
        let names = (try? FileManager.default.contentsOfDirectory(atPath: "/dev/fd")) ?? []
        for descriptor in names.compactMap({ Int32($0) }) where descriptor > 2 {
            let flags = fcntl(descriptor, F_GETFD)
            if flags >= 0 { _ = fcntl(descriptor, F_SETFD, flags | FD_CLOEXEC) }
        }
    }
}

/// Why a process could not be started.
package struct SpawnError: Error, CustomStringConvertible {
    let executable: String
    let code: Int32
    package var description: String { "cannot start \(executable): \(String(cString: strerror(code)))" }
}

#if canImport(Darwin)
    private typealias RawActions = posix_spawn_file_actions_t?
    private typealias RawAttributes = posix_spawnattr_t?
#else
    private typealias RawActions = posix_spawn_file_actions_t
    private typealias RawAttributes = posix_spawnattr_t
#endif

/// What happens to descriptors between fork and exec.
private final class FileActions {
    private let raw = UnsafeMutablePointer<RawActions>.allocate(capacity: 1)

    init() { posix_spawn_file_actions_init(raw) }

    deinit {
        posix_spawn_file_actions_destroy(raw)
        raw.deallocate()
    }

    func open(_ descriptor: Int32, _ path: String, _ flags: Int32) {
        posix_spawn_file_actions_addopen(raw, descriptor, path, flags, PrivateFiles.fileMode)
    }

    func duplicate(_ from: Int32, _ to: Int32) {
        posix_spawn_file_actions_adddup2(raw, from, to)
    }

    func pointing<Result>(_ body: (UnsafeMutablePointer<RawActions>) -> Result) -> Result { body(raw) }
}

/// All signals as by default and none blocked.
private final class Attributes {
    private let raw = UnsafeMutablePointer<RawAttributes>.allocate(capacity: 1)

    init(inNewSession: Bool) {
        posix_spawnattr_init(raw)
        var all = sigset_t()
        var none = sigset_t()
        sigfillset(&all)
        sigemptyset(&none)
        posix_spawnattr_setsigdefault(raw, &all)
        posix_spawnattr_setsigmask(raw, &none)
        posix_spawnattr_setflags(
            raw, Int16(POSIX_SPAWN_SETSIGDEF) | Int16(POSIX_SPAWN_SETSIGMASK) | (inNewSession ? Self.newSession : 0))
    }

    deinit {
        posix_spawnattr_destroy(raw)
        raw.deallocate()
    }

    func pointing<Result>(_ body: (UnsafeMutablePointer<RawAttributes>) -> Result) -> Result { body(raw) }

    /// POSIX_SPAWN_SETSID: a GNU extension whose constant Swift's Glibc does not expose.
    #if canImport(Darwin)
        private static let newSession: Int16 = 0x0400
    #else
        private static let newSession: Int16 = 0x80
    #endif
}
