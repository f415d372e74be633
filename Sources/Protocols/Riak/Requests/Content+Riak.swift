// RpbContent: a value with its metadata, both ways. What a client sends as vtag and last_mod is passed over: both are the
// server's to say.

import CoterieAPI
import CoteriePrimitives
import CoterieProtobuf
import CoterieTypes
import CoterieWire
import NIOCore

extension Content {
    init(riak proto: RpbContent) throws(ProtobufError) {
        self.init(ByteBuffer(proto: proto.value))
        if proto.hasContentType { contentType = try String(proto: proto.contentType, field: 2) }
        if proto.hasCharset { charset = try String(proto: proto.charset, field: 3) }
        if proto.hasContentEncoding { contentEncoding = try String(proto: proto.contentEncoding, field: 4) }
        for link in proto.links { links.append(try Link(riak: link)) }
        for pair in proto.usermeta { metadata.append(try NamedValue(riak: pair)) }
        for pair in proto.indexes { indexes.append(try NamedValue(riak: pair)) }
    }

}

extension StoredValue {
    /// Appends an RpbContent. `withValue`: else the value is empty, as `head` wants it.
    func writeRiak(field: Int, withValue: Bool, into out: inout ByteBuffer) {
        let value = withValue ? content.value : ByteBuffer()
        let entries = content.links.count + content.metadata.count + content.indexes.count
        out.write(atMost: 128 + 32 * entries + content.bytes - content.value.readableBytes + value.readableBytes) {
            out in
            out.present(field) { out in
                out.present(1, bytes: value)
                if !content.contentType.isEmpty { out.present(2, string: content.contentType) }
                if !content.charset.isEmpty { out.present(3, string: content.charset) }
                if !content.contentEncoding.isEmpty { out.present(4, string: content.contentEncoding) }
                out.present(5) { $0.vtag(of: dot) }
                for link in content.links {
                    out.present(6) {
                        $0.present(1, string: link.bucket)
                        $0.present(2, string: link.key)
                        $0.present(3, string: link.tag)
                    }
                }
                if let time = modified {
                    out.present(7, varint: UInt64(max(0, time.milliseconds / 1_000)))
                    out.present(8, varint: UInt64(max(0, time.milliseconds % 1_000)) * 1_000)
                }
                for pair in content.metadata { out.present(9, pair) }
                for pair in content.indexes { out.present(10, pair) }
            }
        }
    }
}

extension ByteWriter {
    fileprivate mutating func present(_ field: Int, _ pair: NamedValue) {
        present(field) {
            $0.present(1, string: pair.name)
            $0.present(2, string: pair.value)
        }
    }
}

extension NamedValue {
    fileprivate init(riak pair: RpbPair) throws(ProtobufError) {
        try self.init(String(proto: pair.key, field: 1), String(proto: pair.value, field: 2))
    }
}

extension Link {
    fileprivate init(riak link: RpbLink) throws(ProtobufError) {
        try self.init(
            bucket: String(proto: link.bucket, field: 1), key: String(proto: link.key, field: 2),
            tag: String(proto: link.tag, field: 3))
    }
}
