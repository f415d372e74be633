// A value with its metadata as fields. They have the names that `coterie get --json` uses.

import CoterieAPI
import CoterieClient
import NIOCore

enum ContentRecord {
    /// The fields beside `value`.
    static let details = ["contentType", "charset", "contentEncoding", "metadata", "indexes", "links", expiry]
    /// As a Redis key has it.
    static let expiry = "expiresAtMs"
    private static let ofPair = ["name", "value"]
    private static let ofLink = ["bucket", "key", "tag"]

    static func record(of content: Content) -> Record {
        var record: Record = ["value": JSONValue(bytes: content.value), "contentType": .string(content.contentType)]
        if !content.charset.isEmpty { record["charset"] = .string(content.charset) }
        if !content.contentEncoding.isEmpty { record["contentEncoding"] = .string(content.contentEncoding) }
        record["metadata"] = list(content.metadata.map { [$0.name, $0.value] }, ofPair)
        record["indexes"] = list(content.indexes.map { [$0.name, $0.value] }, ofPair)
        record["links"] = list(content.links.map { [$0.bucket, $0.key, $0.tag] }, ofLink)
        record[expiry] = content.expires.map { .integer(Int($0.milliseconds)) }
        return record
    }

    static func content(of record: Record) throws(RowFault) -> Content {
        let value = try record.required("value")
        guard value.string != nil || value.integer != nil || value.base64 != nil else {
            throw RowFault(#"the value is text or {"base64": "…"}, not \#(value.shown)\#(RecordCodec.documentAdvice)"#)
        }
        let usualType = value.base64 == nil ? String.contentType : Content.defaultContentType
        var content = Content(
            try value.bytes("the value"), contentType: try record.text("contentType") ?? usualType,
            charset: try record.text("charset") ?? "", contentEncoding: try record.text("contentEncoding") ?? "",
            metadata: try items("metadata", in: record, ofPair).map { NamedValue($0[0], $0[1]) },
            indexes: try items("indexes", in: record, ofPair).map { NamedValue($0[0], $0[1]) },
            links: try items("links", in: record, ofLink).map { Link(bucket: $0[0], key: $0[1], tag: $0[2]) })
        content.expires = try record.deadline
        return content
    }

    /// Objects with these names; nil for none.
    private static func list(_ items: [[String]], _ names: [String]) -> JSONValue? {
        guard !items.isEmpty else { return nil }
        return .array(items.map { .object(Record(uniqueKeysWithValues: zip(names, $0.map(JSONValue.string)))) })
    }

    /// The opposite of `list`.
    private static func items(_ field: String, in record: Record, _ names: [String]) throws(RowFault) -> [[String]] {
        guard let list = record[field] else { return [] }
        return try list.unquoted(field).list(field).map { (item) throws(RowFault) in
            let texts = names.compactMap { item.members?[$0]?.string }
            guard texts.count == names.count, item.members?.count == names.count else {
                throw RowFault("each of \(field) is an object with the texts \(names.joined(separator: ", "))")
            }
            return texts
        }
    }
}
