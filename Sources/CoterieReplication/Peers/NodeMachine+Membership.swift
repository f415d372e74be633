// The node and its membership: what the node notices is told to it, what it wants is done.
//
// The data path tells it little, so that a request costs a field's write: answers and vain waits are noted at the peer,
// and passed on together when the membership is told anything else, at the latest at its own timer.

import CoterieMembership
import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore

extension NodeMachine {
    /// Tells the membership what has happened (nil: only what requests have noticed), and does what it wants.
    func tell(_ input: MembershipInput?, _ now: Now, _ effects: inout Effects) {
        var wishes: [MembershipEffect] = []
        if hasUntold { tellOfRequests(now, &wishes) }
        let refutations = membership.counters.refutations
        if let input { membership.handle(input, at: now.monotonic, into: &wishes) }
        // Who was taken for dead has been sent no writes, though its connections stood.
        if membership.counters.refutations != refutations { arrears.doubtAll() }
        var isChanged = false
        for wish in wishes {
            switch wish {
            case .send(let message, let member):
                var content = ByteBuffer(capacity: 128)
                message.encode(into: &content)
                let gossip = Gossip(epoch: layout.epoch, content: content, wall: clocks.uncorrected(now))
                effects.append(.send(.gossip(gossip), to: member))
            case .setTimer(let instant): effects.append(.setTimer(.membership, at: instant))
            case .changed(let change):
                isChanged = true
                peers[change.member]?.status = change.to
                effects.append(.note(.memberChanged(change)))
            }
        }
        guard isChanged else { return }
        lookForDoubts()
        // Whom requests wait for may be back, or given up.
        unpark(now, &effects)
        wakeHints(now, &effects)
    }

    /// Of the layout's members: one that it has left out is of no interest any more.
    func lookForDoubts() { someAreDoubtful = membership.standings.contains { $0.status != .alive } }

    /// Passes on what requests have noticed of peers.
    private func tellOfRequests(_ now: Now, _ wishes: inout [MembershipEffect]) {
        hasUntold = false
        for member in peers.keys {
            guard let peer = peers[member] else { continue }
            if let at = peer.answeredAt {
                peers[member]?.answeredAt = nil
                membership.handle(.answered(member, at: at), at: now.monotonic, into: &wishes)
            }
            if peer.hasTimedOut {
                peers[member]?.hasTimedOut = false
                membership.handle(.requestTimedOut(member), at: now.monotonic, into: &wishes)
            }
        }
    }

    /// A peer has answered a request.
    func hasAnswered(_ member: MemberNumber, _ now: Now) {
        peers[member]?.answers(at: now.monotonic)
        hasUntold = true
    }

    /// Somebody who is suspect or dead has said something: a reason to tell him what he has to refute.
    func hasSpoken(_ member: MemberNumber, _ now: Now) {
        guard let peer = peers[member], !peer.isAlive else { return }
        hasAnswered(member, now)
    }

    /// A request's time is up and this peer has not answered it.
    func hasTimedOut(_ member: MemberNumber) {
        guard member != me else { return }
        peers[member]?.hasTimedOut = true
        hasUntold = true
        hasNewTimeout = true
    }

    func receive(_ gossip: Gossip, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        // (A node that starts gossips before what it has read of its store is known to be durable.)
        if gossip.epoch != layout.epoch { hears(gossip.epoch, from: member, now, &effects) }
        if let wall = gossip.wall { compareClocks(wall, of: member, now, &effects) }
        guard gossip.content.readableBytes > 0 else { return }
        do throws(MembershipCodecError) {
            tell(.message(try MembershipMessage(decoding: gossip.content), from: member), now, &effects)
        } catch {
            effects.append(.note(.malformedGossip(member, "\(error)")))
        }
    }

    func unsent(_ gossip: Gossip, to member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        guard let message = try? MembershipMessage(decoding: gossip.content) else { return }
        tell(.unsent(message, to: member), now, &effects)
    }
}
