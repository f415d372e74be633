// Cuts a connection's bytes into commands: arrays of byte strings (`*2\r\n$3\r\nGET\r\n$1\r\nk\r\n`), or lines of words, as people
// type them.

import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import NIOCore

/// Bytes that cannot be commands: they are answered with this, and the connection ends. The words are Redis' own.
package struct ProtocolFault: Error, Hashable, Sendable, CustomStringConvertible {
    package let description: String
    init(_ text: String) { description = "Protocol error: " + text }
}

/// What has come and is not read yet.
package struct CommandReader: Sendable {
    /// Bytes of one command.
    let maxBytes: Int
    /// Words of one command.
    let maxArguments: Int
    /// Bytes of a line, as Redis has it.
    static let maxLine = 64 << 10

    private var buffer = ByteBuffer()
    /// With fewer bytes than this there is no whole command: nothing is looked at again before.
    private var needed = 1
    /// Where the words of the command lie that was read last; kept for its memory.
    private var words: [Range<Int>] = []
    /// How far the present command was looked at.
    private var begun: ArrayScan?

    package init(maxBytes: Int, maxArguments: Int) {
        self.maxBytes = maxBytes
        self.maxArguments = maxArguments
    }

    /// Bytes that wait: whole commands, and the beginning of one.
    var waiting: Int { buffer.readableBytes }

    package mutating func receive(_ bytes: ByteBuffer) {
        if buffer.readableBytes == 0 {
            buffer = bytes
        } else {
            buffer.discardReadBytes()
            buffer.writeImmutableBuffer(bytes)
        }
    }

    /// The words of the next whole command; nil where more bytes have to come. Empty lines and arrays are passed over.
    package mutating func next() throws(ProtocolFault) -> [ByteBuffer]? {
        while buffer.readableBytes >= needed {
            let isArray = buffer.getInteger(at: buffer.readerIndex, as: UInt8.self) == UInt8(ascii: "*")
            guard isArray else {
                guard let line = try readLine() else { return nil }
                let words = try Self.words(of: line)
                if words.isEmpty { continue }
                return words
            }
            let start = buffer.readerIndex
            var found: [Range<Int>] = []
            swap(&found, &words)
            if begun == nil { found.removeAll(keepingCapacity: true) }
            var scan = begun.take() ?? ArrayScan(maxBytes: maxBytes, maxArguments: maxArguments)
            let result = buffer.withUnsafeReadableBytes { scan.run($0, into: &found) }
            swap(&found, &words)
            switch result {
            case .fault(let fault): throw fault
            case .needs(let bytes):
                needed = bytes
                begun = scan
                return nil
            case .whole(let length):
                needed = 1
                var arguments: [ByteBuffer] = []
                arguments.reserveCapacity(words.count)
                for word in words {
                    if let slice = buffer.getSlice(at: start + word.lowerBound, length: word.count) {
                        arguments.append(slice)
                    }
                }
                pass(length)
                if arguments.isEmpty { continue }
                return arguments
            }
        }
        return nil
    }

    /// Takes the next command where it is a whole `GET key` or `SET key value` of at most so many bytes, as most are: `next` would give the
    /// same words. Else nothing is taken.
    /// - Parameter body: is shown key and value where they lie.
    @inline(__always)
    mutating func nextUsual(atMost longest: Int, _ body: (UnsafeRawBufferPointer, UnsafeRawBufferPointer?) -> Void)
        -> Bool
    {
        guard begun == nil, needed == 1 else { return false }
        var scan = ArrayScan(maxBytes: min(maxBytes, longest), maxArguments: maxArguments)
        let isUsual = buffer.withUnsafeReadableBytes { bytes in
            guard let (key, value) = scan.usual(bytes) else { return false }
            body(bytes[in: key], value.map { bytes[in: $0] })
            return true
        }
        if isUsual { pass(scan.position) }
        return isUsual
    }

    private mutating func pass(_ length: Int) {
        buffer.moveReaderIndex(forwardBy: length)
        // Nothing is held that is read: the channel uses its buffer again.
        if buffer.readableBytes == 0 { return buffer = ByteBuffer() }
        buffer.releaseReadBytes()
    }

    private mutating func readLine() throws(ProtocolFault) -> ByteBuffer? {
        let view = buffer.readableBytesView
        guard let end = view.prefix(Self.maxLine + 1).firstIndex(of: 10) else {
            if view.count > Self.maxLine { throw ProtocolFault("too big inline request") }
            needed = view.count + 1
            return nil
        }
        needed = 1
        let line = buffer.readSlice(length: end - view.startIndex)
        buffer.moveReaderIndex(forwardBy: 1)
        return line
    }
}

