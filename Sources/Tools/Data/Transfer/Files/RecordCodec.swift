// Between what a key holds and the fields of its row. docs/operating/import-export.md describes the fields.

import CoterieAPI
import CoterieClient
import CoterieRing
import NIOCore

struct RecordCodec: Sendable {
    static let documentAdvice = "; to store whole rows as documents, give --key NAME"

    let kind: TypeKind
    /// All fields that a row may have.
    let fields: [String]

    init(kind: TypeKind) {
        self.kind = kind
        let more =
            kind.holdsContents
            ? ContentRecord.details + ["siblings"] : kind == .redis ? RedisRecord.details : [ContentRecord.expiry]
        fields = ["key", "value"] + more
    }

    func record(of entry: Entry) -> Record {
        var record: Record =
            switch entry.data {
            case .contents(let contents) where contents.count == 1: ContentRecord.record(of: contents[0])
            case .contents(let contents): ["siblings": .array(contents.map { .object(ContentRecord.record(of: $0)) })]
            case .redis(let value): RedisJSON.exported(value)
            case .typed(let value): ["value": value]
            }
        if let expires = entry.expires { record[ContentRecord.expiry] = .integer(Int(expires.milliseconds)) }
        record["key"] = JSONValue(bytes: entry.key)
        return record
    }

    func entry(of record: Record) throws(RowFault) -> Entry {
        try record.expectOnly(fields, advice: Self.documentAdvice)
        var entry = Entry(key: try record.required("key").bytes("the key"), data: try data(of: record))
        if case .typed = entry.data { entry.expires = try record.deadline }
        return entry
    }

    private func data(of record: Record) throws(RowFault) -> KeyData {
        if kind.holdsContents { return .contents(try contents(of: record)) }
        if kind == .redis { return .redis(try RedisRecord.value(of: record)) }
        let value = try record.required("value")
        return .typed(kind == .register ? value : try value.unquoted("the value of a \(kind)"))
    }

    private func contents(of record: Record) throws(RowFault) -> [Content] {
        guard let siblings = try record["siblings"]?.list("\"siblings\"") else {
            return [try ContentRecord.content(of: record)]
        }
        try record.expectOnly(["key", "siblings"])
        guard !siblings.isEmpty else { throw RowFault("\"siblings\" is empty") }
        guard kind == .siblings || siblings.count == 1 else {
            throw RowFault("the row has \(siblings.count) siblings, and a key of the type \(kind) holds one value")
        }
        return try siblings.map { (sibling) throws(RowFault) in
            guard let members = sibling.members else { throw RowFault("a sibling is an object, not \(sibling.shown)") }
            try members.expectOnly(["value"] + ContentRecord.details)
            return try ContentRecord.content(of: members)
        }
    }
}
