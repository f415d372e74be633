// What a setting cost the cluster beside the time that clients waited, from what the nodes and the system count.

/// Differences of the nodes' counters from the beginning of a measurement to its end, over all nodes.
public struct SettingCost: Hashable, Sendable, Codable {
    /// Requests that were answered or failed, those that only look how soon a write is seen among them.
    public var requests = 0
    /// Sent between nodes.
    public var peerBytes = 0
    public var peerFrames = 0
    /// CPU time of the nodes' processes.
    public var microseconds = 0
    /// Objects sent to replicas that a read found stale.
    public var readRepairs = 0
    /// Writes kept by fallbacks, and handed to their owners.
    public var hintsKept = 0
    public var hintsDelivered = 0

    public init() {}

    /// A figure for each request.
    public func perRequest(_ figure: Int) -> Double { Double(figure) / Double(max(requests, 1)) }
}

/// What came of the requests that were due within one span of a measurement.
public struct TimeSlice: Hashable, Sendable, Codable {
    public var answered = 0
    public var failed = 0

    public init() {}

    public var requests: Int { answered + failed }
    /// The share that was answered; nil where nothing was asked.
    public var availability: Double? { requests > 0 ? Double(answered) / Double(requests) : nil }

    /// In milliseconds.
    public static let length = 500.0
}

/// Something that was done to the cluster while it was measured.
public struct NotedFault: Hashable, Sendable, Codable {
    /// Since the beginning of the measurement.
    public var seconds: Double
    /// As a person says it: `n5 and n6 are killed`.
    public var text: String

    public init(seconds: Double, text: String) { (self.seconds, self.text) = (seconds, text) }
}
