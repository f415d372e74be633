// Orders the commands whose answer depends on what their key held: Paxos with one kept ballot and one open batch for each group
// (docs/internals/ordered-commands.md). There is no log, lease or election, and no state for a key.
//
// What must hold: **nothing of a batch enters an object until a majority of the group's slots has accepted it.** So merging, hints,
// anti-entropy and the scrub know nothing of ordering.
//
// This file gives each input to its group, keeps the one timer, and answers the operator who resumes suspended groups.

import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieWire

/// The ordering machine of one node.
package final class OrderingMachine: NodePart {
    package let view: ClusterView
    package let events = EventQueue<OrderingEvent>()
    private let replica: Replica
    private let positions: PositionRule
    private let outbox = StepOutbox()
    private var groups = GroupTable<OrderedGroup>()
    /// The groups that wait for something.
    private var busy: Set<Group> = []
    /// The groups whose waiting commands are run at the end of the tick.
    private var runnable: [OrderedGroup] = []
    /// For when the timer `ordering` is set.
    private var timer: Instant?
    /// An operator's request, with the groups that it still waits for.
    private var resumption: (token: ReplyToken, groups: Set<Group>, deadline: Instant)?

    package init(_ view: ClusterView, _ replica: Replica, positions: PositionRule) {
        self.view = view
        self.replica = replica
        self.positions = positions
    }

    /// Whether `OrderingInput.tickEnding` has anything to do.
    package var hasTickWork: Bool { !runnable.isEmpty || !outbox.isEmpty }

    /// Whether commands wait, a batch is unapplied, an acceptor is to be restored, or a group is suspended.
    package var hasWork: Bool {
        !busy.isEmpty || !replica.acceptors.unsettled.isEmpty || !replica.acceptors.suspended.isEmpty
    }

    package func handle(_ input: OrderingInput, _ now: Now, _ effects: inout Effects) {
        guard !view.hasStopped else {
            if case .resume(let token) = input {
                refuse(token, Failure(.shuttingDown, "this node has stopped"), &effects)
            }
            runnable = []
            return outbox.removeAll()
        }
        switch input {
        case .command(let command):
            let group = self[command.group]
            group.holder.add(command)
            work(in: group, now, &effects)
        case .message(let message, let member):
            // Control has told the sender of an older epoch the newer layout. A batch that is chosen stays so in every epoch.
            let isCurrent = message.epoch == layout.epoch || omits(.ballotEpochs)
            for item in message.items where layout.has(item.group) && (isCurrent || item.step.isChosen) {
                let group = self[item.group]
                group.context.receive(item.step, from: member)
                work(in: group, now, &effects)
            }
        case .resume(let token): resume(for: token, now, &effects)
        case .connected(let member):
            outbox.repeats.forget(sentTo: member)
            forEachBusyGroup(now, &effects) { $0.holder.resend(to: member) }
        case .review:
            outbox.repeats.prune(at: now.monotonic)
            forEachBusyGroup(now, &effects) { $0.review(now) }
        case .reset:
            outbox.removeAll()
            for group in groups.values.sorted(by: { $0.context.group < $1.context.group }) {
                group.reset(now)
                if group.isBusy { noteBusy(group, true) }
            }
            forEachBusyGroup(now, &effects) { $0.review(now) }
        case .timer:
            timer = nil
            forEachBusyGroup(now, &effects) { $0.holder.checkTime(now) }
        case .tickEnding:
            for group in exchange(&runnable, with: []) {
                group.isRunnable = false
                group.context.inbox.append(.run)
                work(in: group, now, &effects)
            }
            outbox.send(under: layout.epoch, at: now.monotonic, &effects)
        case .sendSteps: outbox.send(under: layout.epoch, at: now.monotonic, &effects)
        case .loaded(let group, let key, let result):
            replica.store.pin(key, loaded: result, &effects)
            work(in: self[group], now, &effects)
        case .durable(let group, let vote, let failure):
            let group = self[group]
            group.acceptor.voteIsDurable(vote, failure)
            work(in: group, now, &effects)
        }
    }

    private subscript(group: Group) -> OrderedGroup {
        let place = groups.place(
            of: group, adding: OrderedGroup(GroupContext(group, view, replica, events, outbox, positions)))
        return groups.values[place]
    }

    /// Takes each suspended group over. The answer comes when a majority has recorded the end of each suspension.
    private func resume(for token: ReplyToken, _ now: Now, _ effects: inout Effects) {
        guard resumption == nil else {
            return refuse(token, Failure(.notInSync, "this node is resuming its groups already"), &effects)
        }
        let (suspended, deadline) = (replica.acceptors.suspended, now.monotonic + settings.proposalTimeout)
        guard !suspended.isEmpty else { return confirmChange(to: token, unless: nil, &effects) }
        resumption = (token, Set(suspended), deadline)
        for group in suspended.map({ self[$0] }) {
            group.holder.resume(until: deadline)
            work(in: group, now, &effects)
        }
    }

    private func resumingEnded(in group: Group, _ now: Now, _ effects: inout Effects) {
        resumption?.groups.remove(group)
        guard resumption?.groups.isEmpty == true, let (token, _, deadline) = resumption.take() else { return }
        guard now.monotonic >= deadline else { return confirmChange(to: token, unless: nil, &effects) }
        let text = "a majority of each suspended group's owners must answer, and some group has had none"
        refuse(token, Failure(.insufficientReplicas, text, outcome: .unknown), &effects)
    }

    private func noteBusy(_ group: OrderedGroup, _ isBusy: Bool) {
        guard exchange(&group.isNotedAsBusy, with: isBusy) != isBusy else { return }
        if isBusy { busy.insert(group.context.group) } else { busy.remove(group.context.group) }
    }

    private func forEachBusyGroup(_ now: Now, _ effects: inout Effects, _ body: (OrderedGroup) -> Void) {
        let unsettled = replica.acceptors.unsettled
        guard !busy.isEmpty || !unsettled.isEmpty else { return }
        for name in busy.union(unsettled).sorted() {
            let group = self[name]
            body(group)
            work(in: group, now, &effects)
        }
    }

    /// Lets the group do all that it can now, and notes what it then waits for.
    private func work(in group: OrderedGroup, _ now: Now, _ effects: inout Effects) {
        let due = group.work(now, &effects)
        noteBusy(group, group.isBusy)
        if resumption != nil, !group.holder.isResuming { resumingEnded(in: group.context.group, now, &effects) }
        if group.holder.canRun, group.context.inbox.isEmpty, !exchange(&group.isRunnable, with: true) {
            runnable.append(group)
        }
        guard let due, timer.map({ due < $0 }) ?? true else { return }
        timer = due
        effects.append(.setTimer(.ordering, at: due))
    }

    /// For the status: the groups in which commands are refused, or a majority read may have to wait.
    package func waiting(at now: Instant) -> [Waiting] {
        let lost = replica.acceptors.unsettled.count { replica.acceptors.isLost($0) && view.owns($0) }
        let overdue = busy.compactMap { groups[$0]?.acceptor.unappliedSince }.filter { now - $0 > settings.hintAfter }
        var all: [Waiting] = []
        if lost > 0 {
            let why = "what this node had accepted is lost, and all their other owners must answer"
            all.append(Waiting("ordered commands in \(lost) groups", why: why, since: replica.state.since, at: now))
        }
        let suspended = replica.acceptors.suspended.count
        if suspended > 0 {
            let why =
                "most of their owners had lost their state, so a lock could be won twice; to go on, run: "
                + "coterie cluster write-off --accept-loss"
            all.append(Waiting("ordering in \(suspended) suspended groups", why: why, since: nil, at: now))
        }
        if let since = overdue.min() {
            let why = "no majority of their owners has decided them, or this node cannot apply them"
            all.append(Waiting("\(overdue.count) ordered batches", why: why, since: since, at: now))
        }
        return all
    }
}

extension OrderingStep {
    fileprivate var isChosen: Bool { if case .chosen = self { true } else { false } }
}
