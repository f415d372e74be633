// The requests of one part of `LoadedTrials`, event by event.

import CoterieLatency
import CoteriePrimitives
import CoterieRing
import HeapModule

/// Plays one part.
struct LoadedPlay {
    private enum Step: UInt8 {
        /// The source's next request; a read that looks for a write of the key `request`.
        case issue, look
        /// At the node that the client has asked, and at the coordinator.
        case enters, arrives
        /// A write at another owner; its acknowledgement leaves there, and is counted.
        case stored, durable, acknowledged
        /// The messages that wait on the connection from the node `request` to the node `place` may have to leave.
        case patienceEnds
        /// A read at another owner, its answer at the coordinator, the end of its wait, what it repairs.
        case asked, answered, hedge, repaired
        /// A batch at another owner; its acceptance leaves there, and is counted. `request` is the batch's first.
        case proposed, recorded, accepted
        /// The answer is at the node that the client has asked, and at the client.
        case returns, done
    }

    private struct Message {
        let step: Step
        var request = 0
        /// Which owner of the key.
        var place = 0
    }

    private struct Event: Comparable {
        let time: Double
        /// Events of one moment happen in the order in which they were scheduled.
        let order: Int
        let message: Message

        static func < (a: Self, b: Self) -> Bool { a.time < b.time || a.time == b.time && a.order < b.order }
        static func == (a: Self, b: Self) -> Bool { a.order == b.order }
    }

    /// Sets of owners have one bit for each, by its place.
    private struct Request {
        let key: Int
        let group: Int
        let begin: Double
        /// Nil: a write.
        let read: StalenessLedger.Read?
        /// The node that the client asks.
        var entry = 0
        var coordinator = 0
        /// When it reached its coordinator.
        var arrived = 0.0
        /// The owners in the client's zone.
        var near: UInt32 = 0
        /// The owners whose answers count.
        var counted: UInt32 = 0
        var needed = 0
        var asked: UInt32 = 0
        var answered: UInt32 = 0
        /// Of a write: see `PreferredReplicas`.
        var countedOn: UInt32 = 0
        var isProbe = false
        var isFollowed = false
        var isDecided = false
        /// Whether it counts in the results.
        var isWarm = false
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

    private let plan: LoadedTrials.Plan
    private let n: Int
    private let groups: [Int]
    /// As the links name zones.
    private let clientZone: Int?
    private let spansZones: Bool
    private let samplers: (hop: LatencySampler, fsync: LatencySampler, wake: LatencySampler)
    private var draws: SeededGenerator
    private var events = Heap<Event>()
    private var scheduled = 0
    private var links: ModelledLinks<Message>
    private var hedging: ModelledHedging
    private var requests: [Request] = []
    private var issued = 0
    private var ledger = StalenessLedger()
    private var keys: Int
    /// The newest write that each owner of each key has, and that it told each read.
    private var held: [UInt64]
    private var found: [UInt64] = []
    /// When each node stored something last, and when that is durable.
    private var disks: [(stored: Double, durable: Double)]
    /// What each node knows of each node's pace, its own included.
    private var paces: [WritePace]
    /// Reads that each node owes their client: it prefers those that owe the fewest.
    private var owed: [Int]
    private var queues: [Queue]

    init(_ plan: LoadedTrials.Plan, seed: UInt64) {
        let (cluster, times) = (plan.cluster, plan.cluster.times)
        var draws = SeededGenerator(seed: seed)
        (self.plan, n) = (plan, cluster.replicas)
        groups = cluster.shufflesKeys ? cluster.groups.map { _ in draws.below(cluster.owners.count) } : cluster.groups
        clientZone = cluster.clientZone.flatMap(cluster.zones.firstIndex)
        spansZones = cluster.zones.contains { $0 != cluster.zones[0] }
        samplers = (LatencySampler(times.hop), LatencySampler(times.fsync), LatencySampler(times.wake))
        links = ModelledLinks(cluster, draws: draws.split())
        hedging = ModelledHedging(nodes: cluster.nodes, hedgeAfter: times.hedgeAfter)
        self.draws = draws
        keys = groups.count
        held = Array(repeating: 0, count: keys * n)
        disks = Array(repeating: (-1, 0), count: cluster.nodes)
        paces = Array(repeating: WritePace(), count: cluster.nodes * cluster.nodes)
        owed = Array(repeating: 0, count: cluster.nodes)
        queues = Array(repeating: Queue(), count: cluster.owners.count)
    }

