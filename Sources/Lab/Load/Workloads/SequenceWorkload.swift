// One turn for each number of a sequence: to fill or verify keys, or to send any requests that a closure makes.

import CoteriePrimitives

/// ```swift
/// SequenceWorkload(keys.indices) { number, _ in .delete(keys[number]) }
/// SequenceWorkload(0...) { number, _ in .redis(["SADD", "seen", "\(number)"]) }
/// ```
package final class SequenceWorkload: LoadWorkload {
    /// The failure that has ended the workload, after all its retries.
    package private(set) var failure: LoadFailure?
    private var numbers: any IteratorProtocol<Int>
    private var retries: Int?
    private let pause: TimeSpan
    private let request: (Int, Int) -> LoadRequest
    private let followUp: (LoadReply, Int) -> LoadRequest?
    /// By session: the number whose turn has not succeeded yet.
    private var unfinished: [Int?] = []

    /// - Parameters:
    ///   - retries: how many failed turns of a closed loop are begun again, in all. Nil: a failure is only counted.
    ///   - pause: between two turns of a session.
    ///   - answered: sees every reply, and may let another request follow.
    package init(
        _ numbers: some Sequence<Int>, retries: Int? = nil, pause: TimeSpan = .zero,
        request: @escaping (_ number: Int, _ session: Int) -> LoadRequest,
        answered: @escaping (LoadReply, _ session: Int) -> LoadRequest? = { _, _ in nil }
    ) {
        self.numbers = numbers.makeIterator()
        (self.retries, self.pause, self.request, followUp) = (retries, pause, request, answered)
    }

    package func next(in session: Int, due: Instant) -> LoadStep {
        let again = session < unfinished.count ? unfinished[session] : nil
        guard failure == nil, let number = again ?? numbers.next() else { return .end }
        while unfinished.count <= session { unfinished.append(nil) }
        unfinished[session] = number
        return .send(request(number, session))
    }

    package func answered(_ reply: LoadReply, in session: Int, due: Instant, at now: Instant) -> LoadStep {
        if let request = followUp(reply, session) { return .send(request) }
        guard let refusal = reply.failure, let left = retries else {
            unfinished[session] = nil
            return .pause(pause)
        }
        retries = left - 1
        if left <= 0 { failure = failure ?? refusal }
        // A node that has just started may refuse for a moment.
        return .pause(.milliseconds(20))
    }
}
