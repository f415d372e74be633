// The lists and objects of a request's JSON (RFC 8259). `JSONDecoder` is left the escapes and the fractions, but not these: of members with
// one name it keeps one and says nothing; and what a value is can be asked of it only by errors, each of which takes time with its depth.

import CoterieRiakConventions
import NIOCore

#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

extension JSONValue {
    /// Why bytes are refused, as the rest of a sentence about them.
    package struct Fault: Error, CustomStringConvertible {
        package let reason: String
        /// The byte at which reading stopped.
        package let offset: Int

        package var description: String { reason == Self.malformed ? "\(reason) at byte \(offset)" : reason }

        fileprivate static let malformed = "is not JSON"
    }

    /// Reads UTF-8. Names that Unicode calls equivalent are one name. O(bytes).
    package init(parsing json: ByteBuffer) throws(Fault) {
        var reader = JSONReader(Array(buffer: json))
        self = try reader.whole()
    }
}

private struct JSONReader {
    /// It bounds the stack. An update of the deepest map has some 35 levels.
    private static let mostLevels = 64
    private static let byteOrderMark = "\u{feff}".utf8

    private let bytes: [UInt8]
    private var place: Int
    private lazy var decoder = JSONDecoder()

    init(_ bytes: [UInt8]) {
        self.bytes = bytes
        place = bytes.starts(with: Self.byteOrderMark) ? Self.byteOrderMark.count : 0
    }

    mutating func whole() throws(JSONValue.Fault) -> JSONValue {
        let value = try value(level: 1)
        guard sign() == nil else { throw malformed(at: place) }
        return value
    }

    private mutating func value(level: Int) throws(JSONValue.Fault) -> JSONValue {
        guard level <= Self.mostLevels else {
            throw .init(reason: "has more than \(Self.mostLevels) levels", offset: place)
        }
        if take("[") {
            var values: [JSONValue] = []
            while try goesOn(until: "]", isFirst: values.isEmpty) { values.append(try value(level: level + 1)) }
            return .array(values)
        }
        guard take("{") else { return sign() == "\"" ? .string(try text()) : try word() }
        var members: [String: JSONValue] = [:]
        while try goesOn(until: "}", isFirst: members.isEmpty) {
            let name = try text()
            try expect(":")
            guard members.updateValue(try value(level: level + 1), forKey: name) == nil else {
                throw .init(reason: "has \"\(printable(name))\" twice in one object", offset: place)
            }
        }
        return .object(members)
    }

    /// A comma may stand behind the last one, too.
    private mutating func goesOn(until end: Unicode.Scalar, isFirst: Bool) throws(JSONValue.Fault) -> Bool {
        if !isFirst, sign() != end { try expect(",") }
        return !take(end)
    }

    private mutating func text() throws(JSONValue.Fault) -> String {
        try expect("\"")
        let start = place - 1
        var isPlain = true
        while let current, current != "\"" {
            if current == "\\" || current < " " { isPlain = false }
            place += current == "\\" ? 2 : 1
        }
        guard take("\"") else { throw malformed(at: start) }
        if isPlain, let text = String(validating: bytes[start + 1 ..< place - 1], as: UTF8.self) { return text }
        return try decoded(from: start)
    }

    /// A number, `true`, `false` or `null`.
    private mutating func word() throws(JSONValue.Fault) -> JSONValue {
        let start = place
        while let current, Self.isOfAWord(current) { place += 1 }
        let word = String(decoding: bytes[start ..< place], as: UTF8.self)
        if let number = Int(word), String(number) == word { return .integer(number) }
        return try decoded(from: start)
    }

    private static func isOfAWord(_ sign: Unicode.Scalar) -> Bool {
        switch sign {
        case "0" ... "9", "a" ... "z", "E", "+", "-", ".": true
        default: false
        }
    }

    private mutating func decoded<Value: Decodable>(from start: Int) throws(JSONValue.Fault) -> Value {
        let token = Data(bytes[start ..< place])
        // With zeros it would be taken for UTF-16.
        guard !token.contains(0), let value = try? decoder.decode(Value.self, from: token) else {
            throw malformed(at: start)
        }
        return value
    }

    private var current: Unicode.Scalar? { place < bytes.count ? Unicode.Scalar(bytes[place]) : nil }

    /// What comes behind white space.
    private mutating func sign() -> Unicode.Scalar? {
        while current == " " || current == "\n" || current == "\r" || current == "\t" { place += 1 }
        return current
    }

    private mutating func take(_ wanted: Unicode.Scalar) -> Bool {
        guard sign() == wanted else { return false }
        place += 1
        return true
    }

    private mutating func expect(_ wanted: Unicode.Scalar) throws(JSONValue.Fault) {
        guard take(wanted) else { throw malformed(at: place) }
    }

    private func malformed(at place: Int) -> JSONValue.Fault { .init(reason: JSONValue.Fault.malformed, offset: place) }
}
