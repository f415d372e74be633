// What a record holds of its key.
//
//     value := an object as nodes store it, which begins with its version (1 or more)
//            | 0, the `RedisValue` of a key whose elements lay in pages

import CoterieCausality
import CoterieRedisTypes
import CoterieTypes
import NIOCore

enum SavedValue: Sendable {
    case object(CausalObject)
    case collection(RedisValue)

    private static let collectionMark: UInt8 = 0

    init(decoding bytes: ByteBuffer) throws {
        var rest = bytes
        guard rest.readInteger(as: UInt8.self) == Self.collectionMark else {
            self = .object(try CausalObject(decoding: bytes))
            return
        }
        self = .collection(try RedisValue(decoding: rest, as: "a collection"))
    }

    static func bytes(of collection: RedisValue) -> ByteBuffer {
        var bytes = ByteBuffer(integer: collectionMark)
        collection.append(to: &bytes)
        return bytes
    }
}
