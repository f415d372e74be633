// The requests of one part of `LoadedTrials`, event by event.

import CoterieLatency
import CoteriePrimitives
import HeapModule

/// Plays one part.
struct LoadedPlay {
    private enum Step: UInt8 {
        /// The source's next request; a read that looks for a write of the key `request`.
        case issue, look
        /// At the coordinator.
        case arrives
        /// A write at another owner; its acknowledgement leaves there, and is counted.
        case stored, durable, acknowledged
        /// A read at another owner, its answer at the coordinator, what it repairs.
        case asked, answered, repaired
        /// A batch at another owner; its acceptance leaves there, and is counted. `request` is the batch's first.
        case proposed, recorded, accepted
        /// The client has its answer.
        case done
    }

    private struct Event: Comparable {
        let time: Double
        let step: Step
        /// Which owner of the key.
        let place: Int
        let request: Int

        static func < (a: Self, b: Self) -> Bool { a.time < b.time }
    }

    private struct Request {
        let key: Int
        let begin: Double
        /// Nil: a write.
        let read: StalenessLedger.Read?
        /// Which owner carries it.
        let coordinator: Int
        var isProbe = false
        var isFollowed = false
        var answers = 0
        /// Of the first request of a batch: whether the batch writes.
        var isRecorded = false
        /// The write that it is, or the newest that it shows.
        var number: UInt64 = 0
        /// The newest that any owner has told a read.
        var newest: UInt64 = 0
    }

    /// The ordered commands of one group.
    private struct Queue {
        /// Empty while none is under way.
        var batch: [Int] = []
        var waiting: [Int] = []
    }

    private let cluster: ModelledCluster
    private let source: any RequestSource
    private let n: Int
    private let r: Int
    private let w: Int
    private let isOrdered: Bool
    private let way: LatencySampler
    private let hop: LatencySampler
    private let fsync: LatencySampler
    private let wake: LatencySampler
    private var draws: SeededGenerator
    private var events = Heap<Event>()
    private var requests: [Request] = []
    private var left: Int
    private var ledger = StalenessLedger()
    private var keys: Int
    /// The newest write that each owner of each key has, and that it told each read.
    private var held: [UInt64]
    private var found: [UInt64] = []
    /// From each node to each other: when the last piece left, arrives at the earliest, and is handled.
    private var connections: [(sent: Double, arrival: Double, handled: Double)]
    /// When each node stored something last, and when that is durable.
    private var disks: [(stored: Double, durable: Double)]
    /// Reads that each node owes their client: it prefers those that owe the fewest.
    private var owed: [Int]
    private var turn = 0
    private var queues: [Queue]

    init(_ trials: LoadedTrials, seed: UInt64) {
        (cluster, source, r, w) = (trials.cluster, trials.source, trials.r, trials.w)
        n = cluster.owners[0].count
        isOrdered = trials.isOrdered
        queues = Array(repeating: Queue(), count: cluster.owners.count)
        left = trials.requestsOfPart
        (way, hop) = (LatencySampler(cluster.way), LatencySampler(cluster.hop))
        (fsync, wake) = (LatencySampler(cluster.fsync), LatencySampler(cluster.wake))
        draws = SeededGenerator(seed: seed)
        keys = cluster.groups.count
        held = Array(repeating: 0, count: keys * n)
        connections = Array(repeating: (-1, 0, 0), count: cluster.nodes * cluster.nodes)
        disks = Array(repeating: (-1, 0), count: cluster.nodes)
        owed = Array(repeating: 0, count: cluster.nodes)
    }

    mutating func run(into trials: inout LoadedTrials) {
        schedule(.issue, at: 0)
        while let event = events.popMin() { take(event, into: &trials) }
    }

    private mutating func schedule(_ step: Step, at time: Double, place: Int = 0, request: Int = 0) {
        events.insert(Event(time: time, step: step, place: place, request: request))
    }

    private func node(_ request: Int, _ place: Int) -> Int {
        cluster.owners(of: requests[request].key)[place]
    }

