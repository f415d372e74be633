// Latencies as JSON, in milliseconds, in the words that the faults of links are written in:
//
//     {"constant": 20}   {"uniform": [1, 4]}   {"exponential": {"mean": 0.6}}   {"pareto": {"scale": 0.235, "shape": 10}}
//     {"mixture": [{"weight": 9, "delay": …}, …]}   {"sum": [ …, … ]}   {"samples": [0.4, 0.7, …]}

extension LatencyDistribution: Codable {
    private enum Form: String, CodingKey, CaseIterable {
        case constant, uniform, exponential, pareto, mixture, sum, samples
    }
    private enum Parameter: String, CodingKey { case mean, scale, shape, weight, delay }

    public init(from decoder: any Decoder) throws {
        let form = try decoder.container(keyedBy: Form.self)
        func parameters(_ key: Form) throws -> KeyedDecodingContainer<Parameter> {
            try form.nestedContainer(keyedBy: Parameter.self, forKey: key)
        }
        func pair(_ key: Form) throws -> any UnkeyedDecodingContainer {
            let list = try form.nestedUnkeyedContainer(forKey: key)
            guard let count = list.count, count != 2 else { return list }
            throw DecodingError.dataCorruptedError(in: list, debugDescription: "takes two values, not \(count)")
        }
        guard let key = form.allKeys.first, form.allKeys.count == 1 else {
            let forms = Form.allCases.map(\.rawValue).joined(separator: ", ")
            throw DecodingError.dataCorrupted(
                .init(codingPath: decoder.codingPath, debugDescription: "a latency is an object with one of \(forms)"))
        }
        switch key {
        case .constant: self = .constant(try form.decode(Double.self, forKey: key))
        case .uniform:
            var ends = try pair(key)
            self = .uniform(from: try ends.decode(Double.self), to: try ends.decode(Double.self))
        case .exponential: self = .exponential(mean: try parameters(key).decode(Double.self, forKey: .mean))
        case .pareto:
            let pareto = try parameters(key)
            self = .pareto(
                scale: try pareto.decode(Double.self, forKey: .scale),
                shape: try pareto.decode(Double.self, forKey: .shape))
        case .mixture: self = .mixture(try form.decode([Part].self, forKey: key))
        case .sum:
            var both = try pair(key)
            self = .sum(try both.decode(Self.self), try both.decode(Self.self))
        case .samples: self = .samples(try form.decode([Double].self, forKey: key))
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
