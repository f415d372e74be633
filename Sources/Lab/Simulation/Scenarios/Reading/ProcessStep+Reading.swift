// The steps of a timeline that only real processes can play.

import CoteriePrimitives

extension ProcessStep {
    /// The step with its fields, or nil if the entry is a step of another kind.
    static func read(_ outline: Outline) throws(ScenarioError) -> (step: ProcessStep, fields: Fields)? {
        guard let key = try Fields.pairs(outline, "a step").map(\.name).first(where: names.contains) else { return nil }
        let kind = Call.Kind(rawValue: key)
        let options =
            switch key {
            case "follow": ["rounds", "within"]
            case "end": [String]()
            default: CallSeries.options + (kind.map { Call.options + $0.options } ?? [])
            }
        let known = ActionName.common + [key] + options
        let fields = try Fields(outline, "a step that begins with \"\(key)\"", known: known)
        if key == "end" { return (.end(try fields.required(key).text(key)), fields) }
        if key == "follow" {
            let (name, rounds) = (try fields.required(key).text(key), try fields.count("rounds", 1 ... 1 << 30))
            return (.follow(name, rounds: rounds, within: try fields.span("within") ?? .seconds(600)), fields)
        }
        var calls: [Call] = []
        if let kind {
            calls = [try Call(kind, fields)]
        } else {
            for item in try fields.required(key).list(key) { calls.append(try Call(reading: item)) }
            if calls.isEmpty { throw fields.wrong(key, "names none") }
        }
        return (.calls(try CallSeries(calls, fields, isOneProcess: kind == .run || kind == .watch)), fields)
    }
}

extension CallSeries {
    fileprivate init(_ calls: [Call], _ fields: Fields, isOneProcess: Bool) throws(ScenarioError) {
        self.calls = calls
        nodes = try fields.items("on").map { (item) throws(ScenarioError) in try item.text("on") }
        if nodes == ["all"] { nodes = [] }
        folder = try fields.value("in") { text throws(RejectedText) in
            guard text.allSatisfy({ $0.isLetter || $0.isNumber }) else {
                throw RejectedText("is no folder of the play: allowed are letters and digits")
            }
            return text
        }
        waits = try fields.flag("wait") ?? (calls[0].kind != .watch)
        times = try fields.count("times", 1 ... 1 << 30) ?? (waits || isOneProcess ? 1 : nil)
        clients = try fields.count("clients", 1 ... 256) ?? 1
        failures = try fields.value("failures", Bound.init(parsing:)) ?? Bound(most: 0)
        excused = try fields.text("excused")
        if !waits, fields["name"] == nil {
            throw ScenarioError("a step in the background needs a \"name\" to end it by", at: fields.outline.place)
        }
    }
}

extension Call {
    fileprivate init(reading outline: Outline) throws(ScenarioError) {
        guard let kind = try Fields.pairs(outline, "a call").compactMap({ Kind(rawValue: $0.name) }).first else {
            let known = Kind.allCases.map(\.rawValue).joined(separator: ", ")
            throw ScenarioError("a call must do something (known: \(known))", at: outline.place)
        }
        let known = [kind.rawValue] + Self.options + kind.options
        try self.init(kind, try Fields(outline, "a call that begins with \"\(kind.rawValue)\"", known: known))
    }

    fileprivate init(_ kind: Kind, _ fields: Fields) throws(ScenarioError) {
        func pairs(_ name: String) throws(ScenarioError) -> [Outline.Pair] {
            guard let outline = fields[name] else { return [] }
            return try Fields.pairs(outline, name)
        }
        func texts(_ name: String) throws(ScenarioError) -> [Pair] {
            try pairs(name).map { (pair) throws(ScenarioError) in
                Pair(name: pair.name, text: try pair.value.text(pair.name))
            }
        }
        self.kind = kind
        place = fields.outline.place
        text = try fields.required(kind.rawValue).read(kind.rawValue) { text throws(RejectedText) in
            let words = text.split(separator: " ").map(String.init)
            if kind == .run, !Self.programs.contains(words.first ?? "") {
                throw RejectedText("is not allowed: begin with one of \(Self.programs.joined(separator: ", "))")
            }
            if kind == .http, words.dropFirst().first?.first != "/" {
                throw RejectedText("is no request: give a method and a path, such as GET /ping")
            }
            return text
        }
        input = try fields.text("input") ?? ""
        headers = try texts("headers")
        shownHeader = try fields.text("show")
        exitCode = try fields.count("exits", 0 ... 255) ?? 0
        timeout = try fields.span(kind == .settle ? kind.rawValue : "timeout") ?? .seconds(30)
        within = try fields.span("within")
        racers = try fields.count("racers", 1 ... 64) ?? 1
        expected = try fields.text("expect")
        for pair in try pairs("figures") { _ = try pair.value.read(pair.name, Bound.init(parsing:)) }
        figures = try texts("figures")
        kept = try texts("keep")
        reported = try texts("report")
    }
}
