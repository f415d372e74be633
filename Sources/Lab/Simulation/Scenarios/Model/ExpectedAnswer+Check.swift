// Whether an answer is what was expected, and in which words it was not.

import CoterieWire

extension ExpectedAnswer {
    /// What does not hold; nil where all does.
    ///
    /// - Parameter positions: tells the position of a named step.
    public func problem(with answer: ObservedAnswer, positions: (String) -> UInt64? = { _ in nil }) -> String? {
        holds(for: answer, positions) ? nil : "expected \(self), but it was \(answer.description)"
    }

    private func holds(for answer: ObservedAnswer, _ positions: (String) -> UInt64?) -> Bool {
        switch answer.outcome {
        case .refused: return outcomes.contains(.refused) || answer.code.map(codes.contains) ?? false
        case .unknown: return outcomes.contains(.unknown)
        case .ok, .notFound: break
        }
        if !outcomes.isEmpty || !codes.isEmpty, !outcomes.contains(answer.outcome) { return false }
        let found = (answer.values ?? []).sorted()
        if let values, values.sorted() != found { return false }
        if let among, found.isEmpty || !found.allSatisfy(among.contains) { return false }
        if let including, !including.allSatisfy(found.contains) { return false }
        if let siblings, !siblings.allows(found.count) { return false }
        if let met, !met.allows(answer.met ?? 0) { return false }
        if let isOrdered, isOrdered != (answer.position != nil) { return false }
        guard let position else { return true }
        guard let own = answer.position, let other = positions(position.step) else { return false }
        return position == .above(position.step) ? own > other : own == other
    }
}

extension ExpectedAnswer: CustomStringConvertible {
    public var description: String {
        var parts: [String] = []
        let names = outcomes.map(\.rawValue) + codes.map(\.description)
        if !names.isEmpty { parts.append(names.joined(separator: " or ")) }
        if let values {
            parts.append(values.isEmpty ? "no values" : "exactly [\(values.sorted().joined(separator: ", "))]")
        }
        if let among { parts.append("one or more of [\(among.joined(separator: ", "))]") }
        if let including { parts.append("[\(including.joined(separator: ", "))], perhaps with others") }
        if let siblings { parts.append("siblings: \(siblings)") }
        if let met { parts.append("met: \(met)") }
        if let isOrdered { parts.append(isOrdered ? "ordered" : "not ordered") }
        if let position { parts.append("a position \(position)") }
        return parts.isEmpty ? "anything" : parts.joined(separator: ", ")
    }
}
