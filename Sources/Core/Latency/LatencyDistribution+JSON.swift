// Latencies as JSON, in milliseconds, for the lab's profiles and for the faults of links: one object with one form.
//
//     {"constant": 20}   {"constant": 20, "jitter": 5}   {"uniform": [1, 4]}   {"exponential": {"mean": 0.6}}
//     {"pareto": {"scale": 0.235, "shape": 10}}   {"mixture": [{"weight": 9, "delay": …}, …]}   {"sum": [ …, … ]}
//     {"samples": [0.4, 0.7, …]}

/// A JSON object, with errors that say what is allowed.
private struct Members {
    private struct Name: CodingKey {
        let stringValue: String
        var intValue: Int? { nil }

        init(stringValue: String) { self.stringValue = stringValue }
        init?(intValue: Int) { nil }
    }

    private let container: KeyedDecodingContainer<Name>

    /// Nil if the value is no object.
    init?(_ decoder: any Decoder) {
        guard let container = try? decoder.container(keyedBy: Name.self) else { return nil }
        self.container = container
    }

    /// An object that has no members but these.
    init(_ decoder: any Decoder, of allowed: [String]) throws {
        guard let members = Self(decoder), members.names.allSatisfy(allowed.contains) else {
            throw decoder.refusal("is an object of \(allowed.joined(separator: " and "))")
        }
        self = members
    }

    var names: [String] { container.allKeys.map(\.stringValue).sorted() }

    /// A missing member is read as null.
    subscript(name: String) -> any Decoder {
        get throws { try container.superDecoder(forKey: Name(stringValue: name)) }
    }

    func number(_ name: String) throws -> Double {
        let key = Name(stringValue: name)
        if let number = try? container.decode(Double.self, forKey: key) { return number }
        throw try self[name].refusal(container.contains(key) ? "is a number" : "is missing: a number")
    }

    func list<Element: Decodable>(_ name: String) throws -> [Element] {
        try container.decode([Element].self, forKey: Name(stringValue: name))
    }

    func pair<Element: Decodable>(_ name: String) throws -> (Element, Element) {
        let both: [Element] = try list(name)
        guard both.count == 2 else { throw try self[name].refusal("takes two values, not \(both.count)") }
        return (both[0], both[1])
    }
}

extension Decoder {
    fileprivate func refusal(_ text: String) -> DecodingError {
        .dataCorrupted(.init(codingPath: codingPath, debugDescription: text))
    }
}

extension LatencyDistribution.Part: Codable {
    private enum CodingKeys: String, CodingKey { case weight, delay }

    public init(from decoder: any Decoder) throws {
        let members = try Members(decoder, of: ["weight", "delay"])
        self.init(try members.number("weight"), try LatencyDistribution(from: members["delay"]))
    }

    public func encode(to encoder: any Encoder) throws {
        var members = encoder.container(keyedBy: CodingKeys.self)
        try members.encode(weight, forKey: .weight)
        try members.encode(latency, forKey: .delay)
    }
}

extension LatencyDistribution: Codable {
    private enum Form: String, CodingKey { case constant, uniform, exponential, pareto, mixture, sum, samples }
    private enum Parameter: String, CodingKey { case mean, scale, shape }

    private static let forms =
        "constant (with jitter), uniform [from, to], exponential {mean}, pareto {scale, shape}, "
        + "mixture [{weight, delay}, …], sum [delay, delay], and in a profile samples […]"

