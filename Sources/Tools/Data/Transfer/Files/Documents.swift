// Rows with any fields, each stored as one JSON document under one of those fields.

import CoterieAPI
import CoterieClient
import CoterieRedisTypes
import CoterieRing
import NIOCore

struct Documents {
    let keyName: String
    let kind: TypeKind

    /// - Parameter json: what is stored. A line of JSON is kept byte for byte, so that no number is rounded.
    func entry(_ json: ByteBuffer, key: JSONValue?) throws(RowFault) -> Entry {
        guard let key else { throw RowFault("\"\(keyName)\" is missing") }
        let data: KeyData =
            kind == .redis
            ? .redis(RedisValue(.string(json))) : .contents([Content(json, contentType: "application/json")])
        return Entry(key: try key.bytes("the key \"\(keyName)\""), data: data)
    }
}