    mutating func run(into trials: inout LoadedTrials) {
        schedule(Message(step: .issue), at: 0)
        while let event = events.popMin() { take(event.message, event.time, into: &trials) }
    }

    private mutating func schedule(_ message: Message, at time: Double) {
        scheduled += 1
        events.insert(Event(time: time, order: scheduled, message: message))
    }

    private var everyOwner: UInt32 { .max >> (32 - n) }
    private func owners(_ request: Int) -> [Int] { plan.cluster.owners[requests[request].group] }

    // MARK: Messages and disks

    /// Sends what waits on a connection, and behind it the message. Within one node that takes no time.
    private mutating func send(_ message: Message?, from: Int, to: Int, at now: Double) {
        let (handled, along) = from == to ? (now, []) : links.send(from: from, to: to, at: now)
        for earlier in along { schedule(earlier, at: handled) }
        if let message { schedule(message, at: handled) }
    }

    /// Sends a step between the request's coordinator and an owner. A write's messages wait if it does not count on that owner.
    private mutating func pass(_ step: Step, _ request: Int, _ place: Int, isBack: Bool = false, at now: Double) {
        let (coordinator, owner) = (requests[request].coordinator, owners(request)[place])
        let (from, to) = isBack ? (owner, coordinator) : (coordinator, owner)
        let (message, countedOn) = (Message(step: step, request: request, place: place), requests[request].countedOn)
        guard from != to, countedOn != 0, countedOn & 1 << place == 0 else {
            return send(message, from: from, to: to, at: now)
        }
        if let due = links.putOff(message, from: from, to: to, at: now) {
            schedule(Message(step: .patienceEnds, request: from, place: to), at: due)
        }
    }

    /// When what a node stores now is durable: one fsync serves all that came at the same moment.
    private mutating func durable(_ request: Int, _ place: Int, at now: Double) -> Double {
        let node = owners(request)[place]
        if disks[node].stored < now { disks[node] = (now, now + samplers.fsync.draw(&draws)) }
        return disks[node].durable
    }

    // MARK: What happens

    private mutating func take(_ message: Message, _ now: Double, into trials: inout LoadedTrials) {
        let (request, place) = (message.request, message.place)
        switch message.step {
        case .issue: issue(now)
        case .look: read(request, at: now, isProbe: true)
        case .enters:
            let (entry, coordinator) = (requests[request].entry, requests[request].coordinator)
            send(Message(step: .arrives, request: request), from: entry, to: coordinator, at: now)
        case .arrives: arrive(request, now)
        case .stored:
            hold(requests[request].number, request, place)
            schedule(Message(step: .durable, request: request, place: place), at: durable(request, place, at: now))
        case .durable: pass(.acknowledged, request, place, isBack: true, at: now)
        case .acknowledged: if decides(request, by: place, now) { notePace(of: request, now) }
        case .patienceEnds:
            if links.isDue(from: request, to: place, at: now) { send(nil, from: request, to: place, at: now) }
        case .asked:
            found[request * n + place] = held[requests[request].key * n + place]
            pass(.answered, request, place, isBack: true, at: now)
        case .answered: answered(request, by: place, now)
        case .hedge: if !requests[request].isDecided { ask(everyOwner, request, now) }
        case .repaired: hold(requests[request].newest, request, place)
        case .proposed:
            let time = requests[request].isRecorded ? durable(request, place, at: now) : now
            schedule(Message(step: .recorded, request: request, place: place), at: time)
        case .recorded: pass(.accepted, request, place, isBack: true, at: now)
        case .accepted: accepted(request, by: place, now)
        case .returns: schedule(Message(step: .done, request: request), at: now + samplers.hop.draw(&draws))
        case .done: done(request, now, into: &trials)
        }
    }

    // MARK: Clients

