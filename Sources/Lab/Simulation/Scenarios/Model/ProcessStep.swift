// The steps that only real processes can play: commands, Redis and HTTP requests, and a watcher of the feed.

import CoteriePrimitives

/// A step that uses the cluster from outside, as an operator or a foreign client does.
public enum ProcessStep: Hashable, Sendable {
    case calls(CallSeries)
    /// Waits until a background step has made so many more rounds; without a number, until it ends.
    case follow(String, rounds: Int?, within: TimeSpan)
    /// Stops a background step and waits for it.
    case end(String)

    /// The keys that begin such a step.
    public static let names = Call.Kind.allCases.map(\.rawValue) + ["calls", "follow", "end"]

    /// What it does, on one line.
    public var line: String {
        switch self {
        case .calls(let series): series.calls.map(\.line).joined(separator: "; ")
        case .follow(let name, _, _): "follow \(name)"
        case .end(let name): "end \(name)"
        }
    }
}

/// Calls that are made in order, round after round.
public struct CallSeries: Hashable, Sendable {
    public static let options = ["on", "in", "times", "clients", "wait", "failures", "excused"]

    public var calls: [Call]
    /// The names of the nodes that are asked. Empty: all that the cluster has at the time.
    public var nodes: [String]
    /// A folder within the play's directory, where commands run and may make another cluster.
    public var folder: String?
    /// The rounds of all clients together. Nil: until the step is ended.
    public var times: Int?
    public var clients: Int
    /// False for a step that runs in the background.
    public var waits: Bool
    /// How many calls may get an error or no answer. A wrong answer is never allowed.
    public var failures: Bound
    /// The node whose failures do not count.
    public var excused: String?
}

/// One command or request, with what it must answer. Its texts are templates.
public struct Call: Hashable, Sendable {
    public enum Kind: String, Hashable, Sendable, CaseIterable {
        case run, redis, http, status, settle, watch, view
        case compareView = "compare view"

        /// What a call of this kind takes besides `Call.options`.
        public var options: [String] {
            switch self {
            case .run: ["input", "exits"]
            case .redis: ["timeout"]
            case .http: ["input", "headers", "show", "timeout"]
            case .status, .settle, .watch, .view, .compareView: []
            }
        }
    }

    public struct Pair: Hashable, Sendable {
        public var name: String
        public var text: String
    }

    public static let options = ["expect", "figures", "keep", "report", "racers", "within"]
    /// A scenario file is data, and cannot start any other program.
    public static let programs = ["coterie", "redis-benchmark", "sha256sum"]

    public var kind: Kind
    public var text: String
    public var place: Place
    /// A command's standard input, or a request's body.
    public var input: String
    public var headers: [Pair]
    /// The response header that stands in the answer instead of the body.
    public var shownHeader: String?
    public var exitCode: Int
    public var timeout: TimeSpan
    /// How long the call is repeated until it is answered as expected.
    public var within: TimeSpan?
    /// How many nodes are asked at the same moment.
    public var racers: Int
    /// A regular expression for the whole answer. Its named groups become variables.
    public var expected: String?
    /// Expressions, each with its bound.
    public var figures: [Pair]
    public var kept: [Pair]
    public var reported: [Pair]

    public var line: String { "\(kind.rawValue) \(text)" }
}
