// `parameters` and `repeat`: a tree is copied with values in the place of names, before anything else reads it.

import CoteriePrimitives

extension Outline {
    private static let mostCopies = 10_000

    /// The sets of values that a scenario's `parameters` stand for. `settings` replace the values of the same names.
    public func variants(setting settings: [String: String]) throws(ScenarioError) -> [[String: String]] {
        var written: Outline?
        if case .mapping(let pairs) = content { written = pairs.first { $0.name == "parameters" }?.value }
        var variants: [[String: String]] = []
        for values in try written?.bindings("parameters") ?? [[:]] {
            let variant = values.merging(settings.filter { values[$0.key] != nil }) { $1 }
            if !variants.contains(variant) { variants.append(variant) }
        }
        return variants
    }

    /// The same tree, with the values in its names and texts.
    func filled(_ values: [String: String]) -> Outline {
        guard !values.isEmpty else { return self }
        let template = Template(values)
        let content: Content =
            switch content {
            case .nothing: .nothing
            case .text(let text): .text(template.fill(text))
            case .list(let items): .list(items.map { $0.filled(values) })
            case .mapping(let pairs):
                .mapping(pairs.map { Pair(template.fill($0.name), at: $0.place, $0.value.filled(values)) })
            }
        return Outline(content, at: place)
    }

    /// Appends the entries of a timeline, with each `repeat` written out.
    func unroll(_ name: String, into steps: inout [Outline]) throws(ScenarioError) {
        for item in try list(name) {
            guard case .mapping(let pairs) = item.content, pairs.contains(where: { $0.name == "repeat" }) else {
                steps.append(item)
                continue
            }
            let fields = try Fields(item, "a repetition", known: ["repeat", "steps"])
            let (over, body) = (try fields.required("repeat"), try fields.required("steps"))
            if try body.list("steps").isEmpty { throw fields.wrong("steps", "names none") }
            var turns: [[String: String]] = []
            if case .text = over.content, let count = try fields.count("repeat", 1 ... Self.mostCopies) {
                turns = (0 ..< count).map { ["turn": "\($0)"] }
            } else {
                turns = try over.bindings("repeat")
            }
            for values in turns {
                try body.filled(values).unroll("steps", into: &steps)
                if steps.count > Self.mostCopies {
                    throw fields.wrong("repeat", "makes more than the limit of \(Self.mostCopies) steps")
                }
            }
        }
    }

    /// A mapping stands for every combination of its values, and a list of mappings for one after the other.
    private func bindings(_ name: String) throws(ScenarioError) -> [[String: String]] {
        var all: [[String: String]] = []
        for row in items {
            var combinations: [[String: String]] = [[:]]
            for pair in try Fields.pairs(row, name) {
                let texts = try pair.value.items.map { (item) throws(ScenarioError) in try item.text(pair.name) }
                guard (1 ... Self.mostCopies).contains(texts.count * combinations.count), all.count < Self.mostCopies
                else {
                    throw ScenarioError("\(name): allowed are 1 to \(Self.mostCopies) combinations", at: pair.place)
                }
                combinations = combinations.flatMap { values in texts.map { values.merging([pair.name: $0]) { $1 } } }
            }
            all += combinations
        }
        if all.isEmpty { throw ScenarioError("\(name): names none", at: place) }
        return all
    }
}
