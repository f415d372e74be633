// What a call was answered, and whether that is what the scenario expects.

import CoterieSimulation
import Foundation

/// The answer to a call, as text.
struct CallAnswer: Sendable {
    var text: String
    /// An error or no answer, as opposed to an answer that may be wrong.
    var isFailure = false
    /// The name of the node that was asked.
    var node: String?
    /// What the call's `figures`, `keep` and `report` may use, by name.
    var figures: [String: String] = [:]
    /// When the answer held, if that is before it was known.
    var at: ContinuousClock.Instant?

    /// Adds the numbers of a JSON document under their paths. Those of a list are summed, and its last are also under `last`.
    static func add(numbersOf json: Any, at path: [String] = [], to sums: inout [String: Double]) {
        switch json {
        case let fields as [String: Any]:
            for (name, value) in fields { add(numbersOf: value, at: path + [name], to: &sums) }
        case let items as [Any]:
            for item in items { add(numbersOf: item, at: path, to: &sums) }
            if let last = items.last { add(numbersOf: last, at: path + ["last"], to: &sums) }
        case let number as NSNumber: sums[path.joined(separator: "."), default: 0] += number.doubleValue
        default: break
        }
    }
}

extension Call {
    /// What is wrong with an answer. If nothing is, the named groups of `expect` are added to `scope` and `variables`.
    func problem(with answer: CallAnswer, _ scope: inout Template, capturing variables: inout [String: String])
        -> String?
    {
        let shown = "\(answer.text.abridged)\(answer.node.map { " (from \($0))" } ?? "")"
        // An error of a node may be what is expected. A command has `exits` for that.
        if answer.isFailure, expected == nil || kind == .run { return "failed: \(shown)" }
        var captured: [String: String] = [:]
        if let pattern = (expected ?? (kind == .http ? "2.*" : nil)).map(scope.fill), pattern != answer.text {
            guard
                let regex = try? NSRegularExpression(
                    pattern: "\\A(?:\(pattern))\\z", options: .dotMatchesLineSeparators)
            else { return "expect: \(pattern.abridged) is no regular expression, and the answer was \(shown)" }
            guard
                let match = regex.firstMatch(
                    in: answer.text, range: NSRange(answer.text.startIndex..., in: answer.text))
            else { return "expected \(pattern.abridged), but it was \(shown)" }
            for group in pattern.components(separatedBy: "(?<").dropFirst() where group.first?.isLetter == true {
                let name = String(group.prefix { $0 != ">" })
                captured[name] =
                    Range(match.range(withName: name), in: answer.text).map { String(answer.text[$0]) } ?? ""
            }
        }
        scope.values.merge(captured) { $1 }
        scope.values["length"] = "\(answer.text.utf8.count)"
        for figure in figures {
            let text = scope.fill("$(\(figure.name))")
            guard let number = Double(text), let bound = try? Bound(parsing: figure.text) else {
                return "\(figure.name) is no number, but \(text)"
            }
            guard number >= Double(bound.least), number <= bound.most.map(Double.init) ?? .infinity else {
                return "expected \(figure.name) to be \(bound), but it was \(text)"
            }
        }
        variables.merge(captured) { $1 }
        return nil
    }
}

extension String {
    /// Short enough for a message.
    var abridged: String { utf8.count > 600 ? "\(prefix(300)) … \(suffix(300))" : self }
}
