// The sequential specification of ordered commands. Every kind of key is modelled as a set of tokens, and each write adds a token that no
// other write of its key adds: a number is the sum of their bits, and a string, a set or a list of siblings names them.

/// What a key holds: some of the tokens from 0 to 61.
public struct Tokens: OptionSet, Hashable, Sendable, CustomStringConvertible {
    public static let capacity = 62
    /// Stands for content that no command can have written, such as a token that occurs twice.
    public static let garbled = Tokens(rawValue: 1 << 63)
    public static let all = Tokens(rawValue: .max)
    /// Stands for any content with a token that no answer shows.
    static let unobserved = Tokens(rawValue: 1 << 62)

    public let rawValue: UInt64

    public init(rawValue: UInt64) { self.rawValue = rawValue }

    /// One token; `garbled` for a number that is none.
    public init(token: Int) { self = (0 ..< Self.capacity).contains(token) ? Tokens(rawValue: 1 << token) : .garbled }

    /// Ascending.
    public var numbers: [Int] { (0 ..< Self.capacity).filter { contains(Tokens(token: $0)) } }

    public var description: String {
        if self == .all { return "all" }
        let words = numbers.map(String.init) + (rawValue >> Self.capacity == 0 ? [] : ["garbled"])
        return "{\(words.joined(separator: " "))}"
    }
}

/// A request for one key: if the condition holds, it removes some tokens and adds one. A read does neither.
public struct Command: Hashable, Sendable, CustomStringConvertible {
    public enum Condition: Hashable, Sendable {
        case absent
        case present
        /// The key holds something, and nothing but these.
        case within(Tokens)
        /// The key holds something, and exactly these.
        case equals(Tokens)

        func holds(_ state: Tokens) -> Bool {
            switch self {
            case .absent: state.isEmpty
            case .present: !state.isEmpty
            case .within(let tokens): !state.isEmpty && tokens.isSuperset(of: state)
            case .equals(let tokens): !state.isEmpty && tokens == state
            }
        }
    }

    public var condition: Condition?
    public var removes: Tokens
    public var adds: Tokens
    /// A write that bypasses the order, which makes its key a mixed one.
    public var isPlain: Bool

    public init(if condition: Condition? = nil, removes: Tokens = [], adds: Tokens = [], isPlain: Bool = false) {
        (self.condition, self.removes, self.adds, self.isPlain) = (condition, removes, adds, isPlain)
    }

    public static let read = Command()

    public var isRead: Bool { self == .read }

    public var description: String {
        if isRead { return "read" }
        let words = [
            isPlain ? "plainly" : nil, condition.map { "if \($0)" }, removes.isEmpty ? nil : "remove \(removes)",
            adds.isEmpty ? nil : "add \(adds)",
        ]
        return words.compactMap(\.self).joined(separator: " ")
    }
}

/// What an answer says about its command.
public enum CommandResult: Hashable, Sendable, CustomStringConvertible {
    /// It ran. The answer may show the key before or after it.
    case done(before: Tokens? = nil, after: Tokens? = nil)
    /// Its condition did not hold.
    case unmet

    var shown: Tokens {
        guard case .done(let before, let after) = self else { return [] }
        return (before ?? []).union(after ?? [])
    }

    public var description: String {
        guard case .done(let before, let after) = self else { return "unmet" }
        return "done" + (before.map { ", found \($0)" } ?? "") + (after.map { ", left \($0)" } ?? "")
    }
}

/// A key that starts empty.
struct CommandModel: SequentialModel {
    struct Operation {
        let command: Command
        /// Nil if the command may or may not have run.
        let result: CommandResult?
    }

    /// The tokens that some answer shows. All states with another token are one state, which keeps the search small.
    let observed: Tokens

    var initial: Tokens { [] }

    func apply(_ operation: Operation, to state: Tokens) -> Tokens? {
        let command = operation.command
        let holds = command.condition?.holds(state) ?? true
        if operation.result == .unmet { return holds ? nil : state }
        guard holds else { return nil }
        var next = state.subtracting(command.removes).union(command.adds)
        if !observed.isSuperset(of: next) { next = .unobserved }
        // A command without an answer need not run at all, so it is only tried where it changes something.
        guard case .done(let before, let after)? = operation.result else { return next == state ? nil : next }
        return before ?? state == state && after ?? next == next ? next : nil
    }
}
