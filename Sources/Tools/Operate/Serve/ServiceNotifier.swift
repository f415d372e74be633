// Tells a service manager how far the node is, by the protocol of sd_notify(3): datagrams of `NAME=value` lines to the socket that
// `NOTIFY_SOCKET` names.
//
// `READY=1` means that the node answers on its HTTP port, not that it has a quorum. It may wait for other nodes or for an operator
// for any time, and systemd would kill it after `TimeoutStartSec`. `STATUS` and `/ready` say the rest.

import CCoterieSystem
import CoterieServer
import Foundation
import Logging
import NIOCore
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
        // SwiftNIO's uptime is CLOCK_MONOTONIC.
        let hasBegun = send(
            ["RELOADING=1", "MONOTONIC_USEC=\(NIODeadline.now().uptimeNanoseconds / 1_000)"], in: .ready)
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
        guard name.hasPrefix("/") || name.hasPrefix("@") else { return "allowed is an absolute path, or @ and a name" }
        return coterie_send_datagram(name, text) < 0 ? String(cString: strerror(errno)) : nil
    }
}
