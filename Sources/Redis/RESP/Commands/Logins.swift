// Logging in, and which rights a command needs, in Redis' words.

import CoterieAccess
import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieWire
import NIOCore

extension RESPClient {
    /// The user of `AUTH password`, and the only one of a node without credentials.
    static let defaultUser = "default"

    /// Refuses a command as a whole, as Redis does. The gateway checks each request again, but by then a command of several keys would be
    /// half done.
    func checkRights(_ command: Command, _ arguments: Arguments) throws(RESPError) {
        if command.publishes { return try checkPublishing(arguments[2], to: arguments[1]) }
        guard node.session.control.requiresLogin else { return }
        for action in command.actions(arguments, in: database) {
            do throws(Failure) { try node.session.check(action) } catch { throw RESPError(error) }
        }
    }

    func auth(_ arguments: Arguments) throws(RESPError) -> Step {
        guard arguments.count < 4 else { throw .syntax }
        guard arguments.count == 3 || node.session.control.requiresLogin else {
            throw .bad(
                "AUTH <password> called without any password configured for the default user. Are you sure your "
                    + "configuration is correct?")
        }
        let user = arguments.count == 3 ? arguments.text(1) : Self.defaultUser
        return try logIn(Login(user: user, password: arguments.text(arguments.count - 1))) { .answer(.ok) }
    }

    /// A node without credentials is as a Redis without passwords: it has one user, and any password fits.
    func logIn(_ login: Login, then: @escaping @Sendable () throws(RESPError) -> Step) throws(RESPError) -> Step {
        if node.session.control.requiresLogin { return .logIn(login, then: then) }
        guard login.user == Self.defaultUser else { throw RESPError(LoginRefusal.wrong) }
        return try then()
    }

    func acl(_ arguments: Arguments) throws(RESPError) -> Step {
        guard arguments.word(1) == "WHOAMI" else {
            throw .bad("users belong to the cluster: 'coterie user' manages them. ACL has WHOAMI")
        }
        return .answer(.string(node.session.user ?? Self.defaultUser))
    }
}

extension Command {
    /// What the user must be allowed. A command that lists keys needs only a login here: the gateway checks and filters the listing.
    func actions(_ arguments: Arguments, in database: Database) -> [Action] {
        let places = keys.places(in: arguments)
        guard !places.isEmpty else { return [needsLogin ? .connect : .greet] }
        return places.map { place in
            let key = database.key(arguments[place])
            return data?.writes(keyAt: place) ?? isWrite ? .write(key) : .read(key)
        }
    }
}

extension RESPError {
    init(_ refusal: LoginRefusal) {
        switch refusal {
        case .wrong: self.init("WRONGPASS invalid username-password pair or user is disabled.")
        case .needsTLS: self.init("NOAUTH \(refusal): use rediss:// or redis-cli --tls")
        case .busy, .usersUnknown: self.init("TRYAGAIN \(refusal)")
        }
    }
}
