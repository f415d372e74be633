// How a command logs in to a cluster that has credentials. A password is never an argument, because other users can see those.

import ArgumentParser
import CoterieConfig
import CoterieTransport
import CoterieWire

public struct LoginOptions: ParsableArguments {
    @Option(name: .long, help: ArgumentHelp("Log in as this user, over TLS (COTERIE_USER).", valueName: "name"))
    var user: String?

    @Option(
        name: .long,
        help: ArgumentHelp("The user's password (COTERIE_PASSWORD_FILE, or COTERIE_PASSWORD).", valueName: "file"),
        completion: .file())
    var passwordFile: String?

    @Option(
        name: .long, help: ArgumentHelp("The cluster's ca.pem (COTERIE_CA); else the system's.", valueName: "file"),
        completion: .file())
    var ca: String?

    @Flag(name: .long, help: ArgumentHelp("Log in without TLS, where nodes allow that.", visibility: .hidden))
    var cleartext = false

    public init() {}

    func security(environment: [String: String]) throws(CommandFailure) -> ClientSecurity {
        func variable(_ name: String) -> String? { environment[name].flatMap { $0.isEmpty ? nil : $0 } }
        var security = ClientSecurity(allowsCleartextPassword: cleartext)
        if let user = user ?? variable("COTERIE_USER") {
            let file = passwordFile ?? variable("COTERIE_PASSWORD_FILE")
            guard let password = try file.map(Self.password(in:)) ?? variable("COTERIE_PASSWORD") else {
                throw CommandFailure(
                    .usage,
                    "the password of \(user.printable) is missing: give --password-file, or set COTERIE_PASSWORD")
            }
            security.login = Login(user: user, password: password)
        } else if passwordFile != nil {
            throw CommandFailure(.usage, "--password-file needs --user, or COTERIE_USER")
        }
        let authority = ca ?? variable("COTERIE_CA")
        guard !cleartext, authority != nil || security.login != nil else { return security }
        let pem = try authority.map(Self.text(of:))
        do throws(TLSFailure) {
            security.tls = if let pem { try ClientTLS(authorityPEM: pem) } else { try ClientTLS() }
        } catch {
            throw CommandFailure(.badData, "\(authority ?? "the system's authorities"): \(error)")
        }
        return security
    }

    /// The file's one line, without its end.
    package static func password(in path: String) throws(CommandFailure) -> String {
        let lines = try text(of: path).split(whereSeparator: \.isNewline)
        guard lines.count == 1 else {
            throw CommandFailure(.badData, "\(path): a password file has one line, and this has \(lines.count)")
        }
        return String(lines[0])
    }

    package static func text(of path: String) throws(CommandFailure) -> String {
        do throws(UserFile.Failure) { return try UserFile.text(at: path, limit: 1 << 20) } catch {
            throw CommandFailure(error)
        }
    }

    /// What to add to the message of a refused login.
    package static let advice =
        "log in with --user, --password-file and --ca, or COTERIE_USER, COTERIE_PASSWORD and COTERIE_CA"
}
