// A workload uses one feature of the cluster, and checks what that feature promises. A run has a list of them, as a test of FoundationDB's
// simulator has. Each owns its keys and its state, and knows nothing of the others.

import CoterieCausality
import CoterieHistory
import CoteriePrimitives
import CoterieRing
import CoterieWire

/// The world calls these in the order in which they stand. All but `check` are optional.
protocol Workload: AnyObject {
    /// Called again and again before the other workloads start, until it returns true.
    func prepare() -> Bool
    /// The faults begin.
    func start()
    /// The faults end when this is true of all workloads.
    var isDone: Bool { get }
    /// The faults end.
    func stop()
    /// Called again and again once all nodes serve, until it returns true.
    func recover() -> Bool
    /// Called again and again while all owners hold the same, until it returns true.
    func settle() -> Bool
    /// Why `recover` or `settle` has not returned true.
    var pending: [Pending] { get }
    /// The run is over.
    func check() -> [Violation]
}

/// Something that has not come about yet.
typealias Pending = (stuck: RunOutcome.Stuck, text: String)

extension Workload {
    func prepare() -> Bool { true }
    func start() {}
    var isDone: Bool { true }
    func stop() {}
    func recover() -> Bool { true }
    func settle() -> Bool { true }
    var pending: [Pending] { [] }
}

extension World {
    func workload<Kind: Workload>(_ kind: Kind.Type) -> Kind? { workloads.lazy.compactMap { $0 as? Kind }.first }

    /// A member that is up.
    func pickNode(_ draws: inout SeededGenerator) -> SimulatedNode? { draws.pick(members.filter { $0.state == .up }) }

    /// What an answer promises under the faults of this run.
    func assurance(of request: ClientRequest, _ answer: Answer) -> Assurance {
        answer.reply.map { Assurance(of: request, $0, rules: history.rules, promise) } ?? .none
    }

    /// Enters a request into the history, and counts it.
    func record(_ request: ClientRequest, by process: ProcessNumber, replacesHeld: Bool = false) -> RecordID {
        statistics.operations += 1
        return history.call(request, by: process, replacesHeld: replacesHeld, at: Instant(nanoseconds: now))
    }

    func complete(_ record: RecordID, with answer: Answer, shown: ((CausalObject) -> Reply)? = nil) {
        note("answer", "\(record) \(answer.line)")
        switch answer {
        case .reply(let reply):
            history.complete(record, with: reply, at: Instant(nanoseconds: now), shown: shown)
            if reply.receipt.isOrdered { probes.reach(.orderedCommand) }
            if let failure = reply.result.failure { probes.reach(failure: failure.code) }
        case .failure(let failure): history.complete(record, failure: failure, at: Instant(nanoseconds: now))
        }
        switch answer.failure?.outcome {
        case nil: statistics.succeeded += 1
        case .unknown?: statistics.unknown += 1
        default: statistics.failed += 1
        }
    }

    /// Holds the history of these keys to the promise of the run.
    func checkHistory(
        of own: some Sequence<ObjectKey>, by checkers: Set<Checker> = Set(Checker.allCases),
        shown: ((CausalObject) -> Reply)? = nil
    ) -> [Violation] {
        let (versions, own) = (layouts.versions, Set(own))
        var cluster = KnownCluster(epochs: Set(versions.map(\.epoch))) { key, epoch in
            versions.first { $0.epoch == epoch }?.primaries(of: key)
        }
        cluster.zone = { member, epoch in versions.first { $0.epoch == epoch }?.member(member)?.zone }
        var (promise, final) = (self.promise, FinalState())
        promise.marked = workload(Retirement.self)?.marked ?? [:]
        for key in own where settling.isEqual {
            guard let place = keys.number(of: key), let object = settling.found[place] else { continue }
            final.set(key, shown?(object) ?? Reply(object, of: keys.kind(of: place)))
        }
        return Judge(promise: promise, checkers: checkers, cluster: cluster).judge(history, final: final, of: own)
    }
}

extension Layout {
    /// The key's owners; nil if it has no bucket type here.
    func primaries(of key: ObjectKey) -> [MemberNumber]? {
        bucketType(named: key.type).map { preferenceList(for: group(for: key, n: $0.n)).primaries }
    }
}

extension Violation {
    /// One that no recorded operation shows.
    init(_ checker: Checker, key: ObjectKey? = nil, _ text: String) { self.init(checker, key: key, records: [], text) }
}
