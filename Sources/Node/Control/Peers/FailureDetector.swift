// Feeds the membership protocol with what the node notices, and carries out what the protocol wants.
//
// A request costs the detector one field write: an answer is noted at its peer, and the membership hears of it with its next input.

import CoterieMembership
import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore

/// Owns the membership, and publishes the peers and the wall clocks.
final class FailureDetector: NodePart {
    let view: ClusterView
    private let events: EventQueue<ControlEvent>
    private var membership: MembershipMachine
    /// Some peer has answered since the membership was last told.
    private var hasUntoldAnswers = false
    private(set) var seesAllAlive = true

    init(_ view: ClusterView, _ events: EventQueue<ControlEvent>) {
        self.view = view
        self.events = events
        membership = MembershipMachine(
            me: view.node.me, members: view.layout.members.map(\.number), settings: view.node.settings.membership,
            seed: view.node.nonce, at: Instant(nanoseconds: 0))
    }

    /// Some members may be connected before the machine starts.
    func start(isRestart: Bool, _ now: Now, _ effects: inout Effects) {
        if isRestart {
            view.startUpGrace = StartUpGrace(unmet: Set(view.otherMembers), until: now.monotonic + settings.hintAfter)
            for member in view.otherMembers where view.isConnected(member) { meet(member, isSameIncarnation: false) }
        }
        tell(.start, now, &effects)
    }

    func connected(_ member: MemberNumber, nonce: UInt64, _ now: Now, _ effects: inout Effects) {
        meet(member, isSameIncarnation: view.peers[member]?.nonce == nonce)
        view.peers[member]?.nonce = nonce
        view.peers[member]?.isConnected = true
        view.peers[member]?.silentSince = nil
        // The membership would take up to a round of probes to tell this member the time.
        if !omits(.agreeingOnTime) { gossip(ByteBuffer(), to: member, now, &effects) }
        tell(.connected(member), now, &effects)
    }

    /// The member may have written without this node, unless the member is the one that has restarted.
    private func meet(_ member: MemberNumber, isSameIncarnation: Bool) {
        if view.startUpGrace?.unmet.remove(member) != nil || isSameIncarnation { events.append(.mayHaveMissedWrites) }
        if view.startUpGrace?.unmet.isEmpty == true { view.startUpGrace = nil }
    }

    func disconnected(_ member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        view.peers[member]?.isConnected = false
        tell(.disconnected(member), now, &effects)
    }

    /// Adds the members of a new layout, and forgets those that it leaves out.
    func followLayout(_ now: Now, _ effects: inout Effects) {
        for member in view.otherMembers where layout.member(member) == nil {
            view.peers[member] = nil
            view.clocks.forget(member)
        }
        let members = layout.members.map(\.number)
        for member in members where member != me && view.peers[member] == nil { view.peers[member] = Peer() }
        tell(.membersChanged(members), now, &effects)
        lookForDoubts()
    }

    // MARK: What requests notice

    /// Any word of a suspect counts as an answer: the membership then tells the suspect what it has to refute.
    @inline(__always)
    func heard(from member: MemberNumber, isReply: Bool, _ now: Now) {
        guard isReply || !seesAllAlive, var peer = view.peers[member], isReply || peer.status != .alive else { return }
        (peer.answeredAt, peer.silentSince) = (now.monotonic, nil)
        view.peers[member] = peer
        hasUntoldAnswers = true
    }

    func owesAnswer(_ member: MemberNumber, _ now: Now) {
        if view.peers[member]?.silentSince == nil { view.peers[member]?.silentSince = now.monotonic }
    }

    func requestsTimedOut(at members: [MemberNumber], _ now: Now, _ effects: inout Effects) {
        tell(nil, now, &effects)
        for member in members where view.peers[member] != nil { tell(.requestTimedOut(member), now, &effects) }
    }

    // MARK: Gossip

    func receive(_ gossip: Gossip, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        if view.peers[member] != nil {
            view.clocks.hear(gossip.wall, from: member, at: now.monotonic)
            if let news = view.clocks.news(at: now.monotonic) { effects.append(.note(news)) }
        }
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

    private func gossip(_ content: ByteBuffer, to member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        let gossip = Gossip(epoch: layout.epoch, content: content, wall: view.clocks.uncorrected(now))
        effects.append(.send(.gossip(gossip), to: member))
    }

    /// Tells the membership which peers have answered, and then the input, if there is one.
    func tell(_ input: MembershipInput?, _ now: Now, _ effects: inout Effects) {
        var wishes: [MembershipEffect] = []
        if exchange(&hasUntoldAnswers, with: false) {
            for member in view.otherMembers {
                guard let at = view.peers[member]?.answeredAt.take() else { continue }
                membership.handle(.answered(member, at: at), at: now.monotonic, into: &wishes)
            }
        }
        let refutations = membership.counters.refutations
        if let input { membership.handle(input, at: now.monotonic, into: &wishes) }
        // A node that was held dead has been sent no writes, although its connections stood.
        if membership.counters.refutations != refutations { events.append(.mayHaveMissedWrites) }
        var isChanged = false
        for wish in wishes {
            switch wish {
            case .send(let message, let member):
                var content = ByteBuffer(capacity: 128)
                message.encode(into: &content)
                gossip(content, to: member, now, &effects)
            case .setTimer(let instant): effects.append(.setTimer(.membership, at: instant))
            case .changed(let change):
                isChanged = true
                view.peers[change.member]?.status = change.to
                effects.append(.note(.memberChanged(change)))
            }
        }
        guard isChanged else { return }
        lookForDoubts()
        events.append(.peersChanged)
    }

    private func lookForDoubts() { seesAllAlive = membership.standings.allSatisfy { $0.status == .alive } }

    // MARK: Status

    var standings: [Standing] { membership.standings.filter { $0.member != me } }

    var status: MembershipStatus {
        MembershipStatus(
            counters: membership.counters, healthMultiplier: membership.healthMultiplier,
            refutation: membership.refutation, pendingNews: membership.pendingNews)
    }

    func peerStatus(at now: Instant) -> [PeerStatus] {
        standings.map { standing in
            let suspicion = membership.suspicion(of: standing.member)
            return PeerStatus(
                member: standing.member, state: standing.status, since: max(.zero, now - standing.since),
                cause: standing.cause, accusers: suspicion?.accusers ?? [],
                deadIn: suspicion.map { max(.zero, $0.deadline - now) }, isConnected: standing.isConnected,
                refutation: standing.refutation, clockAhead: view.clocks.lead(of: standing.member))
        }
    }

    func checkInvariants() {
        membership.checkInvariants()
        if view.isStopping { return }  // The membership has said goodbye, and follows nobody any more.
        for standing in standings {
            let peer = view.peers[standing.member]
            precondition(
                peer?.status == standing.status && peer?.isConnected == standing.isConnected,
                "the membership has \(standing), and requests see \(String(describing: peer))")
        }
    }
}
