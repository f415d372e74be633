// How large a record is, for a caller that has to make room before it reads.

import CoteriePrimitives
import NIOCore

/// An engine that knows the size of a record without reading it.
public protocol RecordSizes: AnyObject {
    /// About how many bytes a read of the key would load; 0 if the key is absent.
    func size(_ group: Group, _ key: ByteBuffer) -> Int
}

extension LogEngine: RecordSizes {
    public func size(_ group: Group, _ key: ByteBuffer) -> Int {
        key.withUnsafeReadableBytes { index.find(group, $0) }.map { Int($0.length) } ?? 0
    }
}

extension MemoryEngine: RecordSizes {
    public func size(_ group: Group, _ key: ByteBuffer) -> Int {
        if case .found(let value) = get(group, key) { value.readableBytes } else { 0 }
    }
}
