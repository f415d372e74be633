// Answers leave in the order of their requests, whichever is ready first. The queue also counts the bytes that both hold in the
// meantime, and sizes the pipeline's window. It is inlinable so that each protocol gets a copy specialised for its answers.

import CoterieTransport
import DequeModule

/// The requests of one connection from their beginning until their answers are written. `State` is what the protocol keeps of each.
public struct AnswerQueue<State, Answer>: ~Copyable {
    @usableFromInline struct Place {
        @usableFromInline var state: State
        /// Of the request, and once that is answered of the answer.
        @usableFromInline var bytes: Int
        @usableFromInline var answer: Answer?
        /// The key of an unanswered write that only ordered commands still wait for.
        @usableFromInline var releasedKey: KeyMark?

        @inlinable init(state: State, bytes: Int) {
            self.state = state
            self.bytes = bytes
        }

        /// Does not copy the answer.
        @inlinable var isAnswered: Bool { if case .some = answer { true } else { false } }
    }

    @usableFromInline let hold: ClientHold
    @usableFromInline var places = UniqueDeque<Place>()
    @usableFromInline var first: Ticket = 0
    @usableFromInline var keys = KeyHolds()
    /// How many places have a `releasedKey`.
    @usableFromInline var releasedKeys = 0
    @usableFromInline var window: PipelineWindow
    /// Answers taken since the window was last resized.
    @usableFromInline var taken = (count: 0, bytes: 0)

    @inlinable public init(hold: ClientHold, maxPipelined: Int) {
        self.hold = hold
        window = PipelineWindow(most: maxPipelined)
    }

    /// Whether the window has room for another request.
    @inlinable public var hasRoom: Bool { places.count < window.size }
    /// Whether `next` has an answer.
    @inlinable public var isReady: Bool { !places.isEmpty && places[0].isAnswered }

    /// The ticket of the next request to begin.
    @inlinable public var nextTicket: Ticket { first + Ticket(places.count) }

    /// The connection's backlog, given what its protocol has received and not begun.
    @inlinable public func backlog(unreadBytes: Int, hasParsed: Bool) -> Backlog {
        Backlog(
            unreadBytes: unreadBytes, hasParsed: hasParsed, inProgress: places.count,
            begun: nextTicket, hasRoom: hasRoom, hasAnswer: isReady)
    }

    /// Whether a request may begin now, as far as its keys go.
    @inlinable public func admits(_ reach: Reach) -> Bool { keys.admits(reach) }

    /// The same for an ordered command. It may run at another node, so it finds a plain write only once that is acknowledged (Rules,
    /// section 10, rule 18). O(requests in progress).
    @inlinable public func admitsOrdered(_ reach: Reach) -> Bool {
        guard keys.admits(reach) else { return false }
        guard releasedKeys > 0 else { return true }
        let touches = reach.keyTest
        for place in 0 ..< places.count where places[place].releasedKey.map(touches) == true { return false }
        return true
    }

    /// - Parameter bytes: what the request holds until it is answered.
    @inlinable public mutating func begin(_ reach: Reach, _ state: State, bytes: Int = 0) -> Ticket {
        let ticket = nextTicket
        places.append(Place(state: state, bytes: bytes))
        keys.begin(reach, ticket)
        if bytes != 0 { hold.addRequests(bytes) }
        return ticket
    }

    @inlinable public subscript(ticket: Ticket) -> State {
        get { places[Int(ticket - first)].state }
        set { places[Int(ticket - first)].state = newValue }
    }

    /// Later requests need not wait for this one, though it is not answered yet.
    @inlinable public mutating func release(_ ticket: Ticket) { keys.release(ticket) }

    /// Later plain requests need not wait for this write of one key. Ordered commands still do.
    @inlinable public mutating func releaseToPlain(_ ticket: Ticket) {
        guard let key = keys.release(ticket) else { return }
        if exchange(&places[Int(ticket - first)].releasedKey, with: key) == nil { releasedKeys += 1 }
    }

    /// - Returns: false if the connections hold too much together: this one is to be closed.
    @inlinable public mutating func answer(_ ticket: Ticket, _ answer: consuming Answer, bytes: Int) -> Bool {
        precondition(ticket >= first && !places[Int(ticket - first)].isAnswered, "\(ticket) was answered before")
        let place = Int(ticket - first)
        hold.addRequests(-places[place].bytes)
        places[place].bytes = bytes
        places[place].answer = answer
        if places[place].releasedKey.take() != nil { releasedKeys -= 1 }
        keys.end(ticket)
        return hold.addResults(bytes)
    }

    /// Ends the first request, whose answer the caller writes at once. False, and nothing done, if an earlier request is in progress.
    @inlinable public mutating func pass(_ ticket: Ticket, bytes: Int) -> Bool {
        guard ticket == first else { return false }
        let place = places.removeFirst()
        if place.bytes != 0 { hold.addRequests(-place.bytes) }
        if place.releasedKey != nil { releasedKeys -= 1 }
        keys.end(ticket)
        first += 1
        taken = (taken.count + 1, taken.bytes + bytes)
        return true
    }

    /// The next answer whose turn it is.
    @inlinable public mutating func next() -> (Answer, State)? {
        guard isReady else { return nil }
        var place = places.removeFirst()
        first += 1
        hold.addResults(-place.bytes)
        taken = (taken.count + 1, taken.bytes + place.bytes)
        guard let answer = place.answer.take() else { return nil }
        return (answer, place.state)
    }

    /// Whether answers were taken since the window was last resized.
    @inlinable public var hasTaken: Bool { taken.count > 0 }

    /// Fits the window to those answers; there must be some.
    /// - Parameter extraBytes: memory that they took beyond their length.
    @inlinable public mutating func resizeWindow(extraBytes: Int = 0) {
        window.sent(taken.count, bytes: taken.bytes + extraBytes)
        taken = (0, 0)
    }
}
