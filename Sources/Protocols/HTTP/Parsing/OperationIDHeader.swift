// `X-Coterie-Operation-Id`: the client's name for a write, sent again with each retry of it.

import CoterieAPI
import CoterieTypes
import HTTPTypes

extension HTTPFields {
    /// The write's name; nil where it has none.
    func operationID() throws(Problem) -> OperationID? {
        guard let text = self[.operationID]?.trimmed() else { return nil }
        guard let id = OperationID(text: text) else {
            throw .bad("X-Coterie-Operation-Id is \(OperationID.allowedText), not \"\(printable(text))\"")
        }
        return id
    }
}
