// `/admin/users`: the cluster's users, their passwords, tokens and grants.

import CoterieAccess
import CoterieGateway
import CoterieWire
import HTTPTypes

/// What follows `/admin/users/NAME`.
enum UserPart: String, Sendable {
    case whole = ""
    case password, token, grants

    var methods: [HTTPRequest.Method] {
        switch self {
        case .whole: [.put, .delete]
        case .password: [.put]
        case .token, .grants: [.post, .delete]
        }
    }
}

extension Routes {
    /// Reads them anew, so a change that was made through another node holds here afterwards.
    func listUsers() async throws -> Answer {
        let keeper = try keeper()
        do throws(Failure) {
            let users = try await keeper.current().users
            return Answer(.ok, json: users.keys.sorted().map { UserDescription($0, users[$0]) })
        } catch {
            throw Problem(error, receipt: nil, kind: .read)
        }
    }

    func changeUser(_ call: Call, _ name: String, _ part: UserPart) async throws -> Answer {
        let keeper = try keeper()
        do {
            var token: String?
            let change: AccountChange
            switch (part, call.method == .delete) {
            case (.whole, true): change = .remove
            case (.whole, false), (.password, _):
                let wanted = try await body(of: call, as: NewPassword.self, isSecret: true)
                if let problem = Accounts.problem(ofPassword: wanted.password) { throw Problem.bad(problem) }
                let hash = try await session.control.hash(wanted.password)
                change = part == .whole ? .add(hash, wanted.grants ?? []) : .password(hash)
                call.auditNote = wanted.grants?.map(\.description).joined(separator: ", ") ?? ""
            case (.token, true): change = .token(nil)
            case (.token, false):
                let new = Credential.newToken(of: name)
                (token, change) = (new.token, .token(try await session.control.hash(new.secret)))
            case (.grants, let revokes):
                let grant = try await body(of: call, as: Grant.self)
                change = revokes ? .revoke(grant) : .grant(grant)
            }
            let accounts = try await keeper.apply(change, to: name)
            var described = UserDescription(name, accounts.users[name])
            (described.token, described.unconfirmed) = (token, await keeper.spread(accounts))
            var answer = Answer(.ok, json: described)
            answer.headers[.cacheControl] = "no-store"
            return answer
        } catch let failure as Failure {
            throw Problem(failure, receipt: nil, kind: .write)
        }
    }

    private func keeper() throws(Problem) -> AccountsKeeper {
        guard let users else {
            throw Problem(
                .conflict, "no_credentials",
                "this cluster runs without credentials, so it has no users: see coterie credentials --help")
        }
        return users
    }
}
