// Answers as JSON: siblings and receipts are those of HTTP's `application/vnd.coterie.object+json`.

import CoterieAPI
import CoterieClient
import CoterieRing
import CoterieWire

/// A key's values after a read or a write.
struct KeyReport: Encodable {
    let type: String
    let bucket: String
    let key: String
    /// A read found at least one value.
    var found: Bool?
    /// A read found that the key was deleted.
    var deleted: Bool?
    /// A write was acknowledged.
    var stored: Bool?
    /// To be sent back with the write that replaces these values.
    let context: String
    var siblings: [SiblingJSON]?
    let receipt: ReceiptJSON
}

/// A failed request.
struct FailureReport: Encodable {
    struct ErrorReport: Encodable {
        let code: String
        let message: String
        /// `not_applied` or `unknown`.
        let outcome: String
        let node: String?
    }

    let error: ErrorReport
    let receipt: ReceiptJSON?

    init(_ error: CoterieError, names: MemberNames) {
        self.error = ErrorReport(
            code: error.code.rawValue, message: error.message,
            outcome: error.outcome == .unknown ? "unknown" : "not_applied", node: error.node?.description)
        receipt = error.receipt.map { ReceiptJSON($0, isWrite: nil, names: names) }
    }
}
