// When a blocking command tries, sleeps and ends. Each try is an ordinary ordered call that answers nil if there is nothing, so the key's
// holder knows of no waiter, and a takeover loses none.
//
// What must hold:
//   - **No wake-up is lost.** The command stands in its lines before the first try, and keeps a wake-up that comes during a try. When it
//     leaves, it passes on those that it has not found to be vain.
//   - **Waiters are served by arrival, each from its first key that has an element.** A try is the whole command, and begins only when no
//     waiter ahead in one of its lines has been woken.

import CoteriePrimitives

/// Whoever makes the requests of a `Wait`, and keeps its time.
package protocol WaitOwner: AnyObject {
    /// If the command sleeps, `Wait.next` is to be asked again.
    func rouse()
    /// Makes up for a lost hint: reads the source, and wakes the command if it has an element.
    func look(at source: Int)
}

/// One blocking command's place among the others. Its sources, the keys that it takes from, are named by their indices.
package final class Wait {
    package enum Next {
        case attempt, sleep
        /// The answer is nil.
        case timeOut
        /// The client has closed its side.
        case abandon
    }

    /// Held until the command ends, which breaks the cycle between the two.
    private(set) var owner: (any WaitOwner)?
    private let room: WaitingRoom
    private var places: [WaitingRoom.Place] = []
    /// Sources that may have an element.
    private var woken: Set<Int> = []
    /// Those for which the try in progress was begun.
    package private(set) var tried: Set<Int> = []
    /// Later waiters that let this one try first.
    private var followers: [Wait] = []
    /// Whether the first try is over.
    package private(set) var hasTried = false

    package init(in room: WaitingRoom) { self.room = room }

    package var isWaiting: Bool { owner != nil }

    package func enter(for sources: [ObjectKey], isList: Bool, owner: any WaitOwner) {
        self.owner = owner
        places = sources.enumerated().map { room.enter(self, for: $1, isList: isList, source: $0) }
    }

    /// Leaves all lines.
    package func leave() {
        guard owner.take() != nil else { return }
        let left = exchange(&places, with: [])
        left.forEach(room.leave)
        // A push to a key that is there sends no hint, so whoever has got an element wakes the next.
        room.wakeNext(after: woken.union(tried).sorted().map { left[$0] })
        rouseFollowers()
    }

    package func wake(for source: Int) {
        expect(source)
        owner?.rouse()
    }

    /// Notes a wake-up, on which the command acts when it is roused.
    func expect(_ source: Int) { woken.insert(source) }

    /// Decides what to do: at the beginning, after a try that has got nothing, and after a sleep.
    package func next(isReading: Bool, hasTimedOut: Bool) -> Next {
        if hasTried, !isReading { return .abandon }
        if hasTried, hasTimedOut { return .timeOut }
        if hasTried, woken.isEmpty {
            rouseFollowers()
            return .sleep
        }
        if isReading, !hasTimedOut,
            let ahead = places.compactMap(room.first).first(where: { $0 !== self && $0.isBeingServed })
        {
            ahead.followers.append(self)
            return .sleep
        }
        tried = exchange(&woken, with: [])
        return .attempt
    }

    /// The try has got nothing.
    package func endTry() { (hasTried, tried) = (true, []) }

    /// Commands that have not blocked yet do not hold each other up.
    private var isBeingServed: Bool { hasTried && !(woken.isEmpty && tried.isEmpty) }

    private func rouseFollowers() { for follower in exchange(&followers, with: []) { follower.owner?.rouse() } }
}
