// A request's JSON. `JSONDecoder` is left the escapes and the fractions, but not the arrays and objects (`JSONParser`): of members with
// one name it keeps one and says nothing; and what a value is can be asked of it only by errors, each of which takes time with its depth.

import CoteriePrimitives
import NIOCore

#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

extension JSONValue {
    /// Reads UTF-8. Names that Unicode calls equivalent are one name. O(bytes).
    package init(parsing json: ByteBuffer, isStrict: Bool = false) throws(JSONFault) {
        self = try JSONParser.parse(Array(buffer: json), with: JSONValueBuilder(), isStrict: isStrict)
    }
}

private struct JSONValueBuilder: JSONBuilder {
    private lazy var decoder = JSONDecoder()

    mutating func unescape(_ token: ArraySlice<UInt8>) throws(JSONFault) -> String { try decoded(token) }

    mutating func word(_ token: ArraySlice<UInt8>) throws(JSONFault) -> JSONValue {
        let word = String(decoding: token, as: UTF8.self)
        if let number = Int(word), String(number) == word { return .integer(number) }
        return try decoded(token)
    }

    func string(_ text: String) -> JSONValue { .string(text) }
    func array(_ values: [JSONValue]) -> JSONValue { .array(values) }
    var noMembers: [String: JSONValue] { [:] }
    func object(_ members: [String: JSONValue]) -> JSONValue { .object(members) }

    func add(
        _ name: String, _ value: JSONValue, to members: inout [String: JSONValue], at offset: Int
    ) throws(JSONFault) {
        guard members.updateValue(value, forKey: name) == nil else {
            throw JSONFault("has \"\(printable(name))\" twice in one object", at: offset)
        }
    }

    private mutating func decoded<Value: Decodable>(_ token: ArraySlice<UInt8>) throws(JSONFault) -> Value {
        // With zeros it would be taken for UTF-16.
        guard !token.contains(0), let value = try? decoder.decode(Value.self, from: Data(token)) else {
            throw .malformed(at: token.startIndex)
        }
        return value
    }
}
