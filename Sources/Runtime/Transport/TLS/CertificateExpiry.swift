// TLS checks a certificate only in the handshake, and a connection can last for years. So a connection ends with the certificate that the
// other end has shown. The next handshake finds a renewed certificate, or fails.

import NIOCore
import NIOSSL

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// The timer of one connection. Confined to its event loop.
final class CertificateExpiry {
    /// In seconds since 1970.
    private let deadline: Int
    private let eventLoop: any EventLoop
    private let expire: () -> Void
    private var timer: Scheduled<Void>?

    /// A cluster's certificates expire in the same second. Old connections end within so many seconds before that, and not all at once.
    private static let spread = 300
    /// Timers do not follow the time of day, which may jump, so the time is read again after so many seconds.
    private static let longestWait = 60

    /// Nil if the other end of a finished handshake has shown no certificate. `expire` is never called before this returns.
    init?(of channel: any Channel, expire: @escaping () -> Void) {
        guard let certificate = try? channel.pipeline.syncOperations.nioSSL_peerCertificate() else { return nil }
        let end = certificate.notValidAfter + 1
        deadline = end - time(nil) > 2 * Self.spread ? end - Int.random(in: 0 ... Self.spread) : end
        eventLoop = channel.eventLoop
        self.expire = expire
        wait()
    }

    func cancel() { timer.take()?.cancel() }

    private func wait() {
        let seconds = max(0, min(deadline - time(nil), Self.longestWait))
        timer = eventLoop.assumeIsolated().scheduleTask(in: .seconds(Int64(seconds))) { [self] in
            timer = nil
            if time(nil) >= deadline { expire() } else { wait() }
        }
    }
}
