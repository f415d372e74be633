// Which requests are ordered commands.

/// The value of the property and the request option `ordered`.
public enum OrderedMode: String, Hashable, Sendable, CaseIterable {
    /// Every read and write.
    case all
    /// Every write whose answer or effect depends on what the key held.
    case `default`
    /// None. Such writes stay available without a majority, and two clients can both win a condition.
    case off

    /// The values, for an error message.
    package static let allowed = "all, default or off"

    /// In protocol buffers, where 0 says nothing.
    package var number: UInt64 {
        switch self {
        case .all: 1
        case .default: 2
        case .off: 3
        }
    }

    package init?(number: UInt64) {
        guard let mode = Self.allCases.first(where: { $0.number == number }) else { return nil }
        self = mode
    }
}
