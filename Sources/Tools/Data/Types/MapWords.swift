// An update of a map as a person types it: `visits_counter=1 groups_set=staff`.

import CoterieAPI
import CoterieCommandSupport
import CoterieConfig

/// Words of the form FIELD=VALUE as the JSON of an update.
enum MapWords {
    /// JSON is taken as it is.
    static func json(_ words: [String]) throws -> String {
        if words.count == 1, words[0].drop(while: \.isWhitespace).first == "{" { return words[0] }
        var members: [String: JSONValue] = [:]
        for word in words {
            let parts = word.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
            guard parts.count == 2, !parts[0].isEmpty else {
                throw CommandFailure(.usage, "\(word): give FIELD=VALUE, such as visits_counter=1, or one JSON object")
            }
            members[parts[0]] = try value(parts[1], of: parts[0], besides: members[parts[0]])
        }
        return try JSONText.of(JSONValue.object(members))
    }

    /// What is wrong with a value the type's own JSON tells.
    private static func value(_ text: String, of field: String, besides known: JSONValue?) throws -> JSONValue {
        let type = field.split(separator: "_").last.map(String.init) ?? ""
        if ["set", "gset", "hll"].contains(type) {
            guard case .object(let operation)? = known, case .array(let elements)? = operation["add_all"] else {
                return .object(["add_all": .array([.string(text)])])
            }
            return .object(["add_all": .array(elements + [.string(text)])])
        }
        guard known == nil else { throw CommandFailure(.usage, "\(field) stands there twice") }
        return Int(text).flatMap { ["counter", "max", "min"].contains(type) ? .integer($0) : nil } ?? .string(text)
    }
}
