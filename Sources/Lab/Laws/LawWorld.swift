// The replicas of one history, and what each step does to them. The laws that are checked on the way are in
// LawWorld+Laws.swift.

import CoterieCausality
import CoteriePrimitives
import CoterieTypes
import NIOCore

/// A law that did not hold.
struct LawFinding {
    let law: Law
    let what: String
}

struct LawWorld<T: Lawful> {
    /// An object and what it stands for.
    struct State {
        var object = CausalObject()
        var seen = EventSet()
    }

    struct Replica {
        var identity: ReplicaID
        var counter: UInt64 = 0
        var orderedCounter: UInt64 = 0
        var orders = false
        var state = State()
        /// What each replica had seen when this one last took in its whole state.
        var known: [EventSet]
        /// What it cannot lose with a tail of its log: what it has told. With what it knew then.
        var durable: (state: State, known: [EventSet])

        init(_ identity: ReplicaID, among count: Int) {
            self.identity = identity
            known = Array(repeating: EventSet(), count: count)
            durable = (State(), known)
        }

        /// The first dot of its next operation or delete.
        var next: Dot { orders ? Dot(identity.ordered, orderedCounter + 1) : Dot(identity, counter + 1) }

        mutating func tell() { durable = (state, known) }
    }

    /// An event as it was minted: alone, and what its minter had before and after.
    struct Minted {
        let event: CausalEvent
        let number: Int
        let before: State
        let after: State
    }

    struct Performed {
        let operation: T.Operation
        let id: OperationID
        let round: UInt64
        let clock: Int
    }

    var replicas: [Replica]
    var events: [PastEvent<T.Operation>] = []
    /// By the number of the step that minted it.
    var minted: [Int: Minted] = [:]
    var performed: [Int: Performed] = [:]
    var contexts = [State?](repeating: nil, count: LawHistory.slots)
    var copies = [(state: State, of: Int)?](repeating: nil, count: LawHistory.slots)
    /// Moves with each quiet time. What has a name from an earlier round is not retried.
    var round: UInt64 = 1
    var makesUpIDs = false
    /// The state after the latest ordered command, which the next one sees.
    var lastOrdered = State()
    let outageFolding = T.self as? any OutageFolding.Type
    /// Identities that ended, and in which round. What they wrote, and nobody has, arrives only within that round.
    var ended: [ReplicaID: UInt64] = [:]
    /// Events that a replica has heard of by a client's context. It knows that they are gone, and can bring them to nobody.
    var named = EventSet()
    /// The object of each set of events that some replica had seen.
    var states: [EventSet: CausalObject] = [:]
    /// What went through the codec already, in this history or an earlier one.
    var encoded: EncodedBefore<T>
    var report = LawReport()
    let tells: Bool
    var story: [String] = []

    init(_ identities: [ReplicaID], _ encoded: EncodedBefore<T> = EncodedBefore(), tells: Bool = false) {
        self.encoded = encoded
        replicas = identities.map { Replica($0, among: identities.count) }
        self.tells = tells
    }

    /// Plays steps until a law is broken.
    mutating func run(_ steps: [NumberedStep<T.Operation>]) -> LawFinding? {
        for step in steps {
            // One step may fold twice at each replica.
            if events.count > EventSet.limit - 2 * replicas.count { return nil }
            do throws(LawFailure) {
                try play(step)
            } catch {
                return error.finding
            }
        }
        do throws(LawFailure) {
            try checkGroupings()
        } catch {
            return error.finding
        }
        return nil
    }

