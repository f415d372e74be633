// X-Riak-Vclock and the context of a data type: a causal context in the base64 that Riak's clients decode (RFC 4648, section 4, with
// padding). Elsewhere contexts stand in the alphabet for URLs and without padding; both forms are taken wherever a context is.

import CoterieCausality
import CoteriePrimitives
import HTTPTypes
import NIOCore

extension CausalContext {
    /// As the header has it.
    var vclock: String { String(atMost: ByteWriter.size(ofBase64: mostBytes)) { $0.base64(self, .standard) } }
}

extension HeaderLines {
    mutating func add(_ name: HTTPField.Name, _ context: CausalContext, _ form: ByteWriter.Base64Form) {
        add(name, atMost: ByteWriter.size(ofBase64: context.mostBytes)) { $0.base64(context, form) }
    }
}
