// Clients at different nodes race for the same key with conditional puts and deletes, round after round. Each round is checked when
// it ends, and the key's next round begins with the value that the last one left.

import CoterieCausality
import CoterieClient
import CoterieHistory
import CoterieLoad
import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore

/// For a closed loop of one session, which only begins the first round. Each racer's part in a round is one turn.
final class ConditionRaces: LoadWorkload {
    struct Tally: Sendable {
        var rounds = 0
        /// Conditional writes that were applied, and those whose condition failed.
        var won = 0
        var lost = 0
        /// The first few.
        var violations: [String] = []
    }

    private struct Racer {
        var node: Int
        var mode: OrderedMode
        var writesLeft = 3
        /// For the read that ends a round: how many more nodes may be asked.
        var closingAttempts: Int?
        var called = 0
        /// The write in flight.
        var swap: (from: Int?, to: Int?)?
    }

    private static let (racerCount, keyCount) = (4, 8)

    private(set) var tally = Tally()
    private let clients: BlackBoxClients
    private let bucket: KeySpace
    private let timeout: TimeSpan
    private var keys: [(key: ObjectKey, value: Int?)]
    private var round = ConditionRound()
    private var racers: [Racer] = []
    private var (started, finished) = (0, 0)
    private var hasBegun = false
    /// Orders calls and returns, and names values and keys.
    private var ticks = 0

    /// - Parameter bucket: an unused one.
    init(through clients: BlackBoxClients, type: String, bucket: String, timeout: TimeSpan) {
        let space = KeySpace(count: Self.keyCount, type: type, bucket: bucket)
        (self.clients, self.bucket, self.timeout, keys) = (clients, space, timeout, space.map { ($0, nil) })
    }

    private var place: Int { tally.rounds % Self.keyCount }

    private func tick() -> Int {
        ticks += 1
        return ticks
    }

    func next(in session: Int, due: Instant) -> LoadStep { exchange(&hasBegun, with: true) ? .end : beginRound() }

    private func beginRound() -> LoadStep {
        (round, started, finished) = (ConditionRound(initial: keys[place].value), 0, 0)
        return .later(Array(repeating: .milliseconds(10), count: Self.racerCount)) { [self] session in
            let racer = Racer(node: tally.rounds + started, mode: started.isMultiple(of: 2) ? .default : .all)
            racers.set(racer, ofSession: session)
            started += 1
            return ask(.get, in: session, called: tick())
        }
    }

    func answered(_ reply: LoadReply, in session: Int, due: Instant, at now: Instant) -> LoadStep {
        let racer = racers[session]
        func log(_ operation: ConditionRound.Operation, isAnswered: Bool = true) {
            let returned = isAnswered ? tick() : nil
            round.operations.append(TimedOperation(operation, called: racer.called, returned: returned))
        }
        if let (old, new) = racer.swap {
            if reply.failure == nil || reply.failure?.outcome == .unknown {
                log(.swap(from: old, to: new), isAnswered: reply.failure == nil)
            } else if reply.failure?.isUnmetCondition == true {
                log(.refused(expecting: old))
            }
            racers[session].swap = nil
            return racer.writesLeft > 0 ? .send(ask(.get, in: session, called: tick())) : finish(session)
        }
        guard case .object(let object) = reply.native?.result else { return finish(session) }
        // Bytes that no racer wrote count as 0, which none writes.
        let values = reply.values.map { Int(String(buffer: $0)) ?? 0 }
        log(.read(values))
        guard racer.closingAttempts == nil else { return endRound(finding: values) }
        return .send(replace(object, values.first, in: session))
    }

    /// The last racer to finish reads what the round has left, through one node after the other.
    private func finish(_ session: Int) -> LoadStep {
        if racers[session].closingAttempts == nil { finished += 1 }
        guard finished == Self.racerCount else { return .done }
        let attempts = racers[session].closingAttempts ?? clients.doorCount
        guard attempts > 0 else { return endRound(finding: nil) }
        racers[session] = Racer(node: tally.rounds + attempts, mode: .all, closingAttempts: attempts - 1)
        return .send(ask(.get, in: session, called: tick()))
    }

    /// Writes on the condition that the key is as it was seen.
    private func replace(_ seen: CausalObject, _ old: Int?, in session: Int) -> LoadRequest {
        let called = tick()
        let new = old != nil && Int.random(in: 0 ..< 4) == 0 ? nil : called
        let vtags = seen.siblings.map { vtag(of: $0.dot) }
        let condition: Condition = old == nil ? .absent : Bool.random() ? .anyVtag(vtags) : .unmodified(seen.context)
        racers[session].swap = (old, new)
        racers[session].writesLeft -= 1
        guard let new else { return ask(.delete(context: nil, condition: condition), in: session, called: called) }
        let content = Content(ByteBuffer(string: "\(new)"))
        return ask(.put(content, context: nil, condition: condition), in: session, called: called)
    }

    /// The mode is explicit, because the bucket type may have another. A plain read asks a majority of the owners.
    private func ask(_ operation: Operation, in session: Int, called: Int) -> LoadRequest {
        racers[session].called = called
        let node = racers[session].node % clients.doorCount
        var options = RequestOptions(r: .quorum, pr: .quorum, sloppy: false, notfoundOK: true)
        (options.ordered, options.timeout) = (operation.isWrite ? .default : racers[session].mode, timeout)
        // The client library names a conditional write too, so that it may be repeated.
        if operation.isWrite { options.operationID = clients.door(node).newOperationID() }
        let request = ClientRequest(key: keys[place].key, operation: operation, options: options)
        return LoadRequest(.object(request), route: clients.route(toDoor: node))
    }

    private func endRound(finding values: [Int]?) -> LoadStep {
        let (violation, place) = (round.violation, place)
        for timed in round.operations where timed.returned != nil {
            if case .swap = timed.operation { tally.won += 1 }
            if case .refused = timed.operation { tally.lost += 1 }
        }
        if let violation, tally.violations.count < 3 {
            tally.violations.append("linearizability: \(keys[place].key): \(violation)")
        }
        let isKnown = values != nil && !round.isOpen && violation == nil
        let next = isKnown ? (keys[place].key, values?.first) : (bucket.key(named: "n\(tick())"), nil)
        keys[place] = next
        tally.rounds += 1
        return beginRound()
    }
}
