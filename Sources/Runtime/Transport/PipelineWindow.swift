// How many requests of one connection may be under way: many whose answers are small, few whose answers are large. The
// answers of requests under way are in memory whether or not the client reads them.

/// A window that follows the size of the answers.
public struct PipelineWindow: Sendable {
    /// How many there may ever be.
    public let most: Int
    public private(set) var size: Int

    /// Bytes that the answers of one connection under way may come to, by the size of those before.
    private static let answerBytes = 8 << 20
    private static let first = 8

    public init(most: Int) {
        self.most = most
        size = min(most, Self.first)
    }

    /// So many answers of so many bytes have left.
    public mutating func sent(_ count: Int, bytes: Int) {
        // Nearly always: nothing is divided for small answers.
        if bytes < Self.answerBytes / most * count {
            if size < most { size = min(most, size * 2) }
        } else {
            size = min(most, max(1, Self.answerBytes * count / bytes))
        }
    }
}
