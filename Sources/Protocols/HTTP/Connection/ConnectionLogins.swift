// Each request names its own user, since a proxy sends many users' requests over one connection. Checking a password needs a task, so
// a connection remembers its last login. The session still looks the user up anew whenever the accounts have changed.

import CoterieAccess
import HTTPTypes

/// The routes under the rights of each request of one connection.
struct ConnectionLogins {
    private let makeRoutes: () -> Routes
    /// For requests without `Authorization`. Its session never logs in.
    private let anonymous: Routes
    private var last: (authorization: String, routes: Routes)?

    /// - Parameter makeRoutes: gives routes with a new session.
    init(makeRoutes: @escaping () -> Routes) {
        self.makeRoutes = makeRoutes
        anonymous = makeRoutes()
    }

    /// Routes whose session has logged in with these very credentials, or has not logged in.
    mutating func routes(for headers: HTTPFields) -> Routes {
        guard anonymous.session.control.requiresLogin, let sent = headers[.authorization] else { return anonymous }
        if let last, Self.isSame(sent, last.authorization), !last.routes.session.isStranger { return last.routes }
        let routes = makeRoutes()
        last = (sent, routes)
        return routes
    }

    /// Takes the same time wherever they differ: the other one may be another user's.
    private static func isSame(_ one: String, _ other: String) -> Bool {
        zip(one.utf8, other.utf8).reduce(one.utf8.count ^ other.utf8.count) { $0 | Int($1.0 ^ $1.1) } == 0
    }
}
