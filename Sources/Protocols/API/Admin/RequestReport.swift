// The answer of `GET /admin/requests`: the slow requests and the busy keys among those that one node coordinated.

import CoteriePrimitives
import NIOCore

public struct RequestReport: Codable, Hashable, Sendable {
    /// The newest first.
    public var slow: [Slow]
    /// The busiest first.
    public var hot: [Hot]

    /// Bytes that are not UTF-8 show as U+FFFD.
    public struct Key: Codable, Hashable, Sendable {
        public var type: String
        public var bucket: String
        public var key: String

        public init(_ key: ObjectKey) {
            (type, bucket, self.key) = (String(buffer: key.type), String(buffer: key.bucket), String(buffer: key.key))
        }
    }

    public struct Slow: Codable, Hashable, Sendable {
        public var node: String
        public var key: Key
        /// `get`, `put`, `update` or `delete`.
        public var operation: String
        /// When it began.
        public var agoMilliseconds: Int64
        public var microseconds: Int64
        /// `ok`, or an error's code.
        public var outcome: String
        /// The replicas that had answered by its end.
        public var replicas: [String]

        public init(
            node: String, key: Key, operation: String, agoMilliseconds: Int64, microseconds: Int64, outcome: String,
            replicas: [String]
        ) {
            self.node = node
            self.key = key
            self.operation = operation
            self.agoMilliseconds = agoMilliseconds
            self.microseconds = microseconds
            self.outcome = outcome
            self.replicas = replicas
        }
    }

    public struct Hot: Codable, Hashable, Sendable {
        public var key: Key
        /// Estimated from a sample.
        public var requestsPerSecond: Double

        public init(key: Key, requestsPerSecond: Double) {
            self.key = key
            self.requestsPerSecond = requestsPerSecond
        }
    }

    public init(slow: [Slow] = [], hot: [Hot] = []) {
        self.slow = slow
        self.hot = hot
    }
}
