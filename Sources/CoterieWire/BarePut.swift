// Most puts bring a value, perhaps a context and a timeout, and nothing else. To make a message of one takes three allocations, and counts
// a dozen references. So it may first be read where it lies, and lent to whoever can carry it so (`NodeMachine.put(lent:)`).
//
// What must hold: **bytes that pass for a bare put decode as a request, which has its parts and no others.**

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import NIOCore

/// A client's request to put a value without metadata, condition and trace, and with no other option than a timeout.
public struct BarePut {
    /// Those of its `Request`.
    public private(set) var id = RequestID(origin: 0, sequence: 0)
    public private(set) var timeLeft = TimeSpan.zero
    public private(set) var firstIncomplete: UInt64 = 0
    /// That of its options.
    public private(set) var timeout: TimeSpan?
    /// What it replaces.
    public private(set) var context: VersionVector?
    /// That of its frame, in which key and value lie.
    private let body: ByteBuffer
    private var key = UnsafeRawBufferPointer(start: nil, count: 0)
    private var value: UnsafeRawBufferPointer?

    /// Nil of all other frames, malformed ones too. O(fields + the key's bytes).
    public init?(_ frame: borrowing Frame) {
        guard frame.kind == .request else { return nil }
        body = frame.body
        var reader = ProtobufReader(body)
        guard (try? read(&reader)) == true else { return nil }
    }

    /// As its receiver would read the message: for simulations and tests.
    package init?(_ message: Message) {
        guard message.isPut else { return nil }
        self.init(Frame(message))
    }

    /// Shows `body` the bytes of its `ObjectKey`, and those of its value.
    @inline(__always)
    public func withBytes<T>(_ body: (_ key: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) -> T) -> T {
        defer { extendLifetime(self.body) }
        return body(key, value ?? UnsafeRawBufferPointer(start: nil, count: 0))
    }

    /// What `Message.decode` makes of its frame.
    public var message: Message {
        guard let message = try? Message.decode(kind: .request, body: body) else {
            preconditionFailure("the put \(id) was read, and is no request")
        }
        return message
    }

    /// The fields are those of Codec+Request.swift. Where one stands twice the last counts, as there; but not where that would have to forget others.
    @inline(__always)
    private mutating func read(_ reader: inout ProtobufReader) throws(ProtobufError) -> Bool {
        while try reader.next() {
            switch reader.field {
            case 1: id.origin = try reader.fixed64()
            case 2: id.sequence = try reader.varint()
            case 3: _ = try reader.epoch()
            case 4: timeLeft = try reader.span()
            case 6 where key.isEmpty:
                key = try reader.withBytes { $0 }
                guard ObjectKey.isOne(key) else { return false }
            case 8 where value == nil:
                guard let put = try reader.message(Self.put) else { return false }
                (value, context) = put
            case 10 where timeout == nil:
                timeout = try reader.message(Self.timeout)
                guard timeout != nil else { return false }
            case 13: firstIncomplete = try reader.varint()
            default: return false
            }
        }
        return !key.isEmpty && value != nil
    }

    @inline(__always)
    private static func put(
        _ reader: inout ProtobufReader
    ) throws(ProtobufError) -> (UnsafeRawBufferPointer, VersionVector?)? {
        guard try reader.next(), reader.field == 1, let value = try reader.message(Self.value) else { return nil }
        guard try reader.next() else { return (value, nil) }
        guard reader.field == 2 else { return nil }
        let context = try reader.vector()
        return try reader.next() ? nil : (value, context)
    }

    @inline(__always)
    private static func value(_ reader: inout ProtobufReader) throws(ProtobufError) -> UnsafeRawBufferPointer? {
        guard try reader.next() else { return UnsafeRawBufferPointer(start: nil, count: 0) }
        guard reader.field == 1 else { return nil }
        let value = try reader.withBytes { $0 }
        return try reader.next() ? nil : value
    }

    @inline(__always)
    private static func timeout(_ reader: inout ProtobufReader) throws(ProtobufError) -> TimeSpan? {
        guard try reader.next(), reader.field == 8 else { return nil }
        let timeout = try reader.span()
        return try reader.next() ? nil : timeout
    }
}

extension Message {
    /// Whether it is a request to put something, bare or not.
    @inline(__always)
    package var isPut: Bool {
        switch self {
        case .request(let request): if case .put = request.request.operation { true } else { false }
        default: false
        }
    }
}
