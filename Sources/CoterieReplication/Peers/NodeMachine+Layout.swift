// Epochs: every message between members carries one. An older one is refused with the newer layout; a newer one is
// learnt first, durably, before anything is done under it (INV 19).

import CoterieMembership
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import DequeModule
import NIOCore

extension NodeMachine {
    /// Takes a layout in the place of its own, where they are equal. Its tables are large: of a thousand simulated nodes all
    /// have the same ones.
    public func share(_ other: Layout) {
        if other == layout { layout = other }
    }

    /// Tells a member that speaks under an older epoch, once: what is lost is told again at the next tick of anti-entropy.
    func sendLayout(to member: MemberNumber, _ effects: inout Effects) {
        if layoutsTold.insert(member).inserted { answerWithLayout(member, &effects) }
    }

    func answerWithLayout(_ member: MemberNumber, _ effects: inout Effects) {
        effects.append(.send(.layoutReply(LayoutReply(layout: layout.encoded())), to: member))
    }

    /// Of so many members a newer layout is asked at once. In a large cluster nearly all speak under it at the same time, and
    /// each would send the whole.
    private static let mostAsked = 3

    /// Asks a member that speaks under a newer epoch, once, as above.
    ///
    /// - Parameter epoch: which one, where that is known; what is on its way to the disk is not asked for.
    func askForLayout(of member: MemberNumber, _ epoch: Epoch?, _ effects: inout Effects) {
        if let epoch, epoch <= learning { return }
        guard layoutsAsked.count < Self.mostAsked, layoutsAsked.insert(member).inserted else { return }
        effects.append(.send(.layoutRequest(LayoutRequest(epoch: layout.epoch)), to: member))
    }

    /// An answer's epoch: a newer one is asked for.
    func noteEpoch(_ epoch: Epoch, of member: MemberNumber, _ effects: inout Effects) {
        if epoch > layout.epoch { askForLayout(of: member, epoch, &effects) }
    }

    /// The layout that these bytes are; nil: none. A version comes from several members, and first as what is proposed: its
    /// tables take milliseconds to make, and are made once.
    func read(_ bytes: ByteBuffer) -> Layout? {
        if bytes == layout.encoded() { return layout }
        if let lastRead, lastRead.encoded() == bytes { return lastRead }
        guard let read = try? Layout(decoding: bytes) else { return nil }
        lastRead = read
        return read
    }

    /// A version came that was decided: recorded, and adopted when that cannot be forgotten unnoticed. Fences fall at the first word
    /// under it.
    func learn(_ reply: LayoutReply, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        guard let newer = read(reply.layout) else { return }
        if member == me { decidedHere = newer.epoch }
        guard newer.epoch > layout.epoch, newer.epoch > learning, newer.clusterName == layout.clusterName,
            newer.partitionCount == layout.partitionCount, !mustOutstay(newer, toldBy: member, &effects)
        else { return }
        if let objection = types.objection(to: newer) {
            effects.append(.note(.layoutRefused(newer.epoch, reason: objection)))
            return
        }
        newestTold = max(newestTold, newer.epoch)
        do throws(StorageFailure) {
            let change = MetadataChange(name: MetadataName.layout, value: newer.encoded())
            try engine.apply(Batch(metadata: [change]))
            learning = newer.epoch
            awaitTwice(change, then: .layout(newer))
        } catch {
            effects.append(.note(.writesRefused(error)))
        }
    }

    /// A member that this node does not know yet tells its layout, on a client's connection. It counts if it is newer, and names
    /// this node as the present one does. The peers are told in turn.
    func learn(announced reply: LayoutReply, _ now: Now, _ effects: inout Effects) {
        guard let newer = read(reply.layout), newer.epoch > max(layout.epoch, learning), let own = layout.member(me),
            let named = newer.member(me), (named.name, named.peer) == (own.name, own.peer)
        else { return }
        learn(reply, from: me, now, &effects)
    }

    /// The version is durable here: from now on everything is done under it.
    func adopt(_ newer: Layout, _ now: Now, _ effects: inout Effects) {
        guard newer.epoch > layout.epoch else { return }
        guard isNamed(in: newer, &effects) else { return }
        // What requests make of that they do under the layout of their plans: none goes on again before it has followed the newer one.
        let departed = peers.keys.filter { newer.member($0) == nil }
        for member in departed { disconnected(member, now, &effects) }
        tell(nil, now, &effects)
        endQuestions(now)
        let older = layout
        layout = newer
        lastRead = nil
        loads.epoch = newer.epoch
        layoutsTold = []
        layoutsAsked = []
        effects.append(.note(.layoutLearnt(newer.epoch)))
        effects.append(.adopt(newer))
        followMembers(without: departed, now, &effects)
        // In a new epoch everybody tells anew what it has, and how far it is.
        rounds.forgetAll()
        knowledge.forgetHeard()
        exchanges.restart()
        arrears.prolong()
        markers.disturb()
        for target in deliveries.keys.sorted() { interruptHints(to: target) }
        if beginTransition(after: older, now, &effects) || service != .serving {
            followWithRefill(&effects)
        } else {
            quarantine(&effects)  // The other owners have what it lacks.
        }
        forgetWhereAlone()
        reportRound(&effects)
        followWithRequests(now, &effects)
        receiveEarly(now, &effects)
        unparkListings(now, &effects)
        wakeHints(now, &effects)
        askForSlots(now, &effects)
        followWithChain(now, &effects)
    }

    /// Members that are new, and those that are gone.
    private func followMembers(without departed: [MemberNumber], _ now: Now, _ effects: inout Effects) {
        for member in departed {
            peers[member] = nil
            clocks.forget(member)
        }
        for member in otherMembers where peers[member] == nil { peers[member] = Peer() }
        tell(.membersChanged(layout.members.map(\.number)), now, &effects)
        lookForDoubts()
    }
}

// Messages of an epoch that is not known here yet wait until it is.
extension NodeMachine {
    /// Whether the message waits; false where there is no room: it is refused then, as one of an older epoch.
    func isEarly(
        _ epoch: Epoch, _ message: @autoclosure () -> Message, from member: MemberNumber, _ now: Now,
        _ effects: inout Effects
    ) -> Bool {
        guard epoch > layout.epoch else { return false }
        askForLayout(of: member, epoch, &effects)
        return early.add(message(), from: member, at: now.monotonic, mostBytes: settings.maxDiskBacklogBytes)
    }

    private func receiveEarly(_ now: Now, _ effects: inout Effects) {
        let waiting = early.waiting
        early = EarlyMessages()
        for (message, member, _) in waiting { receive(message, from: member, now, &effects) }
    }

    /// At each tick of anti-entropy: what may have been lost is said again, and what nobody waits for any more goes.
    func tendLayout(_ now: Now) {
        layoutsTold = []
        layoutsAsked = []
        early.forget(olderThan: settings.repairTimeout, at: now.monotonic)
    }
}
