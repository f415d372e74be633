// `coterie user`: who may log in, and do what.

import ArgumentParser
import CoterieAccess
import CoterieAPI
import CoterieCommandSupport
import CoterieConfig
import CoteriePrimitives
import NIOCore
import NIOHTTP1

extension Role: ExpressibleByArgument {}

struct UserCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "user", abstract: "Manage users and their roles.",
        discussion: """
            Roles: read; write, which includes read; admin, which includes both; and monitor, which shows the status of \
            nodes and no keys. --type, --bucket and --prefix limit a role. Redis' keys have the type redis.

            Examples:
              coterie user add shop write --bucket carts
              coterie user grant shop read --type redis --prefix price:
              coterie user add grafana monitor
              coterie user revoke shop write --bucket carts
              coterie user passwd shop
            """,
        subcommands: [Add.self, List.self, GrantRole.self, RevokeRole.self, Password.self, Token.self, Remove.self])

    /// The user that a command changes.
    struct Subject: ParsableArguments {
        @Argument(help: "The user's name.") var name: String
        @Flag(help: "Print one JSON object.") var json = false
        @OptionGroup var cluster: ClusterOptions

        func validate() throws {
            if let problem = Accounts.problem(ofName: name) { throw ValidationError(problem) }
        }

        /// Makes the change, and prints its result and the members that lack it.
        /// - Parameter drawn: a password that this command has drawn, and must show.
        func change(
            _ method: HTTPMethod, _ part: String = "", _ body: (any Encodable & Sendable)? = nil, drawn: String? = nil
        ) async throws {
            let user: UserDescription
            do {
                user = try await AdminClient(cluster: cluster.find(), timeout: .seconds(30))
                    .send(method, "/admin/users/\(AdminClient.encoded(name))\(part)", body, as: UserDescription.self)
            } catch let refused as RefusedChange {
                throw refused.failure
            }
            try show(user, isRemoved: method == .DELETE && part.isEmpty, drawn: drawn)
            for name in user.unconfirmed ?? [] {
                Output.error.line(
                    "\(name) has not confirmed the change, and may accept the former logins and roles until it reaches "
                        + "a member that has it")
            }
        }

        private func show(_ user: UserDescription, isRemoved: Bool, drawn: String?) throws {
            struct Shown: Encodable {
                let name: String
                let grants: [Grant]
                let password: String?
                let token: String?
                let unconfirmed: [String]?
            }
            guard !json else {
                let shown = Shown(
                    name: name, grants: user.grants, password: drawn, token: user.token, unconfirmed: user.unconfirmed)
                return Output.standard.line(try JSONText.of(shown))
            }
            Output.standard.line("\(name): \(isRemoved ? "removed" : user.grantsText)")
            if let drawn { Output.standard.line("password: \(drawn)") }
            if let token = user.token { Output.standard.line("token: \(token)") }
        }
    }

    struct Limits: ParsableArguments {
        @Option(help: ArgumentHelp("Only in this bucket type.", valueName: "name")) var type: String?
        @Option(help: ArgumentHelp("Only in buckets of this name.", valueName: "name")) var bucket: String?
        @Option(help: ArgumentHelp("Only keys that begin with this.", valueName: "text")) var prefix: String?

        func grant(_ role: Role) -> Grant { Grant(role, type: type, bucket: bucket, prefix: prefix) }
    }

    struct NewPasswordOptions: ParsableArguments {
        @Option(
            help: ArgumentHelp("A file with the new password (default: draw one, and print it).", valueName: "file"),
            completion: .file())
        var newPasswordFile: String?

        /// - Returns: `drawn` is nil for one that the user has chosen.
        func choose() throws -> (password: String, drawn: String?) {
            if let newPasswordFile { return (try LoginOptions.password(in: newPasswordFile), nil) }
            let password = PasswordHash.randomSecret()
            return (password, password)
        }
    }

    struct Add: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Make a user, with a first role.",
            discussion: """
                Examples:
                  coterie user add shop write --bucket carts
                  coterie user add prometheus monitor
                """)

        @OptionGroup var subject: Subject
        @Argument(help: "The role.") var role: Role?
        @OptionGroup var limits: Limits
        @OptionGroup var new: NewPasswordOptions

        func validate() throws {
            if role == nil, limits.grant(.read) != Grant(.read) {
                throw ValidationError("--type, --bucket and --prefix limit a role: name one")
            }
        }

        func run() async throws {
            let (password, drawn) = try new.choose()
            let body = NewPassword(password: password, grants: role.map { [limits.grant($0)] })
            try await subject.change(.PUT, "", body, drawn: drawn)
        }
    }

    struct List: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Show the users and their roles.",
            discussion: """
                Examples:
                  coterie user list
                """)

        @Flag(help: "Print one JSON array.") var json = false
        @OptionGroup var cluster: ClusterOptions

        func run() async throws {
            let users = try await AdminClient(cluster: cluster.find()).get("/admin/users", as: [UserDescription].self)
                .answer
            guard !json else { return Output.standard.line(try JSONText.of(users)) }
            var columns = Columns([("USER", .left), ("TOKEN", .left), ("ROLES", .left)])
            for user in users { columns.add([user.name, user.hasToken ? "yes" : "no", user.grantsText]) }
            for line in columns.lines(on: .standard) { Output.standard.line(line) }
        }
    }

    struct GrantRole: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "grant", abstract: "Give a user a role.",
            discussion: """
                Examples:
                  coterie user grant shop write --type redis --prefix shop:
                """)

        @OptionGroup var subject: Subject
        @Argument(help: "The role.") var role: Role
        @OptionGroup var limits: Limits

        func run() async throws { try await subject.change(.POST, "/grants", limits.grant(role)) }
    }

    struct RevokeRole: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "revoke", abstract: "Take back a role, named as it was granted.",
            discussion: """
                Examples:
                  coterie user revoke shop write --bucket carts
                """)

        @OptionGroup var subject: Subject
        @Argument(help: "The role.") var role: Role
        @OptionGroup var limits: Limits

        func run() async throws { try await subject.change(.DELETE, "/grants", limits.grant(role)) }
    }

    struct Password: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "passwd", abstract: "Replace a password, and end the user's logins and token.",
            discussion: """
                Examples:
                  coterie user passwd shop
                  coterie user passwd shop --new-password-file shop.password
                """)

        @OptionGroup var subject: Subject
        @OptionGroup var new: NewPasswordOptions

        func run() async throws {
            let (password, drawn) = try new.choose()
            try await subject.change(.PUT, "/password", NewPassword(password: password), drawn: drawn)
        }
    }

    struct Token: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Make a user's HTTP Bearer token, replacing the last one.",
            discussion: """
                Examples:
                  coterie user token shop
                  coterie user token shop --revoke
                """)

        @OptionGroup var subject: Subject
        @Flag(help: "End the token, and make no new one.") var revoke = false

        func run() async throws { try await subject.change(revoke ? .DELETE : .POST, "/token") }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            abstract: "Remove a user, and end its logins.",
            discussion: """
                Examples:
                  coterie user remove shop
                """)

        @OptionGroup var subject: Subject

        func run() async throws { try await subject.change(.DELETE) }
    }
}

extension UserDescription {
    fileprivate var grantsText: String {
        grants.isEmpty ? "no role" : grants.map(\.description).joined(separator: "; ").printable
    }
}
