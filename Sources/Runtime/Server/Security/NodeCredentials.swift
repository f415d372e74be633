// A node's credentials directory: read at the start, and again every second, so that files can be replaced while the node serves.

import CoterieAccess
import CoterieCredentials
import CoterieHTTP
import CoteriePrimitives
import CoterieTransport
import Foundation
import Logging
import Synchronization

/// Any thread.
package final class NodeCredentials: Sendable {
    let tls: NodeTLS
    private let directory: String
    private let logger: Logger
    private let current: Mutex<(files: NodeCertificate.Files, certificate: NodeCertificate)>

    /// So long before a certificate expires, the log warns once a day.
    private static let warningTime: TimeInterval = 30 * 86_400

    init(directory: String, settings: NodeSettings, logger: Logger) async throws(NodeStartError) {
        self.directory = directory
        self.logger = logger
        do throws(TLSFailure) {
            let files = try Self.read(directory)
            let certificate = try await NodeCertificate(files).verified()
            guard certificate.node.name == settings.node else {
                throw TLSFailure(
                    "the certificate is that of \(certificate.node.name), and this node is \(settings.node)")
            }
            _ = try Self.seed(in: directory)
            current = Mutex((files, certificate))
            tls = NodeTLS(
                node: certificate.node, contexts: certificate.contexts, loginTimeout: settings.loginTimeout.timeAmount
            ) { CertifiedNode($0) }
        } catch {
            throw .credentials(directory: directory, reason: "\(error)")
        }
    }

    func check(cluster: String) throws(NodeStartError) {
        guard tls.node.cluster != cluster else { return }
        throw .credentials(
            directory: directory, reason: "the certificate is that of \(tls.node), and this cluster is \"\(cluster)\"")
    }

    /// Nil if there is none, or none that can be read.
    var seed: AdminSeed? { try? Self.seed(in: directory) }

    var status: NodeStatus.Certificate {
        let certificate = current.withLock { $0.certificate }
        return NodeStatus.Certificate(
            expires: certificate.expires.ISO8601Format(),
            authorityExpires: certificate.authorityExpires?.ISO8601Format(),
            secondsLeft: Int(certificate.lastValidMoment.timeIntervalSinceNow))
    }

    /// Returns when its task is cancelled.
    func watch() async {
        var (failure, repeats) = (nil as TLSFailure?, 0)
        var warned = Date.distantPast
        while (try? await Task.sleep(for: .seconds(1))) != nil {
            do throws(TLSFailure) {
                try await reload()
                failure = nil
            } catch {
                repeats = exchange(&failure, with: error) == error ? repeats + 1 : 0
                // Not the first time: the files may be caught between the copy of one and of the next.
                if repeats == 1 { report(error) }
            }
            let end = current.withLock { $0.certificate.lastValidMoment }
            guard end.timeIntervalSinceNow < Self.warningTime, warned.timeIntervalSinceNow < -86_400 else { continue }
            warned = .now
            logger.warning(
                "the certificate or its authority expires: coterie credentials renew makes a new certificate",
                metadata: ["at": "\(end.ISO8601Format())"])
        }
    }

    /// Reads the files without waiting for `watch`, and logs what is wrong with them.
    func reloadNow() async {
        do throws(TLSFailure) { try await reload() } catch { report(error) }
    }

    private func report(_ failure: TLSFailure) {
        logger.error(
            "the credentials cannot be reloaded, and the old ones stay in use",
            metadata: ["directory": "\(directory)", "reason": "\(failure)"])
    }

    private func reload() async throws(TLSFailure) {
        let files = try Self.read(directory)
        if files != current.withLock({ $0.files }) {
            let certificate = try await NodeCertificate(files).verified()
            guard certificate.node == tls.node else {
                throw TLSFailure("the certificate is that of \(certificate.node), not of \(tls.node)")
            }
            tls.replace(certificate.contexts)
            current.withLock { $0 = (files, certificate) }
            logger.notice("reloaded the certificate", metadata: ["expires": "\(certificate.expires.ISO8601Format())"])
        }
        _ = try Self.seed(in: directory)
    }

    private static func read(_ directory: String) throws(TLSFailure) -> NodeCertificate.Files {
        let names = NodeCertificate.Files.names
        return NodeCertificate.Files(
            authorities: try text("\(directory)/\(names.authorities)"), chain: try text("\(directory)/\(names.chain)"),
            key: try text("\(directory)/\(names.key)"))
    }

    private static func seed(in directory: String) throws(TLSFailure) -> AdminSeed? {
        let path = "\(directory)/\(AdminSeed.fileName)"
        guard FileManager.default.fileExists(atPath: path) else { return nil }
        guard let seed = try? JSONDecoder().decode(AdminSeed.self, from: Data(try text(path).utf8)),
            Accounts.problem(ofName: seed.user) == nil
        else {
            throw TLSFailure(
                "\(AdminSeed.fileName) is unreadable or damaged: coterie credentials admin makes a new one")
        }
        return seed
    }

    private static func text(_ path: String) throws(TLSFailure) -> String {
        do throws(UserFile.Failure) { return try UserFile.text(at: path, limit: 1 << 20) } catch {
            throw TLSFailure("\(error)")
        }
    }
}

extension NodeCertificate {
    fileprivate var lastValidMoment: Date { min(expires, authorityExpires ?? expires) }
}
