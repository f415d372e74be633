// Base64 with the URL-safe alphabet and without padding (RFC 4648, section 5): what a context looks like in a header, in
// a query or on a terminal. Strict: no padding, no line breaks, no bits left over, so that equal bytes have equal text.

import CoteriePrimitives
import NIOCore

package enum Base64URL {
    /// Why text is not base64url.
    package enum Fault: Error, Hashable {
        /// A byte outside of `A-Z a-z 0-9 - _`, at this offset.
        case badCharacter(UInt8, offset: Int)
        /// One character more than a multiple of four: no encoding has this length.
        case impossibleLength(Int)
        /// The last character has bits that belong to no byte.
        case leftoverBits
    }

    package static func encode(_ buffer: ByteBuffer) -> String {
        String(atMost: ByteWriter.size(ofBase64: buffer.readableBytes)) { $0.base64(buffer, .url) }
    }

    package static func decode(_ text: String) throws(Fault) -> ByteBuffer {
        var text = text
        let decoded: Result<ByteBuffer, Fault> = text.withUTF8 { characters in
            var fault: Fault?
            var out = ByteBuffer()
            out.writeWithUnsafeMutableBytes(minimumWritableBytes: characters.count * 3 / 4) { bytes in
                var written = 0
                var held: UInt32 = 0
                var bits: UInt32 = 0
                for (offset, character) in characters.enumerated() {
                    guard let value = value(of: character) else {
                        fault = .badCharacter(character, offset: offset)
                        return written
                    }
                    held = held << 6 | UInt32(value)
                    bits += 6
                    if bits >= 8 {
                        bits -= 8
                        bytes[written] = UInt8(truncatingIfNeeded: held >> bits)
                        written += 1
                    }
                }
                if characters.count % 4 == 1 {
                    fault = .impossibleLength(characters.count)
                } else if held & (1 << bits - 1) != 0 {
                    fault = .leftoverBits
                }
                return written
            }
            if let fault { return .failure(fault) }
            return .success(out)
        }
        return try decoded.get()
    }

    private static func value(of character: UInt8) -> UInt8? {
        switch character {
        case UInt8(ascii: "A") ... UInt8(ascii: "Z"): character - UInt8(ascii: "A")
        case UInt8(ascii: "a") ... UInt8(ascii: "z"): character - UInt8(ascii: "a") + 26
        case UInt8(ascii: "0") ... UInt8(ascii: "9"): character - UInt8(ascii: "0") + 52
        case UInt8(ascii: "-"): 62
        case UInt8(ascii: "_"): 63
        default: nil
        }
    }
}

extension ByteWriter {
    package enum Base64Form {
        /// As `Base64URL` reads it.
        case url
        /// RFC 4648, section 4, with padding.
        case standard
    }

    /// The most that `base64` writes for so many bytes.
    package static func size(ofBase64 count: Int) -> Int { (count + 2) / 3 * 4 }

    package mutating func base64(_ buffer: ByteBuffer, _ form: Base64Form) {
        buffer.withUnsafeReadableBytes { base64($0, form) }
    }

    /// The text of a context.
    package mutating func base64(_ context: CausalContext, _ form: Base64Form) {
        withUnsafeTemporaryAllocation(byteCount: context.mostBytes, alignment: 1) { room in
            var binary = ByteWriter(room)
            context.encode(into: &binary)
            base64(binary.written, form)
        }
    }

    private mutating func base64(_ bytes: UnsafeRawBufferPointer, _ form: Base64Form) {
        let alphabet: StaticString =
            form == .url
            ? "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_"
            : "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"
        let symbols = alphabet.utf8Start
        let (whole, rest) = bytes.count.quotientAndRemainder(dividingBy: 3)
        @inline(__always) func symbol(_ group: Int, _ place: Int) -> UInt8 {
            symbols[group &>> (18 &- 6 &* place) & 63]
        }
        let out = room(4 * whole)
        for step in 0 ..< whole {
            let group = Int(bytes[3 &* step]) << 16 | Int(bytes[3 &* step &+ 1]) << 8 | Int(bytes[3 &* step &+ 2])
            for place in 0 ..< 4 { out[4 &* step &+ place] = symbol(group, place) }
        }
        guard rest > 0 else { return }
        let group = Int(bytes[3 * whole]) << 16 | (rest == 2 ? Int(bytes[3 * whole + 1]) << 8 : 0)
        for place in 0 ... rest { byte(symbol(group, place)) }
        if form == .standard { for _ in rest ..< 3 { byte(UInt8(ascii: "=")) } }
    }
}
