// Other members' questions that wait for the background budget, in order. A timer resumes them.
//
// The queue is bounded. A member's newer question about a group replaces its older one, whose answer nobody awaits. A member has only one
// comparison in the queue.

import CoteriePrimitives
import CoterieRing
import CoterieWire

/// A question that is answered by reading records.
enum BackgroundQuestion {
    case pull(Pull)
    case scan(Scan)
    case compare(Compare)

    var kind: BackgroundKind {
        switch self {
        case .pull: .exchange
        case .scan: .refill
        case .compare: .scrub
        }
    }

    var group: Group {
        switch self {
        case .pull(let pull): pull.group
        case .scan(let scan): scan.group
        case .compare(let compare): compare.group
        }
    }
}

extension BackgroundQuestion {
    /// Merges a repeated pull with the one that it replaces. The asker has forgotten which objects it wanted whole. Without that list,
    /// every answer would offer those objects only by their digests.
    fileprivate func instead(of older: BackgroundQuestion) -> BackgroundQuestion {
        guard case .pull(var pull) = self, case .pull(let older) = older, pull.wanted.isEmpty else { return self }
        pull.wanted = older.wanted
        return .pull(pull)
    }
}

/// Questions that wait, by kind.
struct BackgroundQueue {
    struct Entry {
        var question: BackgroundQuestion
        let member: MemberNumber
        let since: Instant
    }

    private var entries = [[Entry]](repeating: [], count: BackgroundKind.allCases.count)

    var isEmpty: Bool { entries.allSatisfy(\.isEmpty) }

    func count(_ kind: BackgroundKind) -> Int { entries[kind.rawValue].count }

    /// Since when the oldest question of this kind has waited.
    func since(_ kind: BackgroundKind) -> Instant? { entries[kind.rawValue].first?.since }

    /// Appends the question, or replaces the member's older one. O(waiting questions).
    mutating func add(_ question: BackgroundQuestion, from member: MemberNumber, at now: Instant) {
        let kind = question.kind.rawValue
        let place = entries[kind].firstIndex { entry in
            entry.member == member && (question.kind == .scrub || entry.question.group == question.group)
        }
        if let place {
            entries[kind][place].question = question.instead(of: entries[kind][place].question)
        } else {
            entries[kind].append(Entry(question: question, member: member, since: now))
        }
    }

    mutating func next(_ kind: BackgroundKind) -> Entry? {
        entries[kind.rawValue].isEmpty ? nil : entries[kind.rawValue].removeFirst()
    }

    /// Drops the questions of a member that has disconnected.
    mutating func forget(_ member: MemberNumber) {
        for kind in entries.indices { entries[kind].removeAll { $0.member == member } }
    }
}
