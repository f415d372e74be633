// A request about few entries of a large collection names them, so that the others need not travel between nodes.

import CoteriePrimitives
import NIOCore

/// The names of the entries that an answer is wanted for. It may bring more, or the whole.
public struct Projection: Hashable, Sendable {
    package let names: [ByteBuffer]
    /// Whether the values of the entries are left out (`RequestOptions.head`).
    package var omitsValues = false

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
}

extension Projection {
    /// As a field.
    package var mostBytes: Int { names.reduce(60) { $0 + 20 + $1.readableBytes } }

    func encode(into out: inout ByteWriter) {
        for name in names { out.present(1, bytes: name) }
        out.field(3, varint: omitsValues ? 1 : 0)
    }

    init(decoding reader: inout ProtobufReader) throws(ProtobufError) {
        var names: [ByteBuffer] = []
        var omitsValues = false
        while names.count <= Self.mostNames, try reader.next() {
            switch reader.field {
            case 1: names.append(try reader.slice())
            case 3: omitsValues = try reader.bool()
            default: try reader.skip()
            }
        }
        guard let projection = Self(onto: names) else { throw .valueOutOfRange(field: 1) }
        self = projection
        self.omitsValues = omitsValues
    }
}
