// How HTTP and the command line write JSON: in one line and with sorted keys, so that equal documents have equal bytes.

#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

package enum JSONWriter {
    /// Without a line feed.
    package static func data(of document: some Encodable) throws -> Data {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        encoder.nonConformingFloatEncodingStrategy = .convertToString(
            positiveInfinity: "inf", negativeInfinity: "-inf", nan: "nan")
        return try encoder.encode(document)
    }

    /// For documents that can always be encoded; any other becomes `null`.
    static func line(of document: some Encodable) -> String {
        (try? data(of: document)).map { String(decoding: $0, as: UTF8.self) } ?? "null"
    }
}

extension JSONValue {
    /// The JSON text, in one line, keys sorted.
    public var line: String { JSONWriter.line(of: self) }
}