    private mutating func issue(_ now: Double) {
        let source = plan.source
        switch source.operation(&draws) {
        case .read: read(source.key(among: keys, &draws), at: now)
        case .readModifyWrite: read(source.key(among: keys, &draws), at: now, isFollowed: true)
        case .update: write(source.key(among: keys, &draws), at: now)
        case .insert:
            keys += 1
            held.append(contentsOf: repeatElement(0, count: n))
            write(keys - 1, at: now)
        }
        issued += 1
        if issued < plan.requestsOfPart { schedule(Message(step: .issue), at: now + source.wait(&draws)) }
    }

    private mutating func read(_ key: Int, at now: Double, isProbe: Bool = false, isFollowed: Bool = false) {
        let read = ledger.readBegins(key, at: instant(now).nanoseconds)
        var request = Request(key: key, group: groups[key % groups.count], begin: now, read: read)
        (request.isProbe, request.isFollowed) = (isProbe, isFollowed)
        begin(request)
    }

    private mutating func write(_ key: Int, at now: Double) {
        var request = Request(key: key, group: groups[key % groups.count], begin: now, read: nil)
        request.number = ledger.writeBegins(key, at: instant(now).nanoseconds)
        begin(request)
    }

    private mutating func begin(_ request: consuming Request) {
        let (owners, isRead) = (plan.cluster.owners[request.group], request.read != nil)
        let zone = clientZone ?? links.zones[draws.below(links.zones.count)]
        let near = owners.filter { links.zones[$0] == zone }
        for place in owners.indices where near.contains(owners[place]) { request.near |= 1 << place }
        let quorum = plan.ordered != nil ? .quorum : isRead ? plan.r : plan.w
        request.counted = quorum == .localQuorum && !near.isEmpty ? request.near : everyOwner
        request.needed = quorum.resolved(n: request.counted.nonzeroBitCount)
        request.entry = entry(in: zone, near: near, first: owners[0], isRead: isRead)
        let isForwarded = plan.ordered != nil || !isRead && near.isEmpty
        request.coordinator = isForwarded ? owners[0] : request.entry
        request.isWarm = request.begin >= LoadedTrials.warming || issued * 5 >= plan.requestsOfPart
        if isRead { owed[request.entry] += 1 }
        let arrival = request.begin + samplers.hop.draw(&draws)
        requests.append(request)
        found.append(contentsOf: repeatElement(0, count: n))
        schedule(Message(step: .enters, request: requests.count - 1), at: arrival)
    }

    /// As the Swift client chooses: the zone's first owner, for a plain read its least busy one, and else any node of the zone.
    private mutating func entry(in zone: Int, near: [Int], first: Int, isRead: Bool) -> Int {
        let zones = links.zones
        if plan.ordered == .atHolder { return first }
        if plan.ordered == .atAnotherNode { return draws.pick(zones.indices.filter { $0 != first }) ?? first }
        guard !near.isEmpty else { return draws.pick(zones.indices.filter { zones[$0] == zone }) ?? first }
        guard isRead, plan.ordered == nil else { return near[0] }
        let turn = draws.below(near.count)
        return near.indices.map { near[($0 + turn) % near.count] }.min { owed[$0] < owed[$1] } ?? first
    }

    /// The client has its answer.
    private mutating func done(_ number: Int, _ now: Double, into trials: inout LoadedTrials) {
        let request = requests[number]
        if request.isWarm, !request.isProbe {
            trials.note(now - request.begin + samplers.wake.draw(&draws), isRead: request.read != nil)
        }
        guard let read = request.read else {
            ledger.writeIsAcknowledged(request.key, request.number, at: instant(now).nanoseconds)
            for wait in plan.lookAfter.map({ [$0] }) ?? plan.source.looks(&draws) {
                schedule(Message(step: .look, request: request.key), at: now + wait)
            }
            return
        }
        owed[request.entry] -= 1
        if request.isWarm {
            let shown = request.number == 0 ? [] : [request.number]
            trials.note(ledger.verdict(on: read, showing: shown), isProbe: request.isProbe)
        }
        if request.isFollowed { write(request.key, at: now) }
    }

    // MARK: Coordinators

    private mutating func arrive(_ request: Int, _ now: Double) {
        requests[request].arrived = now
        if plan.ordered != nil { return enqueue(request, now) }
        if requests[request].read == nil { return spread(request, now) }
        let coordinator = requests[request].coordinator
        let first = hedging.askedFirst(
            of: everyOwner, own: owners(request).firstIndex(of: coordinator).map { 1 << $0 } ?? 0,
            near: requests[request].near, needed: requests[request].needed, &draws)
        ask(first, request, now)
        if first != everyOwner {
            schedule(Message(step: .hedge, request: request), at: now + hedging.wait(at: coordinator))
        }
    }

