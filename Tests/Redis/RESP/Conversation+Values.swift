// Commands as words, and answers as values.

import CoterieAccess
import CoterieFakeNode
import CoterieRedisCommands
import NIOCore

extension Persona {
    /// A session with these further grants. A test makes it before any connection, which must stay on one thread.
    func loggedIn(with grants: Grant...) async throws -> AccessSession {
        let control = try Persona.control()
        for grant in grants { try control.apply(.grant(grant), to: rawValue) }
        return try await session(at: control)
    }
}

extension Conversation {
    /// The answer in RESP2.
    @discardableResult
    func value(of words: String...) throws -> RESPValue {
        var rest = Array(try say(Self.command(words)).utf8)[...]
        return Self.parse(&rest)
    }

    private static func parse(_ rest: inout ArraySlice<UInt8>) -> RESPValue {
        func take(_ count: Int) -> String {
            defer { rest = rest.dropFirst(count + 2) }
            return String(decoding: rest.prefix(count), as: UTF8.self)
        }
        let sign = rest.popFirst().map(Unicode.Scalar.init)
        let line = take(rest.prefix { $0 != UInt8(ascii: "\r") }.count)
        switch (sign, Int(line) ?? -1) {
        case ("+", _): return line == "OK" ? .ok : .simple(line)
        case ("-", _): return .error(RESPError(line))
        case (":", let number): return .count(number)
        case ("$", let count) where count >= 0: return .string(take(count))
        case ("*", let count) where count >= 0: return .array((0 ..< count).map { _ in parse(&rest) })
        default: return sign == nil ? .simple("no answer") : .null
        }
    }
}

extension RESPValue {
    /// Of an array; else none.
    var items: [RESPValue] { if case .array(let parts) = self { parts } else { [] } }

    /// Of a string, a number or an error; else empty.
    var plainText: String {
        switch self {
        case .bulk(let bytes): String(buffer: bytes)
        case .simple(let text): text
        case .integer(let number): "\(number)"
        case .error(let error): error.description
        default: ""
        }
    }
}
