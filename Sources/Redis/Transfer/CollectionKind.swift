// The collections of Redis, and the commands that count and read them.

/// By the name that `TYPE` answers.
package enum CollectionKind: String, Sendable {
    case list, hash, set, zset

    var countCommand: String {
        switch self {
        case .list: "LLEN"
        case .hash: "HLEN"
        case .set: "SCARD"
        case .zset: "ZCARD"
        }
    }

    package var readCommand: String {
        switch self {
        case .list: "LRANGE"
        case .hash: "HSCAN"
        case .set: "SSCAN"
        case .zset: "ZSCAN"
        }
    }
}
