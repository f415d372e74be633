// Commands of one connection are under way side by side, and their answers leave in the order in which they came. What the
// client sees is what it would see one by one: a command waits for an earlier one that touches the same key, unless the node
// itself puts them in order.

import CoteriePrimitives
import DequeModule
import NIOCore

/// What a command touches.
enum Reach: Sendable {
    /// The connection alone.
    case nothing
    case key(KeyMark, isWrite: Bool)
    case keys([KeyMark], isWrite: Bool)
    case everything
}

/// Tells a key from nearly all others. Of two that it takes for one the later command waits for the earlier one: no harm.
struct KeyMark: Hashable {
    private let value: UInt64

    init(_ key: borrowing ObjectKey) { value = key.bytes.withUnsafeReadableBytes { quickHash($0) } }
}

/// The commands of one connection that are not answered yet, and the answers that wait for earlier ones.
struct AnswerQueue: ~Copyable {
    /// Names a command's place.
    typealias Ticket = UInt64

    // This and `Hold` are not private: Swift 6.3 then crashes in the debug build ("Global is external").
    struct Place {
        let version: RESPVersion
        let commandBytes: Int
        /// How long the command may still wait for replicas.
        var timeLeft: TimeSpan
        var answer: RESPValue?

        /// Looks at no more than whether there is one.
        var isAnswered: Bool { if case .some = answer { true } else { false } }
    }

    /// One key of a command that is under way.
    struct Hold {
        let key: KeyMark
        let isWrite: Bool
        let ticket: Ticket
        /// Nobody has to wait for it any more. Those at either end are gone.
        var isReleased = false
    }

    private var places = UniqueDeque<Place>()
    private var first: Ticket = 0
    /// Those that others may have to wait for, in the order of their tickets.
    private var holds = UniqueDeque<Hold>()
    /// How many of them are of writes, and not released: only for those a read may have to wait.
    private(set) var heldWrites = 0
    private var touchingEverything: Ticket?
    /// Not answered yet.
    private(set) var open = 0

    var isEmpty: Bool { places.isEmpty }
    var count: Int { places.count }
    /// How many commands there were, ever.
    var begun: Ticket { first + UInt64(places.count) }
    /// Whether `next` has an answer.
    var isReady: Bool { !places.isEmpty && places[0].isAnswered }

    /// So many keys are under way at once, but for one command that has more: each further one is compared with all.
    private static let mostHolds = 4_096

    /// Whether a command may begin now. O(keys of the command + keys of those under way that others wait for); the latter
    /// do not count for a read among reads.
    func admits(_ reach: Reach) -> Bool {
        switch reach {
        case .nothing: return true
        case .everything: return open == 0
        case .key(let key, let isWrite): return admits(isWrite: isWrite) { $0 == key }
        case .keys(let keys, let isWrite):
            let marks = holds.isEmpty ? [] : Set(keys)
            return admits(isWrite: isWrite, marks.contains)
        }
    }

    private func admits(isWrite: Bool, _ touches: (KeyMark) -> Bool) -> Bool {
        guard touchingEverything == nil, holds.count < Self.mostHolds else { return false }
        guard isWrite || heldWrites > 0 else { return true }
        for place in 0 ..< holds.count {
            let hold = holds[place]
            if hold.isWrite || isWrite, !hold.isReleased, touches(hold.key) { return false }
        }
        return true
    }

    mutating func begin(_ reach: Reach, _ version: RESPVersion, bytes: Int = 0, timeLeft: TimeSpan = .zero) -> Ticket {
        let ticket = first + UInt64(places.count)
        places.append(Place(version: version, commandBytes: bytes, timeLeft: timeLeft))
        open += 1
        switch reach {
        case .nothing: break
        case .everything: touchingEverything = ticket
        case .key(let key, let isWrite): hold(key, isWrite: isWrite, for: ticket)
        case .keys(let keys, let isWrite):
            for key in keys { hold(key, isWrite: isWrite, for: ticket) }
        }
        return ticket
    }

    func commandBytes(of ticket: Ticket) -> Int { places[Int(ticket - first)].commandBytes }

    func timeLeft(of ticket: Ticket) -> TimeSpan { places[Int(ticket - first)].timeLeft }

    mutating func spend(_ time: TimeSpan, of ticket: Ticket) {
        let left = timeLeft(of: ticket) - time
        places[Int(ticket - first)].timeLeft = left
    }

    private mutating func hold(_ key: KeyMark, isWrite: Bool, for ticket: Ticket) {
        holds.append(Hold(key: key, isWrite: isWrite, ticket: ticket))
        if isWrite { heldWrites += 1 }
    }

    /// Nobody has to wait for the command any more, though it is not answered yet. O(log holds).
    mutating func release(_ ticket: Ticket) {
        var place = (0 ..< holds.count).partitionPoint { holds[$0].ticket < ticket }
        while place < holds.count, holds[place].ticket == ticket {
            if holds[place].isWrite, !holds[place].isReleased { heldWrites -= 1 }
            holds[place].isReleased = true
            place += 1
        }
        // Mostly it was the oldest, which is answered, or the newest, which the node has written itself.
        while !holds.isEmpty, holds[0].isReleased { _ = holds.removeFirst() }
        while !holds.isEmpty, holds[holds.count - 1].isReleased { _ = holds.removeLast() }
    }

    mutating func answer(_ ticket: Ticket, _ value: consuming RESPValue) {
        precondition(ticket >= first && ticket < first + UInt64(places.count), "\(ticket) was answered before")
        precondition(!places[Int(ticket - first)].isAnswered, "\(ticket) was answered before")
        places[Int(ticket - first)].answer = value
        open -= 1
        release(ticket)
        if touchingEverything == ticket { touchingEverything = nil }
    }

    /// The next answer whose turn it is.
    mutating func next() -> (RESPValue, RESPVersion)? {
        guard isReady else { return nil }
        var place = places.removeFirst()
        first += 1
        guard let answer = place.answer.take() else { return nil }
        return (answer, place.version)
    }
}
