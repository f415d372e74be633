// The directory that `coterie credentials` keeps. It stays with the operator: each node gets only its own folder.
//
//     ca.pem, ca.key      the authority
//     USER.password       an administrator's first password
//     admin.json          that password's hash
//     nodes/NAME/         ca.pem, node.pem, node.key, and admin.json for the nodes that were there when it was made

import CoterieAccess
import CoterieCommandSupport
import CoterieConfig
import CoterieCredentials
import CoterieTransport
import Foundation

struct CredentialsDirectory {
    let path: String

    private static let authorityDays = 3_650

    var authorityFile: String { "\(path)/\(NodeCertificate.Files.names.authorities)" }
    private var keyFile: String { "\(path)/ca.key" }

    func folder(of node: String) -> String { "\(path)/nodes/\(node)" }

    /// Those that have a certificate.
    var nodes: [String] {
        ((try? FileManager.default.contentsOfDirectory(atPath: "\(path)/nodes")) ?? []).sorted()
            .filter { FileManager.default.fileExists(atPath: chainFile(of: $0)) }
    }

    private func chainFile(of node: String) -> String { "\(folder(of: node))/\(NodeCertificate.Files.names.chain)" }

    var hasAuthority: Bool { [authorityFile, keyFile].contains(where: FileManager.default.fileExists(atPath:)) }

    func authority() throws -> Authority {
        try explaining {
            try Authority(certificatePEM: LoginOptions.text(of: authorityFile), keyPEM: LoginOptions.text(of: keyFile))
        }
    }

    func makeAuthority(for cluster: String) throws -> Authority {
        let authority = try Authority(forCluster: cluster, validUntil: Self.date(inDays: Self.authorityDays))
        try LocalFiles.makeDirectory(path)
        try LocalFiles.write(authority.keyPEM(), to: keyFile)
        try LocalFiles.write(authority.certificatePEM, to: authorityFile, for: .anybody)
        return authority
    }

    /// What the node's present certificate names.
    func subject(of node: String) throws -> (node: CertifiedNode, hosts: [String]) {
        try explaining { try Authority.subject(of: LoginOptions.text(of: chainFile(of: node))) }
    }

    /// Writes a node's folder, once the node's own checks have passed.
    /// - Returns: a line for the operator.
    func issue(to node: CertifiedNode, hosts: [String], days: Int, by authority: Authority) async throws -> String {
        let hosts = hosts.reduce(into: [String]()) { if !$0.contains($1) { $0.append($1) } }
        let files = try authority.issue(to: node, hosts: hosts, validUntil: Self.date(inDays: days))
        let certificate: NodeCertificate
        do throws(TLSFailure) {
            certificate = try await NodeCertificate(files).verified()
        } catch {
            throw CommandFailure(.badData, "\(authorityFile) cannot issue a certificate that nodes accept: \(error)")
        }
        let (folder, names) = (folder(of: node.name), NodeCertificate.Files.names)
        try LocalFiles.makeDirectory(folder)
        try LocalFiles.write(files.key, to: "\(folder)/\(names.key)")
        try LocalFiles.write(files.authorities, to: "\(folder)/\(names.authorities)", for: .anybody)
        try LocalFiles.write(files.chain, to: "\(folder)/\(names.chain)", for: .anybody)
        return
            "\(folder): for \(hosts.joined(separator: ", ")), until \(certificate.expires.ISO8601Format().prefix(10))"
    }

    /// Draws an administrator's password, and gives its hash to every node's folder.
    /// - Returns: the file that has the password.
    func makeAdministrator(_ user: String, cost: Int) throws -> String {
        let password = PasswordHash.randomSecret()
        let seed = AdminSeed(user: user, password: try PasswordHash(of: password, cost: cost))
        let json = String(decoding: try JSONEncoder().encode(seed), as: UTF8.self) + "\n"
        let file = "\(path)/\(user).password"
        try LocalFiles.makeDirectory(path)
        try LocalFiles.write(password + "\n", to: file)
        for folder in [path] + nodes.map(folder(of:)) {
            try LocalFiles.write(json, to: "\(folder)/\(AdminSeed.fileName)")
        }
        return file
    }

    private static func date(inDays days: Int) -> Date { .now + TimeInterval(days) * 86_400 }

    private func explaining<Value>(_ body: () throws -> Value) throws -> Value {
        do { return try body() } catch let failure as TLSFailure {
            throw CommandFailure(.badData, "\(path): \(failure)")
        }
    }
}
