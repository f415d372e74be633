// Durable before sent: whatever must wait for the disk is kept here until its barrier has completed.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire

/// What waits for a barrier. Acknowledgements are many, and copied with each step: what is larger is boxed.
enum AwaitingBarrier {
    /// The coordinator's own acknowledgements of writes that it carries.
    case ownWrites(Exchanges)
    /// Acknowledgements for another coordinator.
    case stores(Exchanges, to: MemberNumber, isPatient: Bool)
    /// The start nonce is durable: dots may be minted.
    case started
    /// This member's acquaintance is durable.
    case introduced(MemberNumber, knownBefore: Bool)
    /// The replica may serve, unless it has given up what it knows since (`Knowledge.giveUps`).
    case serving(giveUps: Int)
    indirect case layout(Layout)
    /// What an operator has asked for.
    case change(ReplyToken)
    /// An answer to a proposer of the next layout, which may be this node.
    indirect case vote(Message, to: MemberNumber)
    /// A record that has to be written a second time before anything follows from it.
    indirect case writtenOnce(MetadataChange, then: AwaitingBarrier)
    /// Events were handled that nobody waits for; they are told to the other owners once they are durable.
    case told
    /// Hints were removed, so many since the start.
    case hintsGone(UInt64)
    /// A clock was adopted with a complete scan.
    indirect case adopted(Group, PartitionClock)
    /// This member has reached a round.
    case round(UInt64)
    /// The acknowledgement of a slot whose former owner may not have learnt the layout yet.
    indirect case fenced(PartitionIndex, AwaitingBarrier)
    /// This member has a slot's content, as of that epoch.
    case takenOver(PartitionIndex, Epoch, attempt: UInt64)
    /// This member, as owner, has recorded that its successor has everything.
    indirect case handedOver(HandoverDone)
    /// The last one, before the process goes.
    case stopped

    /// How many things it is.
    fileprivate var count: Int {
        switch self {
        case .ownWrites(let all), .stores(let all, _, _): all.count
        default: 1
        }
    }
}

/// What waits, by how safe it wants to be.
struct Barriers {
    fileprivate struct Taken {
        let strength: BarrierStrength
        let waiting: [AwaitingBarrier]
        /// Where the journal of handled events ended.
        let journalEnd: UInt64
        let since: Instant
    }

    /// Stores that are answered alike.
    fileprivate struct Safe {
        let coordinator: MemberNumber
        let isPatient: Bool
        let strength: BarrierStrength
        var exchanges: Exchanges
    }

    /// Since the last tick's end, for the next barrier.
    fileprivate var forWritten: [AwaitingBarrier] = []
    fileprivate var forDurable: [AwaitingBarrier] = []
    /// For the next durable barrier, without asking for one before the timer `patience` fires; and whether that is set.
    fileprivate var patient: [AwaitingBarrier] = []
    fileprivate var isPatienceSet = false
    /// Under way.
    fileprivate var taken: [BarrierTicket: Taken] = [:]
    /// What has become safe, for each coordinator in one message at the tick's end.
    fileprivate var safe: [Safe] = []
    /// Whether something was applied that no durable barrier covers (`durability = interval`).
    fileprivate var isDirty = false

    /// Lets something wait until all that was applied so far is safe.
    mutating func await(_ waiting: AwaitingBarrier, _ strength: BarrierStrength, isPatient: Bool = false) {
        switch strength {
        case .written: forWritten.append(waiting)
        case .durable where isPatient: patient.append(waiting)
        case .durable: forDurable.append(waiting)
        }
        isDirty = true
    }

    fileprivate mutating func note(
        _ exchanges: Exchanges, of coordinator: MemberNumber, isPatient: Bool, _ strength: BarrierStrength
    ) {
        let last = safe.lastIndex {
            $0.coordinator == coordinator && $0.isPatient == isPatient && $0.strength == strength
        }
        if let last {
            safe[last].exchanges.append(exchanges)
        } else {
            safe.append(Safe(coordinator: coordinator, isPatient: isPatient, strength: strength, exchanges: exchanges))
        }
    }

    var areUnderWay: Bool { !taken.isEmpty }

    /// How many answers and other things wait for the disk, and since when the first.
    var underWay: (count: Int, since: Instant)? {
        taken.values.map(\.since).min().map { (taken.values.lazy.flatMap(\.waiting).reduce(0) { $0 + $1.count }, $0) }
    }

    fileprivate mutating func endPatience() {
        forDurable += patient
        patient.removeAll(keepingCapacity: true)
    }
}

extension NodeMachine {
    /// How safe a write is before it is acknowledged.
    func strength(forcedDurable: Bool) -> BarrierStrength {
        forcedDurable || settings.durability == .fsync ? .durable : .written
    }

