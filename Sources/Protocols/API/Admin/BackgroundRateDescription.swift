// `/admin/background`: how fast a node's handovers, refills and repairs may go.

/// What background work may cost a second. In a change, what is absent stays as it is.
public struct BackgroundRateDescription: Codable, Hashable, Sendable {
    /// Records that are read or sent, 1 or more.
    public var operationsPerSecond: Int?
    /// Their bytes, 1 or more.
    public var bytesPerSecond: Int?

    public init(operationsPerSecond: Int? = nil, bytesPerSecond: Int? = nil) {
        self.operationsPerSecond = operationsPerSecond
        self.bytesPerSecond = bytesPerSecond
    }

    /// Names what is out of range; nil where nothing is.
    package var objection: String? {
        for (name, value) in [("operationsPerSecond", operationsPerSecond), ("bytesPerSecond", bytesPerSecond)] {
            if let value, value < 1 { return "\(name) is \(value); allowed are 1 and more" }
        }
        return nil
    }
}