/// A look at the bytes of an array, from word to word.
private struct ArrayScan {
    enum Result {
        case whole(Int)
        /// So many bytes at least.
        case needs(Int)
        case fault(ProtocolFault)
    }

    let maxBytes: Int
    let maxArguments: Int
    private(set) var position = 0
    /// Words to come; nil: their number has not come.
    private var left: Int?

    init(maxBytes: Int, maxArguments: Int) {
        self.maxBytes = maxBytes
        self.maxArguments = maxArguments
    }

    /// Goes on where it has stopped for want of bytes; `bytes` begin with the same command.
    mutating func run(_ bytes: UnsafeRawBufferPointer, into words: inout [Range<Int>]) -> Result {
        if left == nil {
            guard let count = number(bytes) else { return incomplete(bytes, "invalid multibulk length") }
            guard count <= maxArguments else { return .fault(ProtocolFault("invalid multibulk length")) }
            left = max(0, count)
        }
        while let rest = left, rest > 0 {
            let start = position
            guard position < bytes.count else { return .needs(bytes.count + 1) }
            guard bytes[position] == UInt8(ascii: "$") else {
                let found = Unicode.Scalar(bytes[position])
                return .fault(ProtocolFault("expected '$', got '\(found.isASCII ? Character(found) : "?")'"))
            }
            guard let length = number(bytes) else { return incomplete(bytes, "invalid bulk length") }
            guard length >= 0, length <= maxBytes, position + length <= maxBytes else {
                return .fault(ProtocolFault("invalid bulk length"))
            }
            let end = position + length + 2
            guard end <= bytes.count else {
                position = start
                return .needs(end)
            }
            words.append(position ..< position + length)
            position = end
            left = rest - 1
        }
        return .whole(position)
    }

    /// See `CommandReader.nextUsual`. Of a scan that has not begun; where it gives nil, it is of no further use.
    @inline(__always)
    mutating func usual(_ bytes: UnsafeRawBufferPointer) -> (key: Range<Int>, value: Range<Int>?)? {
        guard bytes.count > 16, maxArguments >= 3 else { return nil }
        // `*2`, `$3` and `GET`, or `*3`, `$3` and `SET`, each on a line; the name in capitals.
        let head = bytes.loadUnaligned(as: UInt64.self).bigEndian
        let name = bytes.loadUnaligned(fromByteOffset: 8, as: UInt64.self).bigEndian >> 24 & 0xdf_dfdf_ffff
        let isSet = (head, name) == (0x2a33_0d0a_2433_0d0a, 0x53_4554_0d0a)
        guard isSet || (head, name) == (0x2a32_0d0a_2433_0d0a, 0x47_4554_0d0a) else { return nil }
        position = 13
        guard let key = word(bytes) else { return nil }
        return isSet ? word(bytes).map { (key, $0) } : (key, nil)
    }

    /// Nil where it is not whole, or anything is wrong.
    @inline(__always)
    private mutating func word(_ bytes: UnsafeRawBufferPointer) -> Range<Int>? {
        guard position < bytes.count, bytes[position] == UInt8(ascii: "$"), let length = number(bytes), length >= 0,
            length <= maxBytes - position, length + 2 <= bytes.count - position
        else { return nil }
        defer { position += length + 2 }
        return position ..< position + length
    }

