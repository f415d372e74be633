// Takes an operator's change of properties or of the staged changes to a majority of the voters, in two exchanges
// (Attiya, Bar-Noy and Dolev, "Sharing memory robustly in message-passing systems", 1995).
//
// What must hold:
// 1. An acknowledged change is durable at a majority of the voters, so it survives the loss of a node.
// 2. A change wins over every change that was acknowledged before it began, whatever the clocks say: the first exchange fetches them.
// 3. A change that fails before the second exchange has changed nothing. A later failure has an unknown outcome.

import CoterieCausality
import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore

/// Owns the operators' changes that wait for voters.
final class SettingsQuorum: NodePart {
    enum Change {
        case properties(PropertiesChange)
        case staging(StagingChange)

        /// As in `SettingsExchange`.
        fileprivate var bucket: ByteBuffer? {
            guard case .properties(let change) = self else { return nil }
            return change.bucket
        }
    }

    private struct Waiter {
        let change: Change
        let token: ReplyToken
        let deadline: Instant
        var exchange: UInt64 = 0
        var isApplied = false
        /// This node is among them once its own record is durable.
        var answered: [MemberNumber] = []
    }

    let view: ClusterView
    private let log: ControlLog
    private let properties: BucketOverrides
    private let staging: Staging
    private var waiters: [Waiter] = []
    private var exchanges: UInt64 = 0

    init(_ view: ClusterView, _ log: ControlLog, _ properties: BucketOverrides, _ staging: Staging) {
        (self.view, self.log, self.properties, self.staging) = (view, log, properties, staging)
    }

    // MARK: Asking

    func begin(_ change: Change, for token: ReplyToken, _ now: Now, _ effects: inout Effects) {
        let reachable = layout.voters.filter { $0 == me || view.isConnected($0) }
        guard isMajority(reachable) else { return refuse(token, noMajority(of: reachable), &effects) }
        waiters.append(Waiter(change: change, token: token, deadline: now.monotonic + settings.repairTimeout))
        if omits(.readingSettingsFirst) { return apply(waiters.count - 1, now, &effects) }
        ask(waiters.count - 1, &effects)
    }

    /// Asks again, since a connection may have broken, and ends what has waited too long.
    func tick(_ now: Now, _ effects: inout Effects) {
        for place in waiters.indices.reversed() {
            let waiter = waiters[place]
            guard now.monotonic >= waiter.deadline else {
                send(waiter, &effects)
                continue
            }
            fail(place, noMajority(of: waiter.answered), &effects)
        }
    }

    func giveUp(_ failure: Failure, _ effects: inout Effects) {
        for place in waiters.indices.reversed() { fail(place, failure, &effects) }
    }

    private func ask(_ place: Int, _ effects: inout Effects) {
        // An answer to an earlier start of this node must not count.
        exchanges += 1
        waiters[place].exchange = (log.store.number(MetadataName.nonce) ?? 0) &+ exchanges
        waiters[place].answered = []
        send(waiters[place], &effects)
        log.whenDurable(.settings(waiters[place].exchange, bucket: waiters[place].change.bucket, askedBy: me))
    }

    private func send(_ waiter: Waiter, _ effects: inout Effects) {
        let question = known(of: waiter.change.bucket, id: waiter.exchange, isAnswer: false)
        for voter in view.otherVoters where view.isConnected(voter) && !waiter.answered.contains(voter) {
            effects.append(.send(.settingsExchange(question), to: voter))
        }
    }

    private func count(_ member: MemberNumber, for exchange: UInt64, _ now: Now, _ effects: inout Effects) {
        guard let place = waiters.firstIndex(where: { $0.exchange == exchange }) else { return }
        if !waiters[place].answered.contains(member) { waiters[place].answered.append(member) }
        guard waiters[place].answered.contains(me), isMajority(waiters[place].answered) else { return }
        guard waiters[place].isApplied else { return apply(place, now, &effects) }
        reply(.stored(context: .init(), object: nil), to: waiters.remove(at: place).token, &effects)
    }

    private func apply(_ place: Int, _ now: Now, _ effects: inout Effects) {
        let isStored =
            switch waiters[place].change {
            case .properties(let change): properties.set(change, now, &effects)
            case .staging(let change): staging.stage(change, now, &effects)
            }
        guard isStored else { return fail(place, Failure(.readOnly, "the change could not be stored"), &effects) }
        waiters[place].isApplied = true
        ask(place, &effects)
    }

    private func fail(_ place: Int, _ failure: Failure, _ effects: inout Effects) {
        let waiter = waiters.remove(at: place)
        let outcome: Failure.Outcome = waiter.isApplied ? .unknown : .notApplied
        refuse(waiter.token, Failure(failure.code, failure.message, outcome: outcome), &effects)
    }

    private func isMajority(_ members: [MemberNumber]) -> Bool {
        layout.voters.count(where: members.contains) > layout.voters.count / 2
    }

    private func noMajority(of members: [MemberNumber]) -> Failure {
        let (voters, missing) = (layout.voters, layout.voters.filter { !members.contains($0) })
        return Failure(
            .insufficientReplicas,
            "this change needs \(voters.count / 2 + 1) of the members \(view.names(of: voters)), "
                + "but \(view.names(of: missing)) did not answer")
    }

    // MARK: Answering

    func receive(_ exchange: SettingsExchange, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        let isStored =
            exchange.bucket == nil
            ? staging.learn(exchange.staged, from: member, &effects)
            : properties.learn(exchange.properties, from: member, &effects)
        if exchange.isAnswer { return count(member, for: exchange.id, now, &effects) }
        // A node says nothing more after its last barrier.
        guard isStored, !view.isStopping else { return }
        log.whenDurable(.settings(exchange.id, bucket: exchange.bucket?.detached, askedBy: member))
    }

    /// The barrier of an exchange has ended.
    func isDurable(
        _ id: UInt64, bucket: ByteBuffer?, askedBy member: MemberNumber, unless failure: StorageFailure?, _ now: Now,
        _ effects: inout Effects
    ) {
        switch (member == me, failure) {
        case (true, nil): count(me, for: id, now, &effects)
        case (true, let failure?):
            guard let place = waiters.firstIndex(where: { $0.exchange == id }) else { return }
            fail(place, Failure(failure.code, "the change could not be stored: \(failure)"), &effects)
        case (false, nil):
            effects.append(.send(.settingsExchange(known(of: bucket, id: id, isAnswer: true)), to: member))
        case (false, _?): break  // The other member asks again.
        }
    }

    private func known(of bucket: ByteBuffer?, id: UInt64, isAnswer: Bool) -> SettingsExchange {
        guard let bucket else {
            return SettingsExchange(id: id, isAnswer: isAnswer, bucket: nil, staged: staging.updates)
        }
        return SettingsExchange(
            id: id, isAnswer: isAnswer, bucket: bucket, properties: view.properties.updates(of: bucket))
    }
}

extension ClusterView {
    /// Every member passes on what was new to it, so a change reaches each member that any path leads to.
    func passOn(_ message: Message, from sender: MemberNumber, _ effects: inout Effects) {
        for member in otherMembers where member != sender && isConnected(member) {
            effects.append(.send(message, to: member))
        }
    }
}