    /// Takes one barrier for all that came in this tick, and hands out the disk's work.
    func tickEnded(_ now: Now, _ effects: inout Effects) {
        tendRoom(now, &effects)
        if !earlyEvents.isEmpty { retryEarlyEvents(now, &effects) }
        if !barriers.safe.isEmpty { acknowledgeSafe(&effects) }
        if rankings.hasWork || keyQueues.hasReleased { continueRankedWrites(now, &effects) }
        if !toItself.isEmpty { receiveFromItself(now, &effects) }
        if !confirmations.open.isEmpty { sendQuestions(now, &effects) }
        if isStopping, underWay == 0 { finishStopping(&effects) }
        if !barriers.forDurable.isEmpty {
            if !barriers.patient.isEmpty { barriers.endPatience() }
            takeBarrier(.durable, barriers.forDurable, now)
            barriers.forDurable.removeAll(keepingCapacity: true)
        } else if !barriers.patient.isEmpty, !barriers.isPatienceSet {
            barriers.isPatienceSet = true
            effects.append(.setTimer(.patience, at: now.monotonic + fsyncPatience))
        }
        if !barriers.forWritten.isEmpty {
            takeBarrier(.written, barriers.forWritten, now)
            barriers.forWritten.removeAll(keepingCapacity: true)
        }
        if !barriers.patient.isEmpty { engine.putOffWriting() }
        engine.tickEnded()
        while let work = engine.nextWork() { effects.append(.disk(work)) }
        lookAtDisk(now)
        hedgeLateReads(now, &effects)
        scheduleDeadlines(now, &effects)
        scheduleRetries(now, &effects)
        watch.look(at: service, isReadOnly: isReadOnly, isRefilling: refill != nil, now.monotonic)
        lookAtForeground(now)
    }

    private func receiveFromItself(_ now: Now, _ effects: inout Effects) {
        while !toItself.isEmpty {
            let messages = toItself
            toItself = []
            for message in messages { receive(message, from: me, now, &effects) }
        }
    }

    private func takeBarrier(_ strength: BarrierStrength, _ waiting: [AwaitingBarrier], _ now: Now) {
        barriers.taken[engine.barrier(strength)] = Barriers.Taken(
            strength: strength, waiting: waiting, journalEnd: knowledge.journalEnd, since: now.monotonic)
    }

    /// One timer serves all that begin to wait before it fires.
    func patienceIsOver() {
        barriers.isPatienceSet = false
        barriers.endPatience()
    }

    /// The next fsync of `durability = interval`.
    func flushInterval(_ now: Now, _ effects: inout Effects) {
        guard case .interval(let every) = settings.durability, !hasStopped else { return }
        if barriers.isDirty {
            barriers.isDirty = false
            takeBarrier(.durable, [], now)
        }
        effects.append(.setTimer(.flush, at: now.monotonic + every))
    }

    /// Takes back finished disk work.
    func completed(_ completion: DiskCompletion, _ now: Now, _ effects: inout Effects) {
        var events = Swift.exchange(&spareEvents, with: [])
        defer {
            events.removeAll(keepingCapacity: true)
            spareEvents = events
        }
        engine.complete(completion, into: &events)
        for event in events {
            switch event {
            case .barrierCompleted(let ticket):
                disk.writes.end()
                guard let taken = barriers.taken.removeValue(forKey: ticket) else { continue }
                if taken.strength == .durable { knowledge.isDurable(upTo: taken.journalEnd) }
                for one in taken.waiting { passed(one, taken.strength, now, &effects) }
                advertiseIfBusy(now, &effects)
            case .barrierFailed(let ticket, let failure):
                disk.writes.end()
                guard let taken = barriers.taken.removeValue(forKey: ticket) else { continue }
                for one in taken.waiting { failed(one, failure, now, &effects) }
            case .loaded(let ticket, let result):
                disk.reads.end()
                loaded(result, ticket, now, &effects)
            case .writableChanged(.writable):
                isReadOnly = false
                effects.append(.note(.writesAccepted))
                askForMore(&effects)
            case .writableChanged(.readOnly(let failure)):
                isReadOnly = true
                effects.append(.note(.writesRefused(failure)))
            case .faultFound(let fault):
                counters.faults += 1
                effects.append(.note(.recordCorrupt(fault)))
                if fault.extent == .unknownKeys {
                    hintsAreDoubtful(&effects)
                    loseVotes(now, &effects)
                    quarantine(&effects)
                }
            }
        }
    }

