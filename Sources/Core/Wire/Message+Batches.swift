// Several stores or fetches in one message. A batch means what its parts mean, one after the other, and is answered as they are.

import CoteriePrimitives
import NIOCore

/// Stores for one peer, all under one epoch.
public struct StoreBatch: Hashable, Sendable {
    public var stores: [Store]

    public init(stores: [Store]) { self.stores = stores }

    func encode(into out: inout ByteBuffer) {
        for store in stores {
            out.writeField(1, expecting: 64 + store.key.bytes.readableBytes + store.object.readableBytes) {
                store.encode(into: &$0)
            }
        }
    }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        stores = []
        while try reader.next() {
            if reader.field == 1 { stores.append(try Store(decoding: reader.message())) } else { try reader.skip() }
        }
    }
}

/// Fetches for one peer, all under one epoch.
public struct FetchBatch: Hashable, Sendable {
    public var fetches: [Fetch]

    public init(fetches: [Fetch]) { self.fetches = fetches }

    func encode(into out: inout ByteBuffer) {
        for fetch in fetches {
            out.writeField(1, expecting: 48 + fetch.key.bytes.readableBytes) { fetch.encode(into: &$0) }
        }
    }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        fetches = []
        while try reader.next() {
            if reader.field == 1 { fetches.append(try Fetch(decoding: reader.message())) } else { try reader.skip() }
        }
    }
}
