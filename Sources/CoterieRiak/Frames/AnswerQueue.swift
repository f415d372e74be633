// Answers leave in the order of their requests, also where requests of several keys are under way at once.
//
// Riak's clients send a request and wait. One that sends several at once gets what it would get one by one: a request waits
// while another one of the same key is under way, and one that concerns no key, or all, while any is.

import CoteriePrimitives
import DequeModule
import NIOCore

/// The requests of one connection that are not answered yet, and the answers that wait for earlier ones.
struct AnswerQueue {
    /// Names a request's place.
    typealias Ticket = UInt64

    private struct Place {
        let key: ObjectKey?
        let requestBytes: Int
        var answer: ByteBuffer?
    }

    private var places: Deque<Place> = []
    /// Of requests that have no answer yet.
    private var busy: Set<ObjectKey> = []
    private var first: Ticket = 0

    var isEmpty: Bool { places.isEmpty }
    var count: Int { places.count }

    /// Whether a request may begin now. O(1).
    func admits(_ key: ObjectKey?) -> Bool {
        guard let key else { return places.isEmpty }
        // One without a key is alone, and so the first.
        return places.isEmpty || (places[0].key != nil && !busy.contains(key))
    }

    mutating func begin(_ key: ObjectKey?, bytes: Int = 0) -> Ticket {
        places.append(Place(key: key, requestBytes: bytes))
        if let key { busy.insert(key) }
        return first + UInt64(places.count) - 1
    }

    func requestBytes(of ticket: Ticket) -> Int { places[Int(ticket - first)].requestBytes }

    mutating func answer(_ ticket: Ticket, _ frames: ByteBuffer) {
        precondition(ticket >= first && ticket < first + UInt64(places.count), "\(ticket) was answered before")
        places[Int(ticket - first)].answer = frames
        if let key = places[Int(ticket - first)].key { busy.remove(key) }
    }

    /// The next answer whose turn it is.
    mutating func next() -> ByteBuffer? {
        guard let answer = places.first?.answer else { return nil }
        places.removeFirst()
        first += 1
        return answer
    }
}