    private mutating func play(_ step: NumberedStep<T.Operation>) throws(LawFailure) {
        switch step.step {
        case .perform(let at, let operation, let context, let isNamed, let clock):
            guard at < replicas.count else { return }
            let id = OperationID(client: 1, number: UInt64(step.number), round: makesUpIDs ? 0 : round)
            performed[step.number] = Performed(operation: operation, id: id, round: round, clock: clock)
            try perform(operation, at, step.number, context: context, id: isNamed ? id : nil, clock: clock)
        case .retry(let at, let of):
            guard let first = performed[of], first.round == round,
                events.contains(where: { $0.id == first.id })
            else { return }
            try perform(first.operation, at, step.number, context: nil, id: first.id, clock: first.clock)
        case .delete(let at, let context): if T.allowsDelete { try delete(at, step.number, context: context) }
        case .remember(let at, let slot):
            contexts[slot] = replicas[at].state
            tell { "a client reads at \($0.name(at)): context \(slot + 1)" }
        case .merge(let from, let to):
            replicas[from].tell()
            try take(replicas[from].state, of: from, to) { "\($0.name(to)) merges \($0.name(from))" }
        case .keep(let at, let slot):
            replicas[at].tell()
            copies[slot] = (replicas[at].state, at)
            tell { "\($0.name(at)) sends its object: copy \(slot + 1)" }
        case .deliver(let slot, let to):
            guard let copy = copies[slot], !isTooOld(copy.state) else { return }
            try take(copy.state, of: copy.of, to) {
                "copy \(slot + 1) of \($0.name(copy.of)) arrives at \($0.name(to))"
            }
        case .event(let of, let to):
            if let event = minted[of], !isTooOld(events[event.number]) { try deliver(event, to) }
        case .fold(let at):
            // The second one only where nothing has to be heard of before.
            for turn in 0 ..< 2 { try fold(at, LawHistory.foldSteps + 8 * step.number + 4 * turn + at) }
        case .outage(let at, let absent):
            try hearOfAll(without: absent)
            try fold(at, LawHistory.foldSteps + 8 * step.number + at, without: absent)
        case .makeUpIDs: makesUpIDs = true
        case .order(let at, let orders): replicas[at].orders = orders
        case .restart(let at, let loses): try restart(at, loses)
        case .round:
            round += 1
            tell { _ in "a round ends" }
        case .rest(let folds):
            try rest()
            guard folds else { return }
            // A closing, that it is known, and the fold.
            for turn in 0 ..< 2 {
                for at in replicas.indices { try fold(at, LawHistory.foldSteps + 8 * step.number + 4 * turn + at) }
                try hearOfAll()
            }
        }
    }

    private mutating func restart(_ at: Int, _ loss: Loss) throws(LawFailure) {
        report.restarts += 1
        let identity = replicas[at].identity
        (ended[identity], ended[identity.ordered]) = (round, round)
        replicas[at].identity = ReplicaID(member: identity.member, incarnation: identity.incarnation.next)
        (replicas[at].counter, replicas[at].orderedCounter) = (0, 0)
        switch loss {
        case .nothing: tell(at) { "\($0.name(at)) restarts" }
        case .tail:
            (replicas[at].state, replicas[at].known) = replicas[at].durable
            tell(at) { "\($0.name(at)) restarts without what it has told nobody" }
        case .everything:
            replicas[at].state = State()
            tell(at) { "\($0.name(at)) restarts without what it had" }
        }
        guard loss == .everything else { return }
        for from in replicas.indices where from != at {
            try take(replicas[from].state, of: from, at) { "\($0.name(at)) is refilled by \($0.name(from))" }
        }
    }

    private mutating func rest() throws(LawFailure) {
        round += 1
        try hearOfAll()
    }

    private mutating func hearOfAll(without absent: Int? = nil) throws(LawFailure) {
        let present = replicas.indices.filter { $0 != absent }
        for _ in 0 ..< 2 {
            for from in present {
                replicas[from].tell()
                for to in present where to != from && replicas[to].known[from] != replicas[from].state.seen {
                    try take(replicas[from].state, of: from, to, nil)
                }
            }
        }
        tell { world in
            let values = present.map {
                world.name($0) + " " + world.show(world.replicas[$0].state.object)
            }
            return (absent.map { "without \(world.name($0)), " } ?? "") + "all hear of all  →  "
                + values.joined(separator: ", ")
        }
    }

