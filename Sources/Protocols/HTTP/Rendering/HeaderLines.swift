// The headers of an answer, kept as the bytes that are sent.
//
// What must hold: **no value has a line break.** Text from anywhere goes through `HTTPField`, which replaces what a header must not
// contain. Only literals, and what the node encodes itself, are written directly.

import CoteriePrimitives
import HTTPTypes
import NIOCore

/// Header fields in their order.
struct HeaderLines: Equatable, Sendable {
    /// For each field: CR LF, its name, a colon, a space and its value.
    private(set) var bytes = ByteBuffer(capacity: 2_048)
    private(set) var count = 0
    /// A Bloom filter of the names, so that most searches for an absent one end at once.
    private var names: UInt64 = 0

    static func == (a: Self, b: Self) -> Bool { a.bytes == b.bytes }

    /// Adds a line without looking for others of that name.
    /// - Parameter value: writes at most so many bytes, all of them visible ASCII or inner spaces.
    mutating func add(_ name: HTTPField.Name, atMost size: Int, _ value: (inout ByteWriter) -> Void) {
        let name = name.rawName
        var bit: UInt64 = 0
        bytes.write(atMost: name.utf8.count + size + 4) {
            $0.literal("\r\n")
            $0.text(name)
            bit = Self.bit(of: $0.written[in: 2 ..< $0.count])
            $0.literal(": ")
            value(&$0)
        }
        count += 1
        names |= bit
    }

    /// The same in any case.
    private static func bit(of name: UnsafeRawBufferPointer) -> UInt64 {
        1 &<< (UInt64(name.count) &+ 5 &* UInt64((name.last ?? 0) | 0x20))
    }

    mutating func add(_ name: HTTPField.Name, literal value: StaticString) {
        add(name, atMost: value.utf8CodeUnitCount) { $0.literal(value) }
    }

    mutating func add(_ name: HTTPField.Name, _ value: String) { add(HTTPField(name: name, value: value)) }

    mutating func add(_ field: HTTPField) {
        field.withUnsafeBytesOfValue { value in
            add(field.name, atMost: value.count) { $0.raw(UnsafeRawBufferPointer(value)) }
        }
    }

    func contains(_ name: HTTPField.Name) -> Bool { place(of: name, from: 0) != nil }

    subscript(values name: HTTPField.Name) -> [String] {
        let start = name.rawName.utf8.count + 4
        return places(of: name).compactMap { bytes.getString(at: $0.lowerBound + start, length: $0.count - start) }
    }

    /// The values of all lines of that name. A new value takes the place of the first line, and removes the others.
    subscript(name: HTTPField.Name) -> String? {
        get { contains(name) ? self[values: name].joined(separator: ", ") : nil }
        set {
            let old = places(of: name)
            let before = old.isEmpty ? nil : bytes
            if let first = old.first { bytes.moveWriterIndex(to: first.lowerBound) }
            count -= old.count
            if let newValue { add(name, newValue) }
            guard let before else { return }
            for (line, end) in zip(old, old.dropFirst().map(\.lowerBound) + [before.writerIndex]) {
                bytes.writeBytes(before.readableBytesView[line.upperBound ..< end])
            }
        }
    }

    private func places(of name: HTTPField.Name) -> [Range<Int>] {
        var found: [Range<Int>] = []
        while let next = place(of: name, from: found.last?.upperBound ?? 0) { found.append(next) }
        return found
    }

    /// Where the next line of that name lies, in any case.
    private func place(of name: HTTPField.Name, from first: Int) -> Range<Int>? {
        var name = name.canonicalName
        return name.withUTF8 { name in
            guard names & Self.bit(of: UnsafeRawBufferPointer(name)) != 0 else { return nil }
            return bytes.withUnsafeReadableBytes { raw in
                var start = first
                while start < raw.count {
                    let end = raw.place(of: UInt8(ascii: "\r"), from: start + 1)
                    let line = raw[in: start + 2 ..< end]
                    if line.count > name.count, line[name.count] == UInt8(ascii: ":"),
                        zip(line, name).allSatisfy({ ($0 &- UInt8(ascii: "A") < 26 ? $0 | 0x20 : $0) == $1 })
                    {
                        return start ..< end
                    }
                    start = end
                }
                return nil
            }
        }
    }
}
