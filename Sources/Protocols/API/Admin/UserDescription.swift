// The bodies of `/admin/users`.

import CoterieAccess

/// A user as administrators see it: never with a hash.
public struct UserDescription: Codable, Hashable, Sendable {
    public var name: String
    public var grants: [Grant]
    public var hasToken: Bool
    /// Only in the answer that has made it.
    public var token: String?
    /// Only in the answer to a change: the members that have not confirmed it.
    public var unconfirmed: [String]?

    package init(_ name: String, _ user: User?) {
        self.name = name
        grants = user?.grants ?? []
        hasToken = user?.token != nil
    }
}

/// Makes a user, or without `grants` replaces a password.
public struct NewPassword: Codable, Sendable {
    public var password: String
    public var grants: [Grant]?

    public init(password: String, grants: [Grant]? = nil) {
        self.password = password
        self.grants = grants
    }
}
