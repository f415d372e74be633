// A request's target, taken apart by hand: segments are split before they are decoded, so that `%2F` is a slash inside
// of a bucket or a key and never a separator. (A general router decodes first or not at all.)
//
// `+` in a path is a space. That is what Riak's server does (mochiweb's unquote) and what its clients' quoting means
// (quote_plus); a plus itself is `%2B`.

import CoteriePrimitives
import NIOCore

/// The path's decoded segments and the query's decoded pairs.
struct Target: Hashable, Sendable {
    let segments: [ByteBuffer]
    let query: Query

    /// Takes the target as it stands in the request line: `/path?query`.
    init(parsing text: String) throws(Problem) {
        let bytes = ByteBuffer(string: text)
        guard text.utf8.first == UInt8(ascii: "/") else { throw .bad("the path must begin with a slash") }
        let (mark, end, firstEscape) = bytes.withUnsafeReadableBytes { raw in
            let end = raw.place(of: UInt8(ascii: "#"), from: 0)
            let mark = raw[in: 0 ..< end].place(of: UInt8(ascii: "?"), from: 0)
            let path = raw[in: 0 ..< mark]
            return (
                mark, end, min(path.place(of: UInt8(ascii: "%"), from: 0), path.place(of: UInt8(ascii: "+"), from: 0))
            )
        }
        var segments: [ByteBuffer] = []
        segments.reserveCapacity(6)
        var start = 1
        // One slash at the end says nothing.
        while start < mark {
            let stop = bytes.withUnsafeReadableBytes { $0[in: 0 ..< mark].place(of: UInt8(ascii: "/"), from: start) }
            let segment = bytes.getSlice(at: start, length: stop - start) ?? ByteBuffer()
            segments.append(stop > firstEscape ? try Self.decoded(segment, number: segments.count + 1) : segment)
            start = stop + 1
        }
        self.segments = segments
        query = mark < end ? try Query(parsing: Array(text.utf8)[(mark + 1) ..< end]) : Query()
    }

    private static func decoded(_ segment: ByteBuffer, number: Int) throws(Problem) -> ByteBuffer {
        switch PercentCoding.decode(Array(buffer: segment)[...]) {
        case .success(let decoded): return ByteBuffer(bytes: decoded)
        case .failure(let fault):
            throw .bad(
                "a % in the path must be followed by two hexadecimal digits (%25 is a percent sign): segment "
                    + "\(number), byte \(fault.offset)")
        }
    }

    var isAdmin: Bool { segments.first == Self.admin }

    private static let admin = ByteBuffer(string: "admin")
}

/// A query's parameters, in their order.
struct Query: Hashable, Sendable {
    private(set) var pairs: [Pair] = []

    struct Pair: Hashable, Sendable {
        let name: String
        let value: [UInt8]
    }

    init() {}

    init(parsing bytes: ArraySlice<UInt8>) throws(Problem) {
        for part in bytes.split(separator: UInt8(ascii: "&")) {
            let equals = part.firstIndex(of: UInt8(ascii: "=")) ?? part.endIndex
            let rest = equals < part.endIndex ? part[(equals + 1)...] : []
            guard case .success(let name) = PercentCoding.decode(part[..<equals]),
                case .success(let value) = PercentCoding.decode(rest)
            else {
                throw .bad(
                    "a % in the query must be followed by two hexadecimal digits (%25 is a percent sign): "
                        + "parameter \(pairs.count + 1)")
            }
            pairs.append(Pair(name: String(decoding: name, as: UTF8.self), value: value))
        }
    }

    /// Gives a parameter this value and no other.
    mutating func set(_ name: String, _ value: String) {
        pairs.removeAll { $0.name == name }
        pairs.append(Pair(name: name, value: Array(value.utf8)))
    }

    /// The first value of a parameter, as bytes.
    func bytes(_ name: String) -> ByteBuffer? {
        pairs.first { $0.name == name }.map { ByteBuffer(bytes: $0.value) }
    }

    /// The first value of a parameter, as text.
    subscript(_ name: String) -> String? {
        pairs.first { $0.name == name }.map { String(decoding: $0.value, as: UTF8.self) }
    }
}