    func passed(
        _ waiting: AwaitingBarrier, _ strength: BarrierStrength, _ now: Now, _ effects: inout Effects
    ) {
        switch waiting {
        case .ownWrites(let slots):
            slots.visit { acknowledged($0, by: me, strength == .durable ? .durable : .stored, now, &effects) }
        case .stores(let exchanges, let coordinator, let isPatient):
            barriers.note(exchanges, of: coordinator, isPatient: isPatient, strength)
        case .started:
            takeRecordedRound()
            reportRound(&effects)
            nonceIsDurable(now, &effects)
            if !layout.isFirst { tellTransition(&effects) }
            askForSlots(now, &effects)
            stepRound(now, &effects)
        case .introduced(let member, let knownBefore):
            let reply = IntroduceReply(
                epoch: layout.epoch, knownBefore: knownBefore, known: acquaintances,
                round: max(recordedRound, rounds.introduced), mayHaveAccepted: chain.votes?.mayHaveAccepted ?? true)
            effects.append(.send(.introduceReply(reply), to: member))
        case .serving(let giveUps):
            guard giveUps == knowledge.giveUps else { break }
            // What was lost and has come back is not to be missed again at the next start.
            if service == .refilling { engine.requestCheckpoint() }
            service = .serving
            effects.append(.note(.serving))
            openVotes(now, &effects)
            advertise(knowledge.known, &effects)
            askForSlots(now, &effects)
            scheduleHandover(now, &effects)
        case .vote(let answer, let member): tellVote(answer, to: member, now, &effects)
        case .writtenOnce(let record, let waiting): writeAgain(record, then: waiting, now, &effects)
        case .told: break
        case .round(let round): reached(round, now, &effects)
        case .hintsGone(let removals): hints.areGone(upTo: removals)
        case .adopted(let group, let clock): knowledge.update(group) { $0.adoptedIsDurable(clock) }
        case .layout(let layout): adopt(layout, now, &effects)
        case .change(let token): reply(.stored(context: .init(), object: nil), to: token, &effects)
        case .fenced(let partition, let waiting): passedBeforeFence(partition, waiting, strength, now, &effects)
        case .takenOver(let partition, let epoch, let attempt): isTakenOver(partition, epoch, attempt, &effects)
        case .handedOver(let done): isHandedOver(done, now, &effects)
        case .stopped:
            hasStopped = true
            effects.append(.stopped)
        }
    }

    private func acknowledgeSafe(_ effects: inout Effects) {
        for safe in barriers.safe {
            var reply = StoreReply(
                exchange: safe.exchanges.first, epoch: layout.epoch, status: .stored(durable: safe.strength == .durable)
            )
            reply.others = safe.exchanges.others
            answer(reply, to: safe.coordinator, patiently: safe.isPatient, &effects)
        }
        barriers.safe.removeAll(keepingCapacity: true)
    }

    /// An answer to a store; this node may have asked itself.
    func answer(
        _ reply: StoreReply, to member: MemberNumber, patiently: Bool = false, _ effects: inout Effects
    ) {
        if member == me {
            toItself.append(.storeReply(reply))
        } else {
            effects.append(
                patiently ? .sendPatiently(.storeReply(reply), to: member) : .send(.storeReply(reply), to: member))
        }
    }

    func failed(
        _ waiting: AwaitingBarrier, _ failure: StorageFailure, _ now: Now, _ effects: inout Effects
    ) {
        switch waiting {
        case .ownWrites(let slots): slots.visit { acknowledged($0, by: me, .failed, now, &effects) }
        case .stores(let exchanges, let coordinator, _):
            exchanges.visit {
                let reply = StoreReply(exchange: $0, epoch: layout.epoch, status: .refused(failure.code))
                answer(reply, to: coordinator, &effects)
            }
        case .change(let token):
            reply(
                .failed(Failure(failure.code, "the change could not be stored: \(failure)", outcome: .unknown)),
                to: token, &effects)
        case .stopped:
            hasStopped = true
            effects.append(.stopped)
        case .started: startIsUnrecorded(failure, now, &effects)
        case .serving: markFailed = true  // Tried again.
        case .round: rounds.pending = nil  // Tried again at the next tick of anti-entropy.
        case .adopted(let group, let clock): unrecordedAdoptions.append((group, clock))
        case .fenced(_, let waiting), .writtenOnce(_, let waiting): failed(waiting, failure, now, &effects)
        case .layout: learning = layout.epoch  // It is told again.
        case .takenOver(let partition, _, _):
            // Tried again.
            if transition.takeovers[partition]?.isDone == false { transition.takeovers[partition]?.isAdopted = false }
        case .introduced, .told, .hintsGone, .handedOver, .vote: break  // Not durable, so it has not happened.
        }
    }

    private func reply(_ result: ClientResult, to token: ReplyToken, _ effects: inout Effects) {
        let receipt = Receipt(coordinator: me, epoch: layout.epoch)
        effects.append(.reply(token, ClientReply(result: result, receipt: receipt)))
    }
}

extension StorageFailure {
    /// The stable code that a client sees.
    var code: ErrorCode {
        switch self {
        case .diskFull: .diskFull
        case .io: .ioError
        case .valueTooLarge: .valueTooLarge
        case .keyTooLarge: .keyTooLarge
        }
    }
}