    /// Counts an owner's answer. True if it completes the quorum, so that the client is answered.
    private mutating func decides(_ request: Int, by place: Int, _ now: Double) -> Bool {
        requests[request].answered |= 1 << place
        let met = (requests[request].answered & requests[request].counted).nonzeroBitCount
        guard !requests[request].isDecided, met >= requests[request].needed else { return false }
        answer(request, now)
        return true
    }

    private mutating func answer(_ request: Int, _ now: Double) {
        requests[request].isDecided = true
        let (entry, coordinator) = (requests[request].entry, requests[request].coordinator)
        send(Message(step: .returns, request: request), from: coordinator, to: entry, at: now)
    }

    private mutating func hold(_ number: UInt64, _ request: Int, _ place: Int) {
        let index = requests[request].key * n + place
        held[index] = max(held[index], number)
    }

    // MARK: Writes

    private mutating func spread(_ request: Int, _ now: Double) {
        let (owners, coordinator, w) = (owners(request), requests[request].coordinator, requests[request].needed)
        let areAllQuick = owners.allSatisfy { paces[coordinator * disks.count + $0].isQuick(at: instant(now)) }
        let preferred = PreferredReplicas(
            owners.map { MemberNumber(UInt32($0)) }, w: w, most: w, handedOver: nil,
            at: MemberNumber(UInt32(coordinator)),
            sparesNone: spansZones || !areAllQuick || plan.cluster.times.patience == 0)
        requests[request].countedOn = preferred.countedOn
        for place in 0 ..< n { pass(.stored, request, place, at: now) }
    }

    /// Owners that the write counted on and that have not answered have held it up.
    private mutating func notePace(of number: Int, _ now: Double) {
        let request = requests[number]
        guard request.countedOn != 0 else { return }
        for (place, owner) in owners(number).enumerated()
        where owner == request.coordinator || request.countedOn & 1 << place != 0 {
            paces[request.coordinator * disks.count + owner].wasCountedOn(
                from: instant(request.arrived), to: instant(now), hasAnswered: request.answered & 1 << place != 0)
        }
    }

    // MARK: Reads

    /// Asks those of these owners that were not asked yet.
    private mutating func ask(_ owners: UInt32, _ request: Int, _ now: Double) {
        for place in 0 ..< n where owners & ~requests[request].asked & 1 << place != 0 {
            pass(.asked, request, place, at: now)
        }
        requests[request].asked |= owners
    }

    private mutating func answered(_ request: Int, by place: Int, _ now: Double) {
        requests[request].newest = max(requests[request].newest, found[request * n + place])
        if decides(request, by: place, now) {
            requests[request].number = requests[request].newest
            hedging.noteRead(at: requests[request].coordinator, took: now - requests[request].arrived)
        }
        let (asked, newest) = (requests[request].asked, requests[request].newest)
        guard requests[request].answered == asked else { return }
        let stale = (0 ..< n).filter { asked & 1 << $0 != 0 && found[request * n + $0] < newest }
        // A difference is repaired at all owners, so all are asked first.
        if !stale.isEmpty, asked != everyOwner { return ask(everyOwner, request, now) }
        for place in stale { pass(.repaired, request, place, at: now) }
    }

    // MARK: Ordered commands

    private mutating func enqueue(_ request: Int, _ now: Double) {
        let group = requests[request].group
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
        for place in 0 ..< n { pass(.proposed, first, place, at: now) }
    }

    private mutating func accepted(_ first: Int, by place: Int, _ now: Double) {
        requests[first].answered |= 1 << place
        guard requests[first].answered.nonzeroBitCount == requests[first].needed else { return }
        let group = requests[first].group
        for request in queues[group].batch {
            if requests[request].read == nil {
                hold(requests[request].number, request, 0)
            } else {
                requests[request].number = held[requests[request].key * n]
            }
            answer(request, now)
        }
        propose(in: group, now)
    }

    private func instant(_ time: Double) -> Instant { Instant(nanoseconds: Int64(time * 1e6)) }
}
