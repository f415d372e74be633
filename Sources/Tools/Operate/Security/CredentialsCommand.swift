// `coterie credentials`: the authority, the nodes' certificates and the first administrator. It writes files and talks to no node.

import ArgumentParser
import CoterieAccess
import CoterieCommandSupport
import CoterieConfig
import CoterieCredentials
import CoteriePrimitives
import CoterieRing
import CoterieTransport
import NIOCore

struct CredentialsCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "credentials", abstract: "Make certificates and a first administrator.",
        discussion: """
            Keep DIR private: its ca.key can make any node's certificate. Copy DIR/nodes/NAME to each node, and give it \
            to coterie serve as --credentials. Clients need only DIR/ca.pem.

            Examples:
              coterie credentials init creds --config cluster.yaml
              coterie credentials add creds n4 --host 10.0.0.4
              coterie credentials renew creds n1
              coterie credentials admin creds          when no administrator can log in
            """,
        subcommands: [Create.self, Add.self, Renew.self, Administrator.self])

    struct Place: ParsableArguments {
        @Argument(
            help: ArgumentHelp("The directory of the cluster's credentials.", valueName: "dir"), completion: .directory)
        var path: String

        var directory: CredentialsDirectory { CredentialsDirectory(path: path) }
    }

    struct CertificateOptions: ParsableArguments {
        @Option(
            help: ArgumentHelp("A name or address under which clients reach the node; repeatable.", valueName: "host"))
        var host: [String] = []

        @Option(help: "How long a certificate is valid.")
        var days = 825

        func validate() throws {
            guard (1 ... 3_650).contains(days) else { throw ValidationError("--days takes 1 to 3650, not \(days)") }
            for name in host where (try? SocketAddress(ipAddress: name, port: 0)) == nil {
                guard name.wholeMatch(of: /(\*\.)?[A-Za-z0-9_.-]{1,253}/) == nil else { continue }
                throw ValidationError("--host takes a host name or an address without a port, not \(name.printable)")
            }
        }
    }

    struct AdministratorOptions: ParsableArguments {
        @Option(help: ArgumentHelp("The administrator's name.", valueName: "name"))
        var user = "admin"

        @Option(help: ArgumentHelp("See the setting passwordCost.", visibility: .hidden))
        var passwordCost = PasswordHash.defaultCost

        func validate() throws {
            if let problem = Accounts.problem(ofName: user) { throw ValidationError(problem) }
            guard PasswordHash.costs.contains(passwordCost) else {
                throw ValidationError("--password-cost takes \(PasswordHash.costs), not \(passwordCost)")
            }
        }
    }

    struct Create: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "init", abstract: "Make an authority, each node's certificate and an administrator.",
            discussion: """
                If DIR has a ca.pem and a ca.key of your own, that authority signs the certificates.

                Examples:
                  coterie credentials init creds --config cluster.yaml
                """)

        @OptionGroup var place: Place
        @Option(
            help: ArgumentHelp("The YAML file with the cluster's definition.", valueName: "file"), completion: .file())
        var config: String
        @OptionGroup var certificate: CertificateOptions
        @OptionGroup var administrator: AdministratorOptions

        func run() async throws {
            let file: ClusterFile
            do throws(SettingsError) { file = try ClusterFile.read(config) } catch { throw CommandFailure(error) }
            let (directory, cluster) = (place.directory, file.cluster.name)
            guard directory.nodes.isEmpty else {
                throw CommandFailure(
                    .cannotCreate,
                    "\(place.path) has certificates already: use coterie credentials add or renew, or another directory"
                )
            }
            let authority = try directory.hasAuthority ? directory.authority() : directory.makeAuthority(for: cluster)
            for member in file.nodes {
                Output.standard.line(
                    try await directory.issue(
                        to: CertifiedNode(cluster: cluster, name: member.name),
                        hosts: [member.peer.host, member.http.host] + certificate.host, days: certificate.days,
                        by: authority))
            }
            let password = try directory.makeAdministrator(administrator.user, cost: administrator.passwordCost)
            Output.standard.line(
                """

                Copy each folder to its node, and start the node with --credentials FOLDER.
                Keep \(place.path) private. Commands log in with:
                  export COTERIE_CA=\(directory.authorityFile) COTERIE_USER=\(administrator.user) COTERIE_PASSWORD_FILE=\(password)
                """)
        }
    }

    struct Add: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Make the certificate of a node that is to join.",
            discussion: """
                Examples:
                  coterie credentials add creds n4 --host 10.0.0.4
                """)

        @OptionGroup var place: Place
        @Argument(help: "The node's name.") var node: String
        @OptionGroup var certificate: CertificateOptions

        func validate() throws {
            if let objection = StagedChange(node: node).objection { throw ValidationError("\(objection)") }
            if certificate.host.isEmpty { throw ValidationError("--host is missing: say where clients reach \(node)") }
        }

        func run() async throws {
            let directory = place.directory
            guard let other = directory.nodes.first else {
                throw CommandFailure(
                    .usage, "\(place.path) has no cluster's credentials: coterie credentials init makes them")
            }
            guard !directory.nodes.contains(node) else {
                throw CommandFailure(
                    .cannotCreate, "\(node) has a certificate already: coterie credentials renew replaces it")
            }
            let member = CertifiedNode(cluster: try directory.subject(of: other).node.cluster, name: node)
            Output.standard.line(
                try await directory.issue(
                    to: member, hosts: certificate.host, days: certificate.days, by: directory.authority()))
        }
    }

    struct Renew: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Replace certificates and keys. A running node reloads them.",
            discussion: """
                A new certificate names the hosts of the old one, and those of --host.

                Examples:
                  coterie credentials renew creds
                """)

        @OptionGroup var place: Place
        @Argument(help: ArgumentHelp("The nodes (default: all).", valueName: "node")) var nodes: [String] = []
        @OptionGroup var certificate: CertificateOptions

        func run() async throws {
            let directory = place.directory
            let authority = try directory.authority()
            if let unknown = nodes.first(where: { !directory.nodes.contains($0) }) {
                throw CommandFailure(
                    .usage,
                    "\(place.path) has no certificate of \(unknown.printable); it has: \(directory.nodes.joined(separator: ", "))"
                )
            }
            for node in nodes.isEmpty ? directory.nodes : nodes {
                let old = try directory.subject(of: node)
                Output.standard.line(
                    try await directory.issue(
                        to: old.node, hosts: old.hosts + certificate.host, days: certificate.days, by: authority))
            }
        }
    }

    struct Administrator: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "admin", abstract: "Make a new password for an administrator, without logging in.",
            discussion: """
                Examples:
                  coterie credentials admin creds
                """)

        @OptionGroup var place: Place
        @OptionGroup var administrator: AdministratorOptions

        func run() throws {
            let password = try place.directory.makeAdministrator(administrator.user, cost: administrator.passwordCost)
            Output.standard.line(
                """
                \(password) has the password of \(administrator.user).
                It holds once you have copied \(place.path)/\(AdminSeed.fileName) into any node's credentials directory.
                """)
        }
    }
}
