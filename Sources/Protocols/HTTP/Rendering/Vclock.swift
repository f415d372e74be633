// X-Riak-Vclock and the context of a data type: a causal context in the base64 that Riak's clients decode (RFC 4648, section 4, with
// padding). Elsewhere contexts stand in the alphabet for URLs and without padding; both forms are taken wherever a context is.

import CoterieCausality

extension CausalContext {
    /// As the header has it.
    var vclock: String {
        var text = text
        return text.withUTF8 { digits in
            let length = (digits.count + 3) / 4 * 4
            return String(unsafeUninitializedCapacity: length) { out in
                for place in 0 ..< length {
                    let byte = place < digits.count ? digits[place] : UInt8(ascii: "=")
                    out[place] =
                        byte == UInt8(ascii: "-")
                        ? UInt8(ascii: "+") : byte == UInt8(ascii: "_") ? UInt8(ascii: "/") : byte
                }
                return length
            }
        }
    }
}
