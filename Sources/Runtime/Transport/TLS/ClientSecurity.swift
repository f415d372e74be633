// A client's side of a secured cluster: which authority it trusts, and who it logs in as.

import CoteriePrimitives
import CoterieWire
import NIOCore
import NIOSSL

/// How a client verifies the nodes.
public struct ClientTLS: Sendable {
    private let context: NIOSSLContext

    /// - Parameters:
    ///   - authorityFile: a PEM file of the authorities to trust, such as a cluster's `ca.pem`; nil: those of the system.
    ///   - verifiesName: whether a node's certificate must name the host or address that was dialled.
    public init(authorityFile: String? = nil, verifiesName: Bool = true) throws(TLSFailure) {
        let roots = try TLSFailure.catching("\(authorityFile ?? "") is no readable PEM file of certificates") {
            try authorityFile.map { NIOSSLTrustRoots.certificates(try NIOSSLCertificate.fromPEMFile($0)) }
        }
        try self.init(roots ?? .default, verifiesName: verifiesName)
    }

    /// The same with the text of the PEM file.
    public init(authorityPEM: String, verifiesName: Bool = true) throws(TLSFailure) {
        let roots = try TLSFailure.catching("the authority is no certificate in PEM form") {
            try NIOSSLCertificate.fromPEMBytes(Array(authorityPEM.utf8))
        }
        try self.init(.certificates(roots), verifiesName: verifiesName)
    }

    private init(_ roots: NIOSSLTrustRoots, verifiesName: Bool) throws(TLSFailure) {
        var configuration = TLSConfiguration.makeClientConfiguration().withOurLimits
        configuration.trustRoots = roots
        configuration.certificateVerification = verifiesName ? .fullVerification : .noHostnameVerification
        context = try TLSFailure.catching("TLS cannot be set up") { try NIOSSLContext(configuration: configuration) }
    }

    /// Makes a new connection to `host` speak TLS. To be called before other handlers are added.
    package func secure(_ channel: any Channel, host: String) throws {
        // An address is no server name (RFC 6066, section 3): the library compares the certificate with the socket's.
        let name = (try? SocketAddress(ipAddress: host, port: 0)) == nil ? host : nil
        let checksName = context.configuration.certificateVerification == .fullVerification
        // The library also takes the socket's address for a name, although whoever answers the look-up chooses that address.
        let handler = try NIOSSLClientHandler._makeSSLClientHandler(context: context, serverHostname: name) {
            certificate, channel in
            channel.eventLoop.makeCompletedFuture {
                if checksName, let name, !certificate.hasDNSName(matching: name) {
                    throw NIOSSLExtraError.failedToValidateHostname
                }
            }
        }
        try channel.pipeline.syncOperations.addHandler(handler)
    }
}

extension ClientTLS {
    /// The same for a server that demands a client certificate. Both files are PEM.
    package func presenting(certificateFile: String, keyFile: String) throws(TLSFailure) -> ClientTLS {
        var configuration = context.configuration
        configuration.certificateChain = try TLSFailure.catching("\(certificateFile) is no readable PEM certificate") {
            try NIOSSLCertificate.fromPEMFile(certificateFile).map { .certificate($0) }
        }
        configuration.privateKey = try TLSFailure.catching("\(keyFile) is no readable PEM key without a password") {
            .privateKey(try NIOSSLPrivateKey(file: keyFile, format: .pem))
        }
        let context = try TLSFailure.catching("\(keyFile) is not the key of \(certificateFile)") {
            try NIOSSLContext(configuration: configuration)
        }
        return ClientTLS(context: context)
    }

    private init(context: NIOSSLContext) { self.context = context }
}

/// What a client needs for a cluster that has credentials. The default has neither TLS nor a login.
public struct ClientSecurity: Sendable {
    public var tls: ClientTLS?
    public var login: Login?
    /// Sends the password without TLS. Nodes accept that only under their setting `allowCleartext`.
    public var allowsCleartextPassword: Bool

    public init(tls: ClientTLS? = nil, login: Login? = nil, allowsCleartextPassword: Bool = false) {
        self.tls = tls
        self.login = login
        self.allowsCleartextPassword = allowsCleartextPassword
    }

    /// What a connection may take longer. A node that has not seen the password yet hashes it first, behind other logins.
    package var loginAllowance: TimeSpan { login == nil ? .zero : .seconds(4) }

    /// What is wrong with it; nil if nothing is.
    public var problem: String? {
        guard login != nil, tls == nil, !allowsCleartextPassword else { return nil }
        return "a login without TLS would send the password in clear text: set tls, or allowsCleartextPassword"
    }
}

extension TLSConfiguration {
    /// What both ends of every connection require.
    var withOurLimits: TLSConfiguration {
        var configuration = self
        configuration.minimumTLSVersion = .tlsv12
        // Only forward-secret, authenticated ciphers. TLS 1.3 has no others.
        configuration.cipherSuites = "ECDHE+AESGCM:ECDHE+CHACHA20"
        // The library's defaults lack Ed25519 and P-521, which certificates may have. TLS 1.2 needs a key's curve among the groups too.
        configuration.verifySignatureAlgorithms = [
            .ecdsaSecp256R1Sha256, .ecdsaSecp384R1Sha384, .ecdsaSecp521R1Sha512, .ed25519, .rsaPssRsaeSha256,
            .rsaPssRsaeSha384, .rsaPssRsaeSha512, .rsaPkcs1Sha256, .rsaPkcs1Sha384, .rsaPkcs1Sha512,
        ]
        configuration.curves = [.x25519_MLKEM768, .x25519, .secp256r1, .secp384r1, .secp521r1]
        // A closing connection waits this long for the other end's close_notify, which many clients never send.
        configuration.shutdownTimeout = .milliseconds(250)
        return configuration
    }
}
