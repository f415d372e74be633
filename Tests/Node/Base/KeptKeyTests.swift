// A key that waits for its expiry or its fold keeps no socket buffer alive.

import CoteriePrimitives
import NIOCore
import Testing

@testable import CoterieNodeBase

@Suite struct KeptKeyTests {
    @Test func itsBytesAreCopiedOutOfTheMessage() throws {
        let key = ObjectKey(type: "redis", bucket: "b", key: "k")
        var message = ByteBuffer(repeating: 0, count: 1 << 16)
        message.setBuffer(key.bytes, at: 0)
        let slice = try #require(
            message.getSlice(at: 0, length: key.bytes.readableBytes).flatMap { ObjectKey(encoded: $0) })
        try #require(slice.bytes.storageCapacity >= 1 << 16)
        let kept = KeptKey(group: Group(partition: PartitionIndex(0), n: 3), key: slice)
        #expect(kept.key == key && kept.key.bytes.storageCapacity < 1_000)
    }
}
