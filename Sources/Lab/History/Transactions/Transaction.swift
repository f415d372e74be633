// What a transaction asks and is answered. Keys are numbered from 0, and each element is a number that only one transaction inserts.

/// Steps on several keys of one group, which take effect together or not at all.
public struct Transaction: Hashable, Sendable, CustomStringConvertible {
    /// What a key holds.
    public enum Family: Hashable, Sendable, CaseIterable {
        case number, list, set
        /// Each member is its own score.
        case sortedSet
        /// Each element is the value of its `field(of:)`.
        case hash
    }

    /// Elements share few fields of a hash, so that they replace each other.
    public static func field(of element: Int) -> Int { element % 24 }

    /// One command.
    public enum Step: Hashable, Sendable {
        case read(Int, Family)
        /// Replaces the key, whatever it holds.
        case set(Int, to: Int)
        case add(Int, amount: Int)
        /// A list takes them at its end.
        case insert(Int, Family, [Int])
        case remove(Int, Family, [Int])
        /// Takes the first element of a list or a sorted set.
        case pop(Int, Family)
        /// The same of the first of these lists that has one: one try of a blocking pop.
        case popFirst([Int])
        /// Moves the first element of a list to the end of another.
        case move(Int, to: Int)
        /// Drops so many elements at each end of a list.
        case trim(Int, front: Int, back: Int)
        case rename(Int, to: Int)
        case delete(Int)
        /// Moves the key's content to a key that nobody reads, where it soon expires.
        case expire(Int)
        /// Sets a TTL that outlasts the run.
        case prolong(Int)
        case watch(Watch)
        /// An error that undoes the whole transaction.
        case fail

        public var keys: [Int] {
            switch self {
            case .read(let key, _), .set(let key, _), .add(let key, _), .insert(let key, _, _), .remove(let key, _, _),
                .pop(let key, _), .trim(let key, _, _), .delete(let key), .expire(let key), .prolong(let key):
                [key]
            case .move(let key, let target), .rename(let key, let target): [key, target]
            case .popFirst(let keys): keys
            case .watch(let watch): [watch.key]
            case .fail: []
            }
        }

        var pops: Bool {
            switch self {
            case .pop, .popFirst: true
            default: false
            }
        }

        public var isWrite: Bool {
            switch self {
            case .read, .watch: false
            default: true
            }
        }
    }

    /// One `WATCH` of one key.
    public struct Watch: Hashable, Sendable {
        public let key: Int
        public let id: Int

        public init(key: Int, id: Int) { (self.key, self.id) = (key, id) }
    }

    public var steps: [Step]
    /// The transaction may run only if the key is unchanged since.
    public var watched: Watch?
    /// One `set` that bypasses the order.
    public var isPlain: Bool

    public init(_ steps: [Step], watching watched: Watch? = nil, isPlain: Bool = false) {
        (self.steps, self.watched, self.isPlain) = (steps, watched, isPlain)
    }

    public var isWrite: Bool { steps.contains(where: \.isWrite) }

    public var description: String {
        (isPlain ? "plainly " : "") + (watched.map { "under watch \($0.id) of \($0.key): " } ?? "")
            + steps.map { "\($0)".split(separator: "CoterieHistory.Transaction.").joined() }.joined(separator: "; ")
    }
}

/// What an answer says about its transaction.
public enum TransactionResult: Hashable, Sendable {
    /// The answer to one step.
    public enum Reply: Hashable, Sendable, CustomStringConvertible {
        case done
        case count(Int)
        /// Those of a set or a hash ascend. A number is one element, and an absent key has none.
        case elements([Int])
        /// The key holds another family, or is absent and must be there. The other steps run all the same.
        case refused

        public var description: String {
            switch self {
            case .done: "done"
            case .count(let count): "\(count)"
            case .elements(let elements): "\(elements)"
            case .refused: "refused"
            }
        }
    }

    case ran([Reply])
    /// Nothing is applied, because the watched key may have changed.
    case changed
    /// Nothing is applied, because of the step `fail`.
    case failed
    /// An answer that no transaction may get, such as that a page is lost.
    case broken(String)
}
