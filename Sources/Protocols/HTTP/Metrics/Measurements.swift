// What a node's shell counts for `/metrics`, beside what its status has.

import CoteriePrimitives
import CoterieWire

/// Durations in fixed buckets, so that Prometheus can add the histograms of several nodes.
public struct DurationHistogram: Hashable, Sendable {
    /// The buckets' upper bounds, in microseconds. A last bucket has no bound.
    static let bounds: [Int64] = [
        100, 250, 500, 1_000, 2_500, 5_000, 10_000, 25_000, 50_000, 100_000, 250_000, 500_000, 1_000_000, 2_500_000,
        10_000_000,
    ]

    private(set) var counts = [Int](repeating: 0, count: bounds.count + 1)
    private(set) var microseconds: Int64 = 0

    public init() {}

    public mutating func record(_ duration: TimeSpan) {
        let length = duration.microseconds
        counts[Self.bounds.firstIndex { length <= $0 } ?? Self.bounds.count] += 1
        microseconds += length
    }

    var count: Int { counts.reduce(0, +) }
}

/// By which protocol a client asks.
public enum ClientProtocol: Int, CaseIterable, Sendable {
    case native, http, redis, riak

    var name: String {
        switch self {
        case .native: "native"
        case .http: "http"
        case .redis: "redis"
        case .riak: "riak"
        }
    }
}

/// The answered requests of all protocols.
public struct RequestCounts: Hashable, Sendable {
    struct OfProtocol: Hashable {
        var durations = DurationHistogram()
        var failures: [ErrorCode: Int] = [:]
        /// Failures of writes that may have been applied.
        var unknown = 0
    }

    /// By `ClientProtocol.rawValue`.
    private(set) var protocols = ClientProtocol.allCases.map { _ in OfProtocol() }

    public init() {}

    public mutating func count(_ reply: ClientReply, of asker: ClientProtocol) {
        protocols[asker.rawValue].durations.record(reply.receipt.duration)
        guard let failure = reply.result.failure else { return }
        protocols[asker.rawValue].failures[failure.code, default: 0] += 1
        if failure.outcome == .unknown { protocols[asker.rawValue].unknown += 1 }
    }
}

public struct Measurements: Hashable, Sendable {
    public var requests = RequestCounts()
    public var slowRequests = 0
    public var fsyncs = DurationHistogram()
    /// Nil where the system does not tell.
    public var freeDiskBytes: Int?
    public var residentBytes: Int?
    public var processorSeconds: Double?

    public init() {}
}
