// Rows whose values are lists, written with commas between their items, or in a file as a YAML sequence.

import CoteriePrimitives

extension Setting {
    /// A list that may be empty. `item` says what each item is, as in "a host name".
    static func list(
        _ name: String, _ field: any WritableKeyPath<NodeSettings, [String]> & Sendable, of item: String,
        where isValid: @escaping @Sendable (String) -> Bool, _ documentation: String
    ) -> Setting {
        Setting(
            name: name, kind: .list, documentation: documentation,
            read: { $0[keyPath: field].joined(separator: ",") }
        ) { (settings, text) throws(RejectedText) in
            let items = text.split { $0 == "," || $0 == " " }.map(String.init)
            guard items.allSatisfy(isValid) else {
                throw RejectedText("is not allowed: each item between commas must be \(item)")
            }
            settings[keyPath: field] = items
        }
    }
}
