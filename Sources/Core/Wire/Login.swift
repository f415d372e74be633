// A user's name and password, as a native client sends them in its hello.

/// Who a client claims to be. The password appears in no description, so a logged value cannot leak it.
public struct Login: Hashable, Sendable, CustomStringConvertible, CustomReflectable {
    public var user: String
    public var password: String

    public init(user: String, password: String) {
        self.user = user
        self.password = password
    }

    public var description: String { "login of \(user)" }
    public var customMirror: Mirror { Mirror(self, children: ["user": user]) }
}
