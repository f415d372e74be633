// A request about few entries of a large collection names them, so that the others need not travel between nodes.

import CoteriePrimitives
import CoterieTypes
import NIOCore

/// The names of the entries that an answer is wanted for. It may bring more, or the whole.
public struct Projection: Hashable, Sendable {
    package let names: [ByteBuffer]
    /// Whether the values of the entries are left out (`RequestOptions.head`).
    package var omitsValues = false
    /// Of a set or a map, in the place of names.
    package private(set) var part: CollectionPart?

    /// They go to each owner that is asked, also for a small object. Who names more is sent the whole.
    private static let mostNames = 128
    private static let mostNameBytes = 4 << 10

    /// Nil where they are too many, or too long together.
    package init?(onto names: [ByteBuffer]) {
        guard names.count <= Self.mostNames, names.reduce(0, { $0 + $1.readableBytes }) <= Self.mostNameBytes else {
            return nil
        }
        self.names = names
    }

    /// Nil if the part has too many ranges.
    package init?(of part: CollectionPart) {
        guard part.hashes.ranges.count <= Self.mostNames else { return nil }
        (names, self.part) = ([], part)
    }
}

extension Projection {
    /// As a field.
    package var mostBytes: Int {
        names.reduce(80 + 8 * (part?.hashes.ranges.count ?? 0)) { $0 + 20 + $1.readableBytes }
    }

    func encode(into out: inout ByteWriter) {
        for name in names { out.present(1, bytes: name) }
        out.field(3, varint: omitsValues ? 1 : 0)
        switch part {
        case nil: break
        case .count: out.field(5, varint: 1)
        case .entries(let hashes):
            var bounds = ByteBuffer()
            for bound in hashes.bounds { bounds.writeInteger(bound) }
            out.present(4, bytes: bounds)
        }
    }

    init(decoding reader: inout ProtobufReader) throws(ProtobufError) {
        var names: [ByteBuffer] = []
        var omitsValues = false
        var part: CollectionPart?
        while names.count <= Self.mostNames, try reader.next() {
            switch reader.field {
            case 1: names.append(try reader.slice())
            case 3: omitsValues = try reader.bool()
            case 4: part = .entries(try Self.hashes(in: reader.slice()))
            case 5: if try reader.bool() { part = .count }
            default: try reader.skip()
            }
        }
        guard let projection = Self(onto: names) else { throw .valueOutOfRange(field: 1) }
        self = projection
        (self.omitsValues, self.part) = (omitsValues, part)
    }

    private static func hashes(in bytes: ByteBuffer) throws(ProtobufError) -> HashRanges {
        var (bytes, bounds) = (bytes, [UInt32]())
        while bounds.count < 2 * mostNames, let bound = bytes.readInteger(as: UInt32.self) { bounds.append(bound) }
        guard bytes.readableBytes == 0, let hashes = HashRanges(bounds: bounds) else {
            throw .valueOutOfRange(field: 4)
        }
        return hashes
    }
}