    /// A number between a sign and the end of its line; nil where the line has no end yet, or no number.
    private mutating func number(_ bytes: UnsafeRawBufferPointer) -> Int? {
        var at = position + 1
        let isNegative = at < bytes.count && bytes[at] == UInt8(ascii: "-")
        if isNegative { at += 1 }
        var (value, digits) = (0, 0)
        while at < bytes.count, bytes[at] >= UInt8(ascii: "0"), bytes[at] <= UInt8(ascii: "9"), digits < 18 {
            value = value * 10 + Int(bytes[at] - UInt8(ascii: "0"))
            digits += 1
            at += 1
        }
        guard digits > 0, at + 1 < bytes.count, bytes[at] == 13, bytes[at + 1] == 10 else { return nil }
        position = at + 2
        return isNegative ? -value : value
    }

    /// A line without a number that is not whole may still become one.
    private func incomplete(_ bytes: UnsafeRawBufferPointer, _ fault: String) -> Result {
        let rest = bytes[position...].dropFirst()
        let digits = rest.drop { $0 == UInt8(ascii: "-") }.drop { $0 >= UInt8(ascii: "0") && $0 <= UInt8(ascii: "9") }
        let mayBecomeOne = rest.count < 20 && (digits.isEmpty || digits.count == 1 && digits.first == 13)
        return mayBecomeOne ? .needs(bytes.count + 1) : .fault(ProtocolFault(fault))
    }
}

extension CommandReader {
    /// Words with blanks between them. One in quotes may have blanks; in double ones `\n`, `\r`, `\t`, `\b`, `\a`, `\xHH` and a
    /// backslash before any other character stand for what they do in C.
    static func words(of line: ByteBuffer) throws(ProtocolFault) -> [ByteBuffer] {
        var words: [ByteBuffer] = []
        var rest = line.readableBytesView[...]
        func isBlank(_ byte: UInt8) -> Bool { byte == 32 || (9 ... 13).contains(byte) }
        while true {
            rest = rest.drop(while: isBlank)
            if rest.isEmpty { return words }
            var word = ByteBuffer()
            while let byte = rest.popFirst(), !isBlank(byte) {
                guard byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "'") else {
                    word.writeInteger(byte)
                    continue
                }
                // A quote may begin within a word, and ends it.
                guard unquote(&rest, until: byte, into: &word), rest.first.map(isBlank) ?? true else {
                    throw ProtocolFault("unbalanced quotes in request")
                }
                break
            }
            words.append(word)
        }
    }

    /// False where the quote does not end.
    private static func unquote(
        _ rest: inout ByteBufferView.SubSequence, until quote: UInt8, into word: inout ByteBuffer
    ) -> Bool {
        while let byte = rest.popFirst() {
            if byte == quote { return true }
            guard byte == UInt8(ascii: "\\") else {
                word.writeInteger(byte)
                continue
            }
            guard let next = rest.first else { return false }
            if quote == UInt8(ascii: "'") {
                // Only the quote itself is escaped there.
                word.writeInteger(next == quote ? next : byte)
                if next == quote { rest = rest.dropFirst() }
                continue
            }
            rest = rest.dropFirst()
            if next == UInt8(ascii: "x"), let code = UInt8(String(decoding: rest.prefix(2), as: UTF8.self), radix: 16),
                rest.count >= 2
            {
                word.writeInteger(code)
                rest = rest.dropFirst(2)
            } else {
                word.writeInteger(escapes[next] ?? next)
            }
        }
        return false
    }

    private static let escapes: [UInt8: UInt8] = [
        UInt8(ascii: "n"): 10, UInt8(ascii: "r"): 13, UInt8(ascii: "t"): 9, UInt8(ascii: "b"): 8, UInt8(ascii: "a"): 7,
    ]
}
