// Connections that come and go, and who can be reached.

import CoterieMembership
import CoteriePrimitives
import CoterieRing
import CoterieWire

extension NodeMachine {
    /// Whether a request may count on this member now: there is a connection, and it is not dead. A suspect one counts,
    /// and is tried last where one of several is chosen.
    func isReachable(_ member: MemberNumber) -> Bool {
        guard let peer = peers[member] else { return false }
        return peer.isConnected && !peer.isDead
    }

    /// Whether a message to this member has a chance to leave now, whatever the membership holds of it: what is no
    /// request (layouts, properties, clocks, introductions) goes to the dead too, who may be wrongly held so.
    func isConnected(_ member: MemberNumber) -> Bool { peers[member]?.isConnected ?? false }

    /// Whether it is connected and nobody doubts that it lives.
    func isWell(_ member: MemberNumber) -> Bool {
        guard let peer = peers[member] else { return false }
        return peer.isConnected && peer.isAlive
    }

    /// It is asked something that nobody else is, or has let a request wait for others.
    func owesAnswer(_ member: MemberNumber, _ now: Now) {
        if peers[member]?.silentSince == nil { peers[member]?.silentSince = now.monotonic }
    }

    /// Whether it is well, and has not left this node without any answer for `hintAfter`. The membership alone cannot tell that: behind a
    /// link that passes nothing a member stays alive, since others reach it.
    func isResponsive(_ member: MemberNumber, _ now: Now) -> Bool {
        isWell(member) && peers[member]?.silentSince.map { now.monotonic - $0 < settings.hintAfter } ?? true
    }

    func connected(_ member: MemberNumber, nonce: UInt64, _ now: Now, _ effects: inout Effects) {
        guard var peer = peers[member] else { return }
        if peer.nonce != nonce { rounds.forget(member) }
        meet(member, inSameLife: peer.nonce == nonce)
        peer.nonce = nonce
        peer.isConnected = true
        peer.silentSince = nil
        peers[member] = peer
        tellTime(to: member, now, &effects)
        tell(.connected(member), now, &effects)
        greet(member, &effects)
        tellTransition(to: member, &effects)
        tellProgress(to: member, &effects)
        resume(member, nonce: nonce, now, &effects)
        resumeRefill(from: member, &effects)
        unpark(now, &effects)
        unparkListings(now, &effects)
        wakeHints(now, &effects)
        askForSlots(now, &effects)
        scheduleHandover(now, &effects)
        for update in properties.updates { effects.append(.send(.properties(update), to: member)) }
        for update in staging.updates { effects.append(.send(.stagedUpdate(update), to: member)) }
    }

    func disconnected(_ member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        guard isConnected(member) else { return }
        peers[member]?.isConnected = false
        tell(.disconnected(member), now, &effects)
        endQuestions(to: member, now)
        for slot in requests.ids { lost(member, for: slot, now, &effects) }
        interruptRefill(from: member)
        interruptTakeovers(from: member)
        layoutsTold.remove(member)
        layoutsAsked.remove(member)
        exchanges.giveUp(member)
        backgroundQueue.forget(member)
        interruptHints(to: member)
        listingsLost(member, now, &effects)
    }
}