    public init(from decoder: any Decoder) throws {
        guard let members = Members(decoder) else {
            let number = (try? Int(from: decoder)).map { "\($0)" } ?? (try? Double(from: decoder)).map { "\($0)" }
            throw decoder.refusal(
                "is an object of one form\(number.map { ", not \($0)" } ?? ""); forms are \(Self.forms)")
        }
        switch members.names {
        case ["constant"]: self = .constant(try members.number("constant"))
        case ["constant", "jitter"]:
            let (length, jitter) = (try members.number("constant"), try members.number("jitter"))
            guard jitter >= 0, jitter <= length else {
                throw try members["jitter"].refusal("is 0 to the constant, \(length), not \(jitter)")
            }
            self = .uniform(from: length - jitter, to: length + jitter)
        case ["uniform"]:
            let (from, to): (Double, Double) = try members.pair("uniform")
            self = .uniform(from: from, to: to)
        case ["exponential"]:
            self = .exponential(mean: try Members(members["exponential"], of: ["mean"]).number("mean"))
        case ["pareto"]:
            let pareto = try Members(members["pareto"], of: ["scale", "shape"])
            self = .pareto(scale: try pareto.number("scale"), shape: try pareto.number("shape"))
        case ["mixture"]: self = .mixture(try members.list("mixture"))
        case ["sum"]:
            let (one, other): (Self, Self) = try members.pair("sum")
            self = .sum(one, other)
        case ["samples"]: self = .samples(try members.list("samples"))
        case let names:
            let found = names.isEmpty ? "nothing" : names.joined(separator: ", ")
            throw decoder.refusal("has \(found); it has one of \(Self.forms)")
        }
    }

    public func encode(to encoder: any Encoder) throws {
        var form = encoder.container(keyedBy: Form.self)
        switch self {
        case .constant(let value): try form.encode(value, forKey: .constant)
        case .uniform(let from, let to): try form.encode([from, to], forKey: .uniform)
        case .exponential(let mean):
            var parameters = form.nestedContainer(keyedBy: Parameter.self, forKey: .exponential)
            try parameters.encode(mean, forKey: .mean)
        case .pareto(let scale, let shape):
            var parameters = form.nestedContainer(keyedBy: Parameter.self, forKey: .pareto)
            try parameters.encode(scale, forKey: .scale)
            try parameters.encode(shape, forKey: .shape)
        case .mixture(let parts): try form.encode(parts, forKey: .mixture)
        case .sum(let one, let other): try form.encode([one, other], forKey: .sum)
        case .samples(let values): try form.encode(values, forKey: .samples)
        }
    }
}

extension LatencyProfile: Codable {
    private enum CodingKeys: String, CodingKey, CaseIterable {
        case name, w, a, r, s, distance, acknowledges, answers, hasRoundTrips
    }

    /// The members that its JSON object may have.
    public static let fieldNames = CodingKeys.allCases.map(\.rawValue)

    /// `w` and `a` must be there; `r` and `s` are as `a` where they are not. `distance` puts coordinators beside a replica,
    /// `acknowledges` (and `answers`) makes them replicas.
    public init(from decoder: any Decoder) throws {
        let fields = try decoder.container(keyedBy: CodingKeys.self)
        func latency(_ key: CodingKeys) throws -> LatencyDistribution? {
            try fields.decodeIfPresent(LatencyDistribution.self, forKey: key)
        }
        let a = try fields.decode(LatencyDistribution.self, forKey: .a)
        var coordinator = Coordinator.outside
        if let distance = try fields.decodeIfPresent(Double.self, forKey: .distance) {
            coordinator = .beside(distance: distance)
        }
        if let acknowledges = try latency(.acknowledges) {
            coordinator = .replica(acknowledges: acknowledges, answers: try latency(.answers) ?? .constant(0))
        }
        self.init(
            name: try fields.decodeIfPresent(String.self, forKey: .name) ?? "given",
            w: try fields.decode(LatencyDistribution.self, forKey: .w), a: a, r: try latency(.r) ?? a,
            s: try latency(.s) ?? a, coordinator: coordinator)
        hasRoundTrips = try fields.decodeIfPresent(Bool.self, forKey: .hasRoundTrips) ?? false
    }

    public func encode(to encoder: any Encoder) throws {
        var fields = encoder.container(keyedBy: CodingKeys.self)
        try fields.encode(name, forKey: .name)
        for (latency, key) in [(w, CodingKeys.w), (a, .a), (r, .r), (s, .s)] { try fields.encode(latency, forKey: key) }
        if hasRoundTrips { try fields.encode(true, forKey: .hasRoundTrips) }
        switch coordinator {
        case .outside: break
        case .beside(let distance): try fields.encode(distance, forKey: .distance)
        case .replica(let acknowledges, let answers):
            try fields.encode(acknowledges, forKey: .acknowledges)
            try fields.encode(answers, forKey: .answers)
        }
    }
}
