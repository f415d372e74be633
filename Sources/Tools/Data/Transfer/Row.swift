// One key on its way into a bucket, and where it came from.

import CoterieAPI
import CoterieClient
import CoterieCommandSupport
import CoteriePrimitives
import CoterieRedisTypes
import NIOCore

/// What a key holds, by the kind of its bucket type.
enum KeyData: Hashable, Sendable {
    /// One value, or siblings.
    case contents([Content])
    case redis(RedisValue)
    /// The value of another replicated type, as `coterie get` prints it.
    case typed(JSONValue)
}

struct Entry: Hashable, Sendable {
    let key: ByteBuffer
    let data: KeyData
    /// Of a replicated type. Values and Redis keys hold their own deadlines.
    var expires: WallTime?

    /// The same with one deadline in place of its own.
    func expiring(at deadline: WallTime?) -> Entry {
        switch data {
        case .contents(var contents):
            for index in contents.indices { contents[index].expires = deadline }
            return Entry(key: key, data: .contents(contents))
        case .redis(let value): return Entry(key: key, data: .redis(RedisValue(value.content, until: deadline)))
        case .typed: return Entry(key: key, data: data, expires: deadline)
        }
    }
}

extension WallTime? {
    /// Whether there is a deadline, and it is not ahead.
    var hasPassed: Bool { map { $0 <= .present } ?? false }

    /// Whether it could pass between a key's read and the last retry of its write. Nothing that was read can then be built on.
    var isNear: Bool { map { $0.milliseconds - WallTime.present.milliseconds < 120_000 } ?? false }
}

extension Record {
    /// Its field `expiresAtMs`.
    var deadline: WallTime? {
        get throws(RowFault) {
            guard let end = try self[ContentRecord.expiry]?.unquoted(ContentRecord.expiry), end != .null else {
                return nil
            }
            guard let milliseconds = end.integer else {
                throw RowFault("\(ContentRecord.expiry) is a whole number of milliseconds since 1970, not \(end.shown)")
            }
            return WallTime(milliseconds: Int64(milliseconds))
        }
    }
}

/// Why one row or key is left out. The others go on.
struct RowFault: Error, Hashable, Sendable {
    let reason: String

    init(_ reason: String) { self.reason = reason }
}

struct Row: Sendable {
    /// Where a report says that the row is.
    enum Place: Hashable, Sendable {
        case line(Int)
        /// `database`: of the Redis server that is copied.
        case key(ByteBuffer, database: Int = 0)
    }

    let place: Place
    /// About how much memory it takes.
    let bytes: Int
    let entry: Result<Entry, RowFault>

    init(at place: Place, bytes: Int, _ read: () throws(RowFault) -> Entry) {
        self.place = place
        self.bytes = bytes
        entry = Result(catching: read)
    }
}

/// A file or a Redis server.
protocol RowSource {
    /// The next few rows, in order; nil at the end. An error ends the import.
    mutating func next() async throws -> [Row]?
}
