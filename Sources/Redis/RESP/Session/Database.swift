// The bucket behind one of Redis' numbered databases.

import CoteriePrimitives
import CoterieRing
import NIOCore

/// What `SELECT` chooses.
struct Database: Sendable {
    let number: Int
    /// What its keys begin with.
    let bucket: ByteBuffer

    /// The name of the bucket type of all databases.
    static let type = ByteBuffer(string: RedisDatabase.typeName)
    static let all = (0 ..< RedisDatabase.count).map { number in
        Database(
            number: number,
            bucket: ObjectKey.bucketPrefix(type: type, bucket: ByteBuffer(string: RedisDatabase.bucketName(number))))
    }

    func key(_ name: ByteBuffer) -> ObjectKey { ObjectKey(in: bucket, key: name) }
}

extension Database {
    /// All keys of a database other than 0 lie together.
    @inline(__always)
    func slot(of name: ByteBuffer) -> Int { number == 0 ? RedisDatabase.hashSlot(of: name) : 0 }

    @inline(__always)
    func slot(of key: borrowing ObjectKey) -> Int { number == 0 ? RedisDatabase.hashSlot(ofKey: key) : 0 }
}