    private mutating func perform(
        _ operation: T.Operation, _ at: Int, _ step: Int, context slot: Int?, id: OperationID?, clock: Int
    ) throws(LawFailure) {
        if encoded.operations.insert(operation).inserted { try checkCodec(operation) }
        try catchUpToOrder(at)
        let context = slot.flatMap { contexts[$0] }
        let occasion = Occasion(
            minter: replicas[at].next.replica, observed: context?.object.context,
            now: WallTime(milliseconds: Int64(clock)), id: id)
        var event = try event(of: operation, at, occasion)
        if event == .behind, let context {
            guard try takeIn(context, at) else { return }
            event = try self.event(of: operation, at, occasion)
        }
        switch event {
        case .behind: throw LawFailure(.operation, "\(operation) finds \(name(at)) behind what it has seen")
        case .refused: report.refusals += 1
        case .repeated: report.repeats += 1
        case .event(let event):
            try mint(event, .operation(operation), at, step, context, id: id, occasion.now) {
                "\($0.name(at)) performs \($0.show(operation))" + (id.map { " as \($0)" } ?? "")
                    + (context == nil ? "" : " on context \((slot ?? 0) + 1)")
            }
        }
    }

    private mutating func catchUpToOrder(_ at: Int) throws(LawFailure) {
        guard replicas[at].orders else { return }
        try take(lastOrdered, of: nil, at) { "\($0.name(at)) takes in the last ordered command" }
    }

    /// An ordered command is durable at a majority before it shows.
    private mutating func choose(at: Int) throws(LawFailure) {
        let acceptor = (at + 1) % replicas.count
        lastOrdered = replicas[at].state
        try take(lastOrdered, of: nil, acceptor) { "\($0.name(acceptor)) accepts it" }
        for owner in [at, acceptor] { replicas[owner].tell() }
    }

    /// The client has but the context: what it stands for comes from a replica, or is lost. False if it is lost.
    private mutating func takeIn(_ context: State, _ at: Int) throws(LawFailure) -> Bool {
        if isTooOld(context) {
            report.refusals += 1
            return false
        }
        report.behind += 1
        try take(context, of: nil, at) { "\($0.name(at)) takes in what the client had seen" }
        return true
    }

    private enum Outcome: Equatable {
        case event(CausalEvent)
        case repeated, refused, behind
    }

    private func event(of operation: T.Operation, _ at: Int, _ occasion: Occasion) throws(LawFailure) -> Outcome {
        let object = replicas[at].state.object
        let outcome = try event(of: operation, on: object, at, occasion)
        guard at == 0, try event(of: operation, on: paged(object), at, occasion) != outcome else { return outcome }
        throw LawFailure(.labels, "\(show(operation)) does something else at \(name(at)) where its object has labels")
    }

    /// As a node keeps a large object. Only the first replica's operations and folds are tried so: replicas are alike, and it takes time.
    private func paged(_ object: CausalObject) -> CausalObject {
        var object = object
        object.page(by: T.self)
        return object
    }

    private func event(
        of operation: T.Operation, on object: CausalObject, _ at: Int, _ occasion: Occasion
    ) throws(LawFailure) -> Outcome {
        do throws(TypeFault) {
            let event = try T.event(of: operation, on: object, first: replicas[at].next, occasion)
            return event.map { .event($0) } ?? .repeated
        } catch {
            switch error {
            case .behind: return .behind
            case .refused, .unmet, .demands, .elsewhere: return .refused
            case .malformed, .unknownType: throw LawFailure(.operation, "\(show(operation)): \(error)")
            }
        }
    }

