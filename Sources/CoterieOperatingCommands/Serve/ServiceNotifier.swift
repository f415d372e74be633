// Tells a service manager how far the node is, by the protocol of sd_notify(3): datagrams of `NAME=value` lines to the socket that
// `NOTIFY_SOCKET` names.
//
// `READY=1` means that the node answers on its HTTP port, not that it has a quorum. It may wait for other nodes or for an operator
// for any time, and systemd would kill it after `TimeoutStartSec`. `STATUS` and `/ready` say the rest.

import CoterieServer
import Foundation
import Logging
import Synchronization

/// Does nothing without a socket. Any thread.
final class ServiceNotifier: Sendable {
    private enum State {
        /// Can transition to: ready, stopping.
        case starting
        /// Can transition to: stopping.
        case ready
        case stopping
    }

    private let name: String?
    private let logger: Logger
    /// It is held while a message is sent, so that none overtakes another.
    private let state = Mutex(State.starting)

    /// - Parameter socket: a path, or `@` and a name in Linux's abstract namespace.
    init(socket: String?, logger: Logger) {
        name = socket?.isEmpty == false ? socket : nil
        self.logger = logger
    }

    @Sendable func entered(_ phase: CoterieNode.Phase) {
        let status =
            switch phase {
            case .waiting(let reason): reason
            case .serving: "serving"
            }
        state.withLock { state in
            guard state != .stopping else { return }
            send((state == .starting ? ["READY=1"] : []) + ["STATUS=\(status)"])
            state = .ready
        }
    }

    func stopping() {
        state.withLock { state in
            state = .stopping
            send(["STOPPING=1", "STATUS=stopping"])
        }
    }

    /// Says when the reload begins and ends, as `Type=notify-reload` requires.
    func reloading(_ reload: () async -> Void) async {
        var now = timespec()
        clock_gettime(CLOCK_MONOTONIC, &now)
        let hasBegun = send(
            ["RELOADING=1", "MONOTONIC_USEC=\(now.tv_sec * 1_000_000 + now.tv_nsec / 1_000)"], in: .ready)
        await reload()
        if hasBegun { send(["READY=1"], in: .ready) }
    }

    /// A large store may take minutes to open. Returns when the start is over.
    func extendStart() async {
        while name != nil, send(["STATUS=opening the store", "EXTEND_TIMEOUT_USEC=30000000"], in: .starting) {
            guard (try? await Task.sleep(for: .seconds(5))) != nil else { return }
        }
    }

    /// False, and nothing is sent, in another state.
    @discardableResult
    private func send(_ lines: [String], in wanted: State) -> Bool {
        state.withLock { state in
            if state == wanted { send(lines) }
            return state == wanted
        }
    }

    private func send(_ lines: [String]) {
        guard let name, let reason = Self.send(lines.joined(separator: "\n") + "\n", to: name) else { return }
        logger.warning(
            "the service manager cannot be notified", metadata: ["NOTIFY_SOCKET": "\(name)", "reason": "\(reason)"])
    }

    /// Returns why it has failed, if it has.
    private static func send(_ text: String, to name: String) -> String? {
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        let room = MemoryLayout.size(ofValue: address.sun_path)
        guard name.hasPrefix("/") || name.hasPrefix("@"), name.utf8.count < room else {
            return "allowed is an absolute path, or @ and a name, of less than \(room) bytes"
        }
        // An abstract name begins with a zero, and ends where the address's length says.
        let path = name.hasPrefix("@") ? [0] + name.utf8.dropFirst() : Array(name.utf8) + [0]
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: path) }
        let length = socklen_t(MemoryLayout<sockaddr_un>.size - room + path.count)
        #if canImport(Glibc)
            let descriptor = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue), 0)
        #else
            let descriptor = socket(AF_UNIX, SOCK_DGRAM, 0)
        #endif
        guard descriptor >= 0 else { return String(cString: strerror(errno)) }
        defer { close(descriptor) }
        // A manager that is busy gets a moment, but must not stall the node.
        var timeout = timeval(tv_sec: 1, tv_usec: 0)
        setsockopt(descriptor, SOL_SOCKET, SO_SNDTIMEO, &timeout, socklen_t(MemoryLayout<timeval>.size))
        let sent = withUnsafePointer(to: &address) {
            $0.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                sendto(descriptor, text, text.utf8.count, 0, $0, length)
            }
        }
        return sent < 0 ? String(cString: strerror(errno)) : nil
    }
}