    /// Sends a message between the request's coordinator and another owner, and says when it is handled.
    private mutating func pass(_ request: Int, _ place: Int, isBack: Bool, at now: Double) -> Double {
        let (near, far) = (node(request, requests[request].coordinator), node(request, place))
        let index = isBack ? far * cluster.nodes + near : near * cluster.nodes + far
        // What leaves at the same moment is one piece, and what had to wait arrives together with what it waited for.
        guard connections[index].sent < now else { return connections[index].handled }
        connections[index].sent = now
        let arrival = now + way.draw(&draws)
        if arrival > connections[index].arrival {
            connections[index].arrival = arrival
            connections[index].handled = max(
                connections[index].handled, arrival + wake.draw(&draws) + hop.draw(&draws))
        }
        return connections[index].handled
    }

    /// When what a node stores now is durable: one fsync serves all that came at the same moment.
    private mutating func durable(_ request: Int, _ place: Int, at now: Double) -> Double {
        let node = node(request, place)
        if disks[node].stored < now { disks[node] = (now, now + fsync.draw(&draws)) }
        return disks[node].durable
    }

    // MARK: What happens

    private mutating func take(_ event: Event, into trials: inout LoadedTrials) {
        let (now, request, place) = (event.time, event.request, event.place)
        switch event.step {
        case .issue: issue(now)
        case .look: read(request, at: now, isProbe: true)
        case .arrives where isOrdered: enqueue(request, now)
        case .arrives: if requests[request].read == nil { spread(request, now) } else { ask(request, now) }
        case .stored:
            hold(requests[request].number, request, place)
            schedule(.durable, at: durable(request, place, at: now), place: place, request: request)
        case .durable:
            let time = pass(request, place, isBack: true, at: now)
            schedule(.acknowledged, at: time, place: place, request: request)
        case .acknowledged: answered(request, by: w, now)
        case .asked:
            found[request * n + place] = held[requests[request].key * n + place]
            let time = pass(request, place, isBack: true, at: now)
            schedule(.answered, at: time, place: place, request: request)
        case .answered:
            if requests[request].answers < r { show(request, place) }
            answered(request, by: r, now)
            if requests[request].answers == n { repair(request, now) }
        case .repaired: hold(requests[request].newest, request, place)
        case .proposed:
            let time = requests[request].isRecorded ? durable(request, place, at: now) : now
            schedule(.recorded, at: time, place: place, request: request)
        case .recorded: schedule(.accepted, at: pass(request, place, isBack: true, at: now), request: request)
        case .accepted: accepted(request, now)
        case .done: done(request, now, into: &trials)
        }
    }

    private mutating func issue(_ now: Double) {
        switch source.operation(&draws) {
        case .read: read(source.key(among: keys, &draws), at: now)
        case .readModifyWrite: read(source.key(among: keys, &draws), at: now, isFollowed: true)
        case .update: write(source.key(among: keys, &draws), at: now)
        case .insert:
            keys += 1
            held.append(contentsOf: repeatElement(0, count: n))
            write(keys - 1, at: now)
        }
        left -= 1
        if left > 0 { schedule(.issue, at: now + source.wait(&draws)) }
    }

    private mutating func read(_ key: Int, at now: Double, isProbe: Bool = false, isFollowed: Bool = false) {
        let owners = cluster.owners(of: key)
        turn += 1
        var coordinator = isOrdered ? 0 : turn % n
        for step in 1 ..< n where !isOrdered {
            let next = (turn + step) % n
            if owed[owners[next]] < owed[owners[coordinator]] { coordinator = next }
        }
        owed[owners[coordinator]] += 1
        let read = ledger.readBegins(key, at: nanoseconds(now))
        begin(
            Request(
                key: key, begin: now, read: read, coordinator: coordinator, isProbe: isProbe, isFollowed: isFollowed))
    }

    private mutating func write(_ key: Int, at now: Double) {
        let number = ledger.writeBegins(key, at: nanoseconds(now))
        begin(Request(key: key, begin: now, read: nil, coordinator: 0, number: number))
    }

    private mutating func begin(_ request: Request) {
        requests.append(request)
        found.append(contentsOf: repeatElement(0, count: n))
        schedule(.arrives, at: request.begin + hop.draw(&draws), request: requests.count - 1)
    }