    private mutating func delete(_ at: Int, _ step: Int, context slot: Int?) throws(LawFailure) {
        try catchUpToOrder(at)
        let context = slot.flatMap { contexts[$0] }
        if outageFolding != nil, let context, !replicas[at].state.object.context.descends(context.object.context) {
            guard try takeIn(context, at) else { return }
        }
        let replica = replicas[at]
        guard
            (try? T.checkRemoval(context?.object.context, by: replica.identity.member, of: replica.state.object)) != nil
        else {
            report.refusals += 1
            return
        }
        let observed = context?.object.context ?? replica.state.object.context
        let event = CausalEvent(
            run: DotRun(replica.next), base: replica.state.object.context,
            dropped: replica.state.object.liveDots.filter { observed.covers($0) }, payloads: [], joined: observed)
        try mint(event, .delete, at, step, context, id: nil, WallTime(milliseconds: 0)) {
            "\($0.name(at)) deletes the key" + (context == nil ? "" : " on context \((slot ?? 0) + 1)")
        }
    }

    private mutating func fold(_ at: Int, _ step: Int, without absent: Int? = nil) throws(LawFailure) {
        let replica = replicas[at]
        let change: TypeChange?
        do throws(TypeFault) {
            change = try nextFold(at, without: absent)
        } catch {
            throw LawFailure(.operation, "the fold: \(error)")
        }
        guard let change else { return }
        let event: CausalEvent?
        do throws(TypeFault) {
            event = try change.event(
                on: replica.state.object, first: Dot(replica.identity, replica.counter + 1), observed: nil)
        } catch {
            throw LawFailure(.operation, "the fold: \(error)")
        }
        guard let event else { throw LawFailure(.fold, "a fold is never a repeat") }
        let before = try value(of: replica.state.object)
        report.folds += 1
        if absent != nil, event.dropped.count > 2 { report.outageFolds += 1 }
        try mint(event, .fold, at, step, nil, id: nil, WallTime(milliseconds: 0)) { "\($0.name(at)) folds" }
        let after = try value(of: replicas[at].state.object)
        if T.essence(of: before) != T.essence(of: after) {
            throw LawFailure(.fold, "the value was \(show(before)), after the fold it is \(show(after))")
        }
    }

    private func nextFold(_ at: Int, without absent: Int?) throws(TypeFault) -> TypeChange? {
        let minter = replicas[at].identity
        let object = at == 0 ? paged(replicas[at].state.object) : replicas[at].state.object
        let isSettled = { self.isSettled($0, at, without: absent) }
        if let absent {
            let outage = Outage(
                minter: minter, absent: [replicas[absent].identity.member],
                nextOrdered: replicas[at].orderedCounter + 1, isSettled: isSettled)
            return try outageFolding?.fold(object, during: outage)
        }
        var occasion = FoldOccasion(minter: minter, closedBefore: round, isSettled: isSettled, isOver: isOver)
        occasion.retention = IDRetention(now: WallTime(milliseconds: 0), round: round, milliseconds: 0)
        return try T.fold(object, occasion)
    }

    /// Whether everybody has the dot's event, and this replica all that they had by then.
    private func isSettled(_ dot: Dot, _ at: Int, without absent: Int?) -> Bool {
        guard let number = minted.values.first(where: { $0.event.run.dots.contains(dot) })?.number else { return false }
        return replicas.indices.allSatisfy { $0 == at || $0 == absent || replicas[at].known[$0].contains(number) }
    }

    /// Whether nothing of an earlier life is under way any more, but what some replica has.
    private func isOver(_ life: ReplicaID) -> Bool { ended[life].map { $0 < round } ?? false }

    /// Whether an event can arrive nowhere any more.
    private func isTooOld(_ event: PastEvent<T.Operation>) -> Bool {
        isOver(event.minter)
            && (named.contains(event.number) || !replicas.contains { $0.state.seen.contains(event.number) })
    }

    private func isTooOld(_ state: State) -> Bool {
        events.contains { state.seen.contains($0.number) && isTooOld($0) }
    }

