// A request about few entries of a large collection names them, so that the others need not travel between nodes.

import CoteriePrimitives
import NIOCore

/// The names of the entries that an answer is wanted for. It may bring more, or the whole.
public struct Projection: Hashable, Sendable {
    package let names: [ByteBuffer]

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
    package var mostBytes: Int { names.reduce(20) { $0 + 20 + $1.readableBytes } }

    func encode(into out: inout ByteWriter) { for name in names { out.present(1, bytes: name) } }

    init(decoding reader: inout ProtobufReader) throws(ProtobufError) {
        var names: [ByteBuffer] = []
        while names.count <= Self.mostNames, try reader.next() {
            if reader.field == 1 { names.append(try reader.slice()) } else { try reader.skip() }
        }
        guard let projection = Self(onto: names) else { throw .valueOutOfRange(field: 1) }
        self = projection
    }
}