    /// A write is at its coordinator.
    private mutating func spread(_ request: Int, _ now: Double) {
        hold(requests[request].number, request, 0)
        schedule(.acknowledged, at: durable(request, 0, at: now), request: request)
        for place in 1 ..< n {
            schedule(.stored, at: pass(request, place, isBack: false, at: now), place: place, request: request)
        }
    }

    /// A read is at its coordinator.
    private mutating func ask(_ request: Int, _ now: Double) {
        let own = requests[request].coordinator
        found[request * n + own] = held[requests[request].key * n + own]
        show(request, own)
        answered(request, by: r, now)
        for place in 0 ..< n where place != own {
            schedule(.asked, at: pass(request, place, isBack: false, at: now), place: place, request: request)
        }
    }

    private mutating func hold(_ number: UInt64, _ request: Int, _ place: Int) {
        let index = requests[request].key * n + place
        held[index] = max(held[index], number)
    }

    private mutating func show(_ request: Int, _ place: Int) {
        requests[request].number = max(requests[request].number, found[request * n + place])
    }

    /// One more; the client is answered at the last that it waits for.
    private mutating func answered(_ request: Int, by quorum: Int, _ now: Double) {
        requests[request].answers += 1
        guard requests[request].answers == quorum else { return }
        schedule(.done, at: now + hop.draw(&draws), request: request)
    }

    /// All have answered.
    private mutating func repair(_ request: Int, _ now: Double) {
        let row = found[request * n ..< (request + 1) * n]
        guard let newest = row.max(), row.contains(where: { $0 < newest }) else { return }
        requests[request].newest = newest
        for (place, number) in row.enumerated() where number < newest {
            if place == requests[request].coordinator {
                hold(newest, request, place)
            } else {
                schedule(.repaired, at: pass(request, place, isBack: false, at: now), place: place, request: request)
            }
        }
    }

    /// The client has its answer.
    private mutating func done(_ number: Int, _ now: Double, into trials: inout LoadedTrials) {
        let request = requests[number]
        let counts = request.begin >= LoadedTrials.warming
        if counts, !request.isProbe {
            trials.note(now - request.begin + wake.draw(&draws), isRead: request.read != nil)
        }
        guard let read = request.read else {
            ledger.writeIsAcknowledged(request.key, request.number, at: nanoseconds(now))
            for wait in source.looks(&draws) { schedule(.look, at: now + wait, request: request.key) }
            return
        }
        owed[node(number, request.coordinator)] -= 1
        if counts { trials.note(ledger.verdict(on: read, showing: request.number == 0 ? [] : [request.number])) }
        if request.isFollowed { write(request.key, at: now) }
    }

    // MARK: Ordered commands

    private func group(of request: Int) -> Int { cluster.groups[requests[request].key % cluster.groups.count] }

    private mutating func enqueue(_ request: Int, _ now: Double) {
        let group = group(of: request)
        queues[group].waiting.append(request)
        if queues[group].batch.isEmpty { propose(in: group, now) }
    }

    /// The waiting commands become the next batch.
    private mutating func propose(in group: Int, _ now: Double) {
        let batch = queues[group].waiting
        queues[group] = Queue(batch: batch)
        guard let first = batch.first else { return }
        let writes = batch.contains { requests[$0].read == nil }
        requests[first].isRecorded = writes
        schedule(.accepted, at: writes ? durable(first, 0, at: now) : now, request: first)
        for place in 1 ..< n {
            schedule(.proposed, at: pass(first, place, isBack: false, at: now), place: place, request: first)
        }
    }

    private mutating func accepted(_ first: Int, _ now: Double) {
        requests[first].answers += 1
        guard requests[first].answers == n / 2 + 1 else { return }
        let group = group(of: first)
        for request in queues[group].batch {
            if requests[request].read == nil {
                hold(requests[request].number, request, 0)
            } else {
                requests[request].number = held[requests[request].key * n]
            }
            schedule(.done, at: now + hop.draw(&draws), request: request)
        }
        propose(in: group, now)
    }

    private func nanoseconds(_ time: Double) -> Int64 { Int64(time * 1e6) }
}
