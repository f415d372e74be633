// X-Riak-Vclock and the context of a data type: a causal context in the base64 that Riak's clients decode (RFC 4648, section 4, with
// padding). Elsewhere contexts stand in the alphabet for URLs and without padding; both forms are taken wherever a context is.

import CoterieCausality

extension CausalContext {
    /// As the header has it.
    var vclock: String {
        let text = text.map { $0 == "-" ? "+" : $0 == "_" ? "/" : $0 }
        return String(text) + String(repeating: "=", count: (4 - text.count % 4) % 4)
    }
}
