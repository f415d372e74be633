// Which Redis server an import copies, and how it logs in there. No message repeats the URL, which may hold a password.

import ArgumentParser
import CoterieCommandSupport
import CoterieConfig
import CoterieRing
import CoterieTransport
import Foundation

struct RedisServer: Sendable {
    var endpoint: Endpoint
    let tls: ClientTLS?
    let user: String?
    let password: String?
    /// Nil: all.
    let database: Int?
}

struct RedisOptions: ParsableArguments {
    private static let form = "redis://[[USER]:PASSWORD@]HOST[:PORT][/DATABASE], or rediss:// for TLS"

    @Option(name: .long, help: ArgumentHelp("Copy this Redis server.", discussion: "\(form).", valueName: "url"))
    var from: String?

    @Option(
        name: .long,
        help: ArgumentHelp("Its password (REDISCLI_AUTH). Other users can see one in the URL.", valueName: "file"),
        completion: .file())
    var fromPasswordFile: String?

    @Option(
        name: .long, help: ArgumentHelp("The authority of its certificate; else the system's.", valueName: "file"),
        completion: .file())
    var fromCa: String?

    @Option(
        name: .long, help: ArgumentHelp("A client certificate, if it demands one.", valueName: "file"),
        completion: .file())
    var fromCert: String?

    @Option(name: .long, help: ArgumentHelp("The private key of --from-cert.", valueName: "file"), completion: .file())
    var fromKey: String?

    @Option(
        name: .long,
        help: ArgumentHelp("The database to fill, 0 to 15; else that of the URL's number.", valueName: "number"))
    var toDatabase: Int?

    func validate() throws {
        if let toDatabase, from == nil || !(0 ..< RedisDatabase.count).contains(toDatabase) {
            throw ValidationError("--to-database needs --from, and is 0 to \(RedisDatabase.count - 1).")
        }
        if from == nil, fromPasswordFile != nil || fromCa != nil || fromCert != nil {
            throw ValidationError("--from-password-file, --from-ca and --from-cert need --from.")
        }
        if (fromCert == nil) != (fromKey == nil) { throw ValidationError("Give --from-cert and --from-key together.") }
    }

    func server(environment: [String: String] = ProcessInfo.processInfo.environment) throws -> RedisServer {
        guard let url = URLComponents(string: from ?? ""), let scheme = url.scheme?.lowercased(),
            ["redis", "rediss"].contains(scheme), url.query == nil, url.fragment == nil,
            let endpoint = Endpoint(parsing: "\(url.host ?? ""):\(url.port ?? 6379)"),
            let database = url.path.count <= 1 ? 0 : UInt32(url.path.dropFirst())
        else {
            throw CommandFailure(.usage, "--from: write \(Self.form); percent-encode signs in the password")
        }
        guard scheme == "rediss" || fromCa == nil && fromCert == nil else {
            throw CommandFailure(.usage, "--from-ca and --from-cert are for TLS: begin --from with rediss://")
        }
        guard toDatabase == nil || url.path.count > 1 else {
            throw CommandFailure(.usage, "--to-database takes one database: end --from with its number, such as /0")
        }
        let user = url.user.flatMap { $0.isEmpty ? nil : $0 }
        let password =
            try url.password ?? fromPasswordFile.map(LoginOptions.password(in:)) ?? environment["REDISCLI_AUTH"]
        guard user == nil || password != nil else {
            throw CommandFailure(.usage, "--from names a user without a password: write \(Self.form)")
        }
        return RedisServer(
            endpoint: endpoint, tls: scheme == "rediss" ? try tls() : nil, user: user, password: password,
            database: url.path.count <= 1 ? nil : Int(database))
    }

    private func tls() throws(CommandFailure) -> ClientTLS {
        do throws(TLSFailure) {
            let tls = try ClientTLS(authorityFile: fromCa)
            guard let fromCert, let fromKey else { return tls }
            return try tls.presenting(certificateFile: fromCert, keyFile: fromKey)
        } catch {
            throw CommandFailure(.badData, "\(error)".printable)
        }
    }
}
