// Several stores or fetches in one message. A batch means what its parts mean, one after the other, and is answered as they are.

import CoteriePrimitives
import NIOCore

/// Room for so many parts spares most batches the growth of their array.
private let usualBatch = 16

/// Stores for one peer, all under one epoch.
public struct StoreBatch: Hashable, Sendable {
    public var stores: [Store]

    public init(stores: [Store]) { self.stores = stores }

    func encode(into out: inout ByteBuffer) {
        out.write(atMost: stores.indices.reduce(0) { $0 + 20 + stores[$1].mostBytes }) { out in
            for place in stores.indices { out.present(1) { stores[place].encode(into: &$0) } }
        }
    }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        stores = []
        stores.reserveCapacity(usualBatch)
        while try reader.next() {
            if reader.field == 1 { stores.append(try reader.message(Store.init(decoding:))) } else { try reader.skip() }
        }
    }
}

/// Fetches for one peer, all under one epoch.
public struct FetchBatch: Hashable, Sendable {
    public var fetches: [Fetch]

    public init(fetches: [Fetch]) { self.fetches = fetches }

    func encode(into out: inout ByteBuffer) {
        out.write(atMost: fetches.indices.reduce(0) { $0 + 20 + fetches[$1].mostBytes }) { out in
            for place in fetches.indices { out.present(1) { fetches[place].encode(into: &$0) } }
        }
    }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        fetches = []
        fetches.reserveCapacity(usualBatch)
        while try reader.next() {
            if reader.field == 1 {
                fetches.append(try reader.message(Fetch.init(decoding:)))
            } else {
                try reader.skip()
            }
        }
    }
}