    private mutating func mint(
        _ event: CausalEvent, _ deed: PastEvent<T.Operation>.Deed, _ at: Int, _ step: Int, _ context: State?,
        id: OperationID?, _ now: WallTime, _ line: (Self) -> String
    ) throws(LawFailure) {
        let before = replicas[at].state
        for dot in event.dropped where !before.object.holds(dot) {
            throw LawFailure(.operation, "\(line(self)) drops \(name(dot)), which is not live")
        }
        guard T.apply(event, to: &replicas[at].state.object) == .applied else {
            throw LawFailure(.operation, "\(line(self)) cannot be applied where it was minted")
        }
        let number = events.count
        events.append(
            PastEvent(
                number: number, deed: deed, minter: event.run.replica, dot: event.run.first, id: id, now: now,
                seen: before.seen, observed: context?.seen ?? before.seen, hasContext: context != nil))
        let isOrdered = event.run.replica.isOrdered
        let last = event.run.last.counter
        if isOrdered { replicas[at].orderedCounter = last } else { replicas[at].counter = last }
        replicas[at].state.seen.insert(number)
        if !event.joined.isEmpty, let context {
            named.formUnion(context.seen.subtracting(before.seen))
            replicas[at].state.seen.formUnion(context.seen)
        }
        minted[step] = Minted(event: event, number: number, before: before, after: replicas[at].state)
        report.events += 1
        tell(at) { "\(line($0)): " + event.run.dots.map($0.name).joined(separator: ", ") }
        try checkState(at)
        if isOrdered { try choose(at: at) }
    }

    /// `at` takes in a whole state, of replica `of` if it is known whose.
    private mutating func take(_ state: State, of: Int?, _ at: Int, _ line: ((Self) -> String)?) throws(LawFailure) {
        try checkMerge(replicas[at].state.object, state.object)
        let joined = replicas[at].state.object.merged(with: state.object)
        replicas[at].state.object = joined
        T.settle(&replicas[at].state.object)
        replicas[at].state.seen.formUnion(state.seen)
        if let of { replicas[at].known[of].formUnion(state.seen) }
        report.merges += 1
        if let line { tell(at, line) }
        try checkState(at)
        guard replicas[at].state.object.siblings.count < joined.siblings.count else { return }
        var labelled = paged(joined)
        T.settle(&labelled)
        let dropped = joined.siblings.lacking(in: labelled.siblings)
        if labelled != replicas[at].state.object || dropped.contains(where: { $0.label(by: T.self).kinds == 0 }) {
            throw LawFailure(.labels, "what is settled at \(name(at)) is not found by the kinds of its labels")
        }
    }

    private mutating func deliver(_ minted: Minted, _ to: Int) throws(LawFailure) {
        let before = replicas[to].state.object
        var object = before
        switch T.apply(minted.event, to: &object) {
        case .lacksBase:
            report.lackingBase += 1
            if object != before { throw LawFailure(.delta, "an event without its base changed \(name(to))") }
        case .known: if object != before { throw LawFailure(.delta, "a known event changed \(name(to))") }
        case .applied:
            report.deltas += 1
            tell {
                "the event \(minted.event.run.dots.map($0.name).joined(separator: ", ")) arrives alone at \($0.name(to))"
            }
            try checkDelta(minted, before, object)
            replicas[to].state.object = object
            replicas[to].state.seen.insert(minted.number)
            if !minted.event.joined.isEmpty {
                for event in events where minted.event.joined.covers(event.dot) {
                    replicas[to].state.seen.insert(event.number)
                }
            }
            try checkState(to)
        }
    }
}

/// The operations and values whose codec was checked.
struct EncodedBefore<T: Lawful> {
    var operations: Set<T.Operation> = []
    var values: Set<T.Value> = []
}

/// A breach on its way out of a step.
struct LawFailure: Error {
    let finding: LawFinding
    init(_ law: Law, _ what: String) { finding = LawFinding(law: law, what: what) }
}
