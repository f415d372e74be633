// RpbContent: a value with its metadata, both ways. What a client sends as vtag and last_mod is passed over: both are the
// server's to say.

import CoteriePrimitives
import CoterieProtobuf
import CoterieTypes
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

    /// Appends the fields of an RpbContent. `withValue`: else the value is empty, as `head` wants it.
    func writeRiak(vtag: String, withValue: Bool, into out: inout ByteBuffer) {
        out.writeField(1, bytes: withValue ? value : ByteBuffer())
        out.writeField(2, string: contentType)
        out.writeField(3, string: charset)
        out.writeField(4, string: contentEncoding)
        out.writeField(5, string: vtag)
        for link in links {
            out.writeField(6) { part in
                part.writePresent(1, string: link.bucket)
                part.writePresent(2, string: link.key)
                part.writePresent(3, string: link.tag)
            }
        }
        if let time = written?.wall {
            out.writePresent(7, varint: UInt64(max(0, time.milliseconds / 1_000)))
            out.writePresent(8, varint: UInt64(max(0, time.milliseconds % 1_000)) * 1_000)
        }
        for (field, pairs) in [(9, metadata), (10, indexes)] {
            for pair in pairs {
                out.writeField(field) { part in
                    part.writePresent(1, string: pair.name)
                    part.writePresent(2, string: pair.value)
                }
            }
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
