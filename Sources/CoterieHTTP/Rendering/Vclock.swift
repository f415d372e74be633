// X-Riak-Vclock and the context of a data type: a causal context in the base64 that Riak's clients decode (RFC 4648, section 4, with
// padding). Elsewhere contexts stand in the alphabet for URLs and without padding; both forms are taken wherever a context is.

import CoterieCausality

extension CausalContext {
    /// As the header has it.
    var vclock: String {
        let bytes = text.utf8.map {
            $0 == UInt8(ascii: "-") ? UInt8(ascii: "+") : $0 == UInt8(ascii: "_") ? UInt8(ascii: "/") : $0
        }
        return String(decoding: bytes, as: UTF8.self) + String(repeating: "=", count: (4 - bytes.count % 4) % 4)
    }
}
