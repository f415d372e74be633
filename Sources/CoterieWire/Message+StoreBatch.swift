// Many small writes in one message. It means what its `stores` mean, one after the other, and is answered as they are.
//
//     write := exchange (8 bytes, little-endian), partition varint, dot, previous varint, key length varint, key,
//              object length (4 bytes, little-endian), object

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// Writes of one dot each, which have all but their keys, objects and events in common. The fields are those of `Store`.
public struct StoreBatch: Hashable, Sendable {
    public var epoch: Epoch
    public var round: UInt64
    /// Of their groups.
    public var n: UInt8
    public var writes: PackedWrites
    public var durable: Bool
    public var isPatient: Bool
    public var mayPutOffFsync: Bool

    public init(
        epoch: Epoch, round: UInt64, n: UInt8, writes: PackedWrites, durable: Bool, isPatient: Bool = false,
        mayPutOffFsync: Bool = false
    ) {
        self.epoch = epoch
        self.round = round
        self.n = n
        self.writes = writes
        self.durable = durable
        self.isPatient = isPatient
        self.mayPutOffFsync = mayPutOffFsync
    }

    /// One of its writes as a message of its own.
    public func store(_ write: PackedWrites.Write) -> Store {
        Store(
            exchange: write.exchange, epoch: epoch, round: round, group: Group(partition: write.partition, n: n),
            key: writes.key(of: write), object: writes.object(of: write), event: write.event, durable: durable,
            isPatient: isPatient, mayPutOffFsync: mayPutOffFsync)
    }

    /// All of them, in their order.
    public var stores: [Store] { writes.list.map(store) }
}

/// Writes as they travel: they are encoded once, whoever is sent them, and looked at where they lie.
public struct PackedWrites: Hashable, Sendable {
    /// Where one lies.
    public struct Write: Hashable, Sendable {
        public let exchange: UInt64
        public let partition: PartitionIndex
        public let dot: Dot
        /// See `Store.event`.
        public let previous: UInt64
        /// Among the readable `bytes`: an `ObjectKey`, and an encoded object.
        public let key: Range<Int>
        public let object: Range<Int>

        @inlinable public var event: Store.Event { Store.Event(dot: dot, previous: previous) }
    }

    public private(set) var bytes: ByteBuffer
    public private(set) var list: [Write] = []

    /// None yet, and room for so many of so many bytes together.
    public init(expecting count: Int = 0, bytes: Int = 0) {
        self.bytes = ByteBuffer(capacity: bytes)
        list.reserveCapacity(count)
    }

    public func key(of write: Write) -> ObjectKey {
        guard let key = ObjectKey(encoded: slice(write.key)) else { preconditionFailure("\(write) has no key") }
        return key
    }

    public func object(of write: Write) -> ByteBuffer { slice(write.object) }

    private func slice(_ range: Range<Int>) -> ByteBuffer {
        guard let slice = bytes.getSlice(at: bytes.readerIndex + range.lowerBound, length: range.count) else {
            preconditionFailure("\(range) is not among \(bytes.readableBytes) bytes")
        }
        return slice
    }

    /// Adds the write of an object's only sibling. O(its bytes).
    /// - Parameter key: the bytes of an `ObjectKey`.
    @discardableResult
    package mutating func append(
        exchange: UInt64, _ partition: PartitionIndex, key: UnsafeRawBufferPointer, _ object: borrowing SoleObject,
        previous: UInt64
    ) -> Write {
        guard let dot = object.dot else { preconditionFailure("a write without a dot") }
        let start = bytes.readableBytes
        var (keyEnd, end) = (0, 0)
        bytes.write(atMost: 64 + key.count + object.mostBytes) {
            $0.integer(exchange, .little)
            $0.varint(UInt64(partition.rawValue))
            $0.dot(dot)
            $0.varint(previous)
            $0.varint(UInt64(key.count))
            $0.raw(key)
            keyEnd = start + $0.count
            let length = $0.room(4)
            object.encode(into: &$0)
            end = start + $0.count
            length.storeBytes(of: UInt32(end - keyEnd - 4).littleEndian, as: UInt32.self)
        }
        let write = Write(
            exchange: exchange, partition: partition, dot: dot, previous: previous, key: keyEnd - key.count ..< keyEnd,
            object: keyEnd + 4 ..< end)
        list.append(write)
        bytes.prefetchRoom()
        return write
    }

    /// Takes the last one back.
    package mutating func removeLast() {
        list.removeLast()
        bytes.moveWriterIndex(to: bytes.readerIndex + (list.last?.object.upperBound ?? 0))
    }

    /// Nil where the bytes are no writes. Their objects are not looked at. O(writes and the bytes of their keys).
    init?(decoding bytes: ByteBuffer) {
        var list: [Write] = []
        let isWhole = bytes.withUnsafeReadableBytes { raw in
            var place = 0
            while place < raw.count {
                guard let write = Self.write(in: raw, at: place) else { return false }
                if place == 0 { list.reserveCapacity(min(raw.count / write.object.upperBound + 4, 256)) }
                list.append(write)
                place = write.object.upperBound
            }
            return true
        }
        guard isWhole else { return nil }
        (self.bytes, self.list) = (bytes, list)
    }

    @inline(__always)
    private static func write(in raw: UnsafeRawBufferPointer, at start: Int) -> Write? {
        var place = start + 8
        guard let partition = raw.varint(at: &place).flatMap(UInt16.init(exactly:)), let dot = raw.dot(at: &place),
            let previous = raw.varint(at: &place), previous < dot.counter, let keyLength = raw.varint(at: &place),
            keyLength <= raw.count, Int(keyLength) + 4 <= raw.count - place
        else { return nil }
        let key = place ..< place + Int(keyLength)
        let length = Int(raw.loadUnaligned(fromByteOffset: key.upperBound, as: UInt32.self).littleEndian)
        guard length <= raw.count - key.upperBound - 4, ObjectKey.isOne(raw[in: key]) else { return nil }
        return Write(
            exchange: raw.loadUnaligned(fromByteOffset: start, as: UInt64.self).littleEndian,
            partition: PartitionIndex(partition), dot: dot, previous: previous, key: key,
            object: key.upperBound + 4 ..< key.upperBound + 4 + length)
    }
}
