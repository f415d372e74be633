// A log record's annotation: the events that the replica handled with that record. Clock and index are rebuilt from the annotations after
// the last checkpoint (Rules, section 4).
//
//     annotation := kind (1 byte), rest
//     kind 1: handled, of the record's own key; rest: dots
//     kind 2: handled, of another key: the record exists only for its annotation; rest: key length varint, key, dots
//     kind 3: the record's own key is gone, with this context; rest: version vector
//     kind 4: handled, of a key that is gone: nothing is left that could be offered; rest: dots
//     kind 5: of a partition that was taken over; rest: its tenure (8 bytes, big-endian), annotation of another kind
//     kind 6: these entries have left a key's context; rest: as of kind 2

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// What a record tells of events.
package struct ClockAnnotation: Equatable {
    package enum Kind: Equatable {
        /// Events were handled. `key`: nil for the record's own.
        case handled([Dot], key: ByteBuffer? = nil)
        /// The record removes its key. Nothing is left of the events that this context covers.
        case gone(VersionVector)
        /// Events of a key that is gone were handled.
        case handledAbsent([Dot])
        /// These entries have left the key's context. Nothing is left of the events that they cover.
        case retired(VersionVector, key: ByteBuffer)
    }

    let kind: Kind
    /// The partition's tenure when the record was written (`ReplicaClocks`); 0 for the first.
    let tenure: UInt64

    /// The most dots that fit into one annotation beside a key. Further dots are not handled yet, and anti-entropy brings them again.
    package static let maxDots = 1_000

    /// Splits the dots into parts that each fit into an annotation. No dots give one empty part.
    static func parts(of dots: [Dot]) -> [[Dot]] {
        stride(from: 0, to: max(1, dots.count), by: maxDots).map { Array(dots[$0...].prefix(maxDots)) }
    }

    /// The key of records that exist only for their annotations. No `ObjectKey` begins with this byte.
    static let bareKey = ByteBuffer(bytes: [0xff])

    init(_ kind: Kind, tenure: UInt64 = 0) {
        self.kind = kind
        self.tenure = tenure
    }

    /// Without an annotation, which would be a copy of the kind.
    @inline(__always)
    static func encode(_ kind: Kind, tenure: UInt64, into out: inout ByteBuffer) {
        switch kind {
        case .handled(let dots, let key): write(key == nil ? 1 : 2, key, dots, tenure, into: &out)
        case .gone(let context):
            write(3, nil, [], tenure, into: &out)
            out.writeVersionVector(context)
        case .handledAbsent(let dots): write(4, nil, dots, tenure, into: &out)
        case .retired(let entries, let key): write(6, key, entries.lastDots, tenure, into: &out)
        }
    }

    @inline(__always)
    private static func write(
        _ number: UInt8, _ key: ByteBuffer?, _ dots: [Dot], _ tenure: UInt64, into out: inout ByteBuffer
    ) {
        out.write(atMost: 20 + (key?.readableBytes ?? 0) + ByteWriter.mostDotSize * dots.count) {
            Self.begin(number, tenure: tenure, in: &$0)
            if let key {
                $0.varint(UInt64(key.readableBytes))
                $0.raw(key)
            }
            for dot in dots { $0.dot(dot) }
        }
    }

    @inline(__always)
    private static func begin(_ number: UInt8, tenure: UInt64, in writer: inout ByteWriter) {
        if tenure != 0 {
            writer.byte(5)
            writer.integer(tenure)
        }
        writer.byte(number)
    }

    /// Nil if the bytes are no annotation. The record's checksum was right, so another version wrote them.
    init?(decoding bytes: ByteBuffer) {
        var bytes = bytes
        var tenure: UInt64 = 0
        if bytes.getInteger(at: bytes.readerIndex, as: UInt8.self) == 5 {
            bytes.moveReaderIndex(forwardBy: 1)
            guard let number: UInt64 = bytes.readInteger(), number != 0 else { return nil }
            tenure = number
        }
        self.tenure = tenure
        guard let number: UInt8 = bytes.readInteger() else { return nil }
        switch number {
        case 1:
            guard let dots = Self.dots(&bytes) else { return nil }
            kind = .handled(dots)
        case 2, 6:
            guard let length = bytes.readVarint(), let key = bytes.readSlice(length: Int(clamping: length)),
                let dots = Self.dots(&bytes)
            else { return nil }
            kind = number == 2 ? .handled(dots, key: key) : .retired(VersionVector(dots), key: key)
        case 3:
            guard let context = bytes.withUnsafeReadableBytes({ $0.wholeVector }) else { return nil }
            kind = .gone(context)
        case 4:
            guard let dots = Self.dots(&bytes) else { return nil }
            kind = .handledAbsent(dots)
        default: return nil
        }
    }

    private static func dots(_ bytes: inout ByteBuffer) -> [Dot]? {
        var dots: [Dot] = []
        while bytes.readableBytes > 0 {
            guard let dot = bytes.readDot() else { return nil }
            dots.append(dot)
        }
        return dots
    }
}
