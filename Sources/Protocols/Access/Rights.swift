// The one place that decides whether somebody may do something. Whatever no rule here allows is denied.

import CoteriePrimitives
import CoterieTypes
import NIOCore

/// Who is at the other end of a connection, as far as permissions go.
public enum Rights: Hashable, Sendable {
    /// Nobody has logged in.
    case stranger
    /// - Parameter byToken: a token cannot be used to replace its user's password.
    case user(name: String, grants: [Grant], byToken: Bool = false)
    /// A process with this member's certificate that calls as a client.
    case node(name: String)
    /// Any client of a node without credentials.
    case anybody

    public func allows(_ action: Action) -> Bool {
        switch action {
        case .greet: return true
        case .unknown: return false
        case .read(let key), .write(let key): if Accounts.holds(key) { return false }
        case .browse(let scope), .configure(let scope): if Accounts.holds(scope) { return false }
        case .connect, .monitor, .administer, .changePassword, .join, .announceLayout: break
        }
        switch self {
        case .anybody: return true
        case .stranger: return false
        case .node(let name): return action == .connect || action == .announceLayout || action == .join(as: name)
        case .user(let name, let grants, let byToken):
            if action == .connect || action == .changePassword(of: name) && !byToken { return true }
            return grants.contains { $0.allows(action) }
        }
    }

    /// What a procedure may use of one bucket.
    package func prefixes(type: ByteBuffer, bucket: ByteBuffer) -> Procedure.Rights {
        guard case .user(_, let grants, _) = self else {
            return self == .anybody ? .all : Procedure.Rights(readable: [], writable: [])
        }
        func prefixes(_ role: Role) -> [ByteBuffer] {
            grants.filter { $0.role.includes(role) && $0.touches(type: type, bucket: bucket) }
                .map { ByteBuffer(string: $0.prefix ?? "") }
        }
        return Procedure.Rights(readable: prefixes(.read), writable: prefixes(.write))
    }

    /// Whether a listing of the scope hides nothing for want of a grant.
    public func readsAll(of scope: Scope) -> Bool {
        guard case .user(_, let grants, _) = self else { return self == .anybody }
        return grants.contains { $0.role.includes(.read) && $0.covers(type: scope.type, bucket: scope.bucket) }
    }
}

extension Grant {
    fileprivate func allows(_ action: Action) -> Bool {
        switch action {
        case .read(let key): role.includes(.read) && covers(key)
        case .write(let key): role.includes(.write) && covers(key)
        case .browse(let scope): role.includes(.read) && touches(type: scope.type, bucket: scope.bucket)
        case .configure(let scope): role == .admin && covers(type: scope.type, bucket: scope.bucket)
        case .monitor: role.includes(.monitor) && isUnlimited
        case .administer, .changePassword: role == .admin && isUnlimited
        case .greet, .connect, .join, .announceLayout, .unknown: false
        }
    }
}
