// A key as one JSON value: all siblings with their metadata, the context that resolves them, the receipt.
//
//     {"type":"default","bucket":"carts","key":"alice","context":"Ag…","siblings":[
//       {"vtag":"…","contentType":"text/plain","lastModified":"2026-01-02T03:04:05.678Z",…,"value":"milk"}],
//      "receipt":{"coordinator":"n1","epoch":1,…}}
//
// A value that is UTF-8 stands in `value`, any other in `base64`; so do `bucket` and `key` (`bucketBase64`,
// `keyBase64`).

import CoterieCausality
import CoteriePrimitives
import CoterieTypes
import CoterieWire
import NIOCore

#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

/// The JSON form of a key.
package struct ObjectJSON: Encodable {
    package static let subtype = "vnd.coterie.object+json"
    package static let mediaType = "application/" + subtype

    /// Ends the envelope's entity tag: it is another representation than the value (RFC 9110, section 8.8.1).
    package static let tagSuffix = ".object"

    let type: String
    let bucket: String?
    let bucketBase64: String?
    let key: String?
    let keyBase64: String?
    /// To be sent back with the store that resolves these siblings.
    let context: String
    let siblings: [SiblingJSON]
    let receipt: ReceiptJSON

    package init(_ values: StoredValues, key: ObjectKey, receipt: ReceiptJSON) {
        type = String(buffer: key.type)
        (bucket, bucketBase64) = textOrBase64(key.bucket)
        (self.key, keyBase64) = textOrBase64(key.key)
        context = values.context.text
        siblings = values.values.map(SiblingJSON.init)
        self.receipt = receipt
    }
}

/// One sibling, for HTTP, the change feed and the command line.
package struct SiblingJSON: Encodable {
    struct Pair: Encodable {
        let name: String
        let value: String
    }

    struct LinkJSON: Encodable {
        let bucket: String
        let key: String
        let tag: String
    }

    let vtag: String
    let contentType: String
    let charset: String?
    let contentEncoding: String?
    /// When it was written, by the clock of the owner that took it.
    let lastModified: String?
    let expires: String?
    let metadata: [Pair]
    let indexes: [Pair]
    let links: [LinkJSON]
    let value: String?
    let base64: String?

    package init(_ content: Content, vtag: String) {
        self.vtag = vtag
        contentType = content.contentType
        charset = content.charset.isEmpty ? nil : content.charset
        contentEncoding = content.contentEncoding.isEmpty ? nil : content.contentEncoding
        lastModified = content.written?.wall.iso8601
        expires = content.expires?.iso8601
        metadata = content.metadata.map { Pair(name: $0.name, value: $0.value) }
        indexes = content.indexes.map { Pair(name: $0.name, value: $0.value) }
        links = content.links.map { LinkJSON(bucket: $0.bucket, key: $0.key, tag: $0.tag) }
        (value, base64) = textOrBase64(content.value)
    }

    init(_ stored: StoredValue) { self.init(stored.content, vtag: stored.vtag) }
}

private func textOrBase64(_ bytes: ByteBuffer) -> (text: String?, base64: String?) {
    if let text = String(validating: bytes.readableBytesView, as: UTF8.self) { return (text, nil) }
    return (nil, Data(bytes.readableBytesView).base64EncodedString())
}
