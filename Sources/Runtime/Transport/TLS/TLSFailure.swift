// What went wrong with TLS, in an operator's words. The library names BoringSSL's reason codes and source files.

import NIOSSL

/// A failed handshake, or certificates that cannot be used.
public struct TLSFailure: Error, Hashable, Sendable, CustomStringConvertible {
    public let description: String

    package init(_ description: String) { self.description = description }

    /// Nil if the error is none of TLS, or says only that the connection has ended.
    package init?(_ error: any Error) {
        if let error = error as? NIOSSLExtraError {
            guard error == .failedToValidateHostname || error == .serverHostnameImpossibleToMatch else { return nil }
            description = "TLS failed: the node's certificate does not name the host or address that was dialled"
            return
        }
        switch error {
        case NIOSSLError.handshakeFailed(.sslError(let stack)) where stack == [.eofDuringHandshake]:
            description = "TLS failed: the other end closed the connection during the handshake"
        case NIOSSLError.handshakeFailed, is BoringSSLError:
            let text = "\(error)"
            let code = text.firstMatch(of: /OPENSSL_internal:(\w+)/).map { String($0.1) } ?? "no reason is known"
            description = "TLS failed: " + (Self.reasons.first { text.contains($0.code) }?.text ?? code)
        default: return nil
        }
    }

    private static let reasons: [(code: String, text: String)] = [
        (
            "CERTIFICATE_VERIFY_FAILED",
            "the other end's certificate has expired, or is not signed by an authority that is trusted here"
        ),
        ("ALERT_CERTIFICATE_EXPIRED", "the other end says that this end's certificate has expired"),
        ("ALERT_UNKNOWN_CA", "the other end does not trust the authority of this end's certificate"),
        ("ALERT_DECRYPT_ERROR", "the other end cannot verify the signature of this end's certificate"),
        ("ALERT_BAD_CERTIFICATE", "the other end does not accept this end's certificate"),
        ("ALERT_CERTIFICATE_UNKNOWN", "the other end does not accept this end's certificate"),
        ("WRONG_VERSION_NUMBER", "the other end does not speak TLS on this port"),
        ("UNSUPPORTED_PROTOCOL", "the other end speaks neither TLS 1.2 nor 1.3"),
    ]

    /// Replaces the library's error by `text`.
    package static func catching<Value>(_ text: @autoclosure () -> String, _ body: () throws -> Value)
        throws(TLSFailure) -> Value
    {
        do { return try body() } catch { throw TLSFailure(text()) }
    }
}
