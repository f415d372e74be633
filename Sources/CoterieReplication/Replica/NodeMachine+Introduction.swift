// Introductions: how a store learns whether its member has served before under another store, that is, whether what it
// should hold is lost.
//
// What must hold: **whoever has served is known, durably, to one member of every majority of the others that vouch.** A
// member serves only after a majority of the others has recorded it. A majority of the others meets that majority, so
// that a member whose store is lost finds somebody who tells it. But those who knew it may lose their stores as well,
// one after the other: a member that was lost therefore takes over what a majority of the others knows, before it
// serves and before it tells anybody "you are new".
//
// Where all others have answered or are asking themselves, nobody is left who could tell, and they would wait for each other for ever.
// Such a member then answers "you have served before", which is never wrong for the data: it costs a refill.
//
// And: **a store that was lost serves under no older layout than it had learnt.** Others have taken its word for that (the fence of a
// handover). That version was accepted by a majority of the voters, of which few may know that it is decided. So a majority of the other
// voters must say that they have accepted nothing; one that has sees to the end of it, and tells the result. Where voters have lost their
// votes none may be able to say so: then it is enough that all others have answered, for none of them holds that word any more.
//
// A founder whose store is lost starts with the first layout. If none of its members is left who knew it, it takes itself for new
// until it hears of a later one. So a store that serves, and has missed the first change of the layout, asks the members that it has
// not met.
//
// A store is named by the nonce of its first start. The same store may ask again, after a crash before it first served:
// it has lost nothing. Another store of a known member has.

import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore

extension NodeMachine {
    /// A majority of the other members has answered this life's introduction, and one of the other voters: a newer layout
    /// than this node has is known to few.
    var isAcquainted: Bool {
        // Asked with each answer: in a large cluster most of the time too few have come, and nobody need be counted.
        if layout.presentCount > 1, acquainted.count <= (layout.presentCount - 1) / 2 { return false }
        return acquainted.hasMost(of: witnesses) && acquainted.hasMost(of: otherVoters)
    }

    /// No newer layout than this node has was known to the store that it has lost, or nobody else knows one.
    var knowsNewestLayout: Bool { acceptedNothing.hasMost(of: otherVoters) || acquainted.isSuperset(of: witnesses) }

    var otherVoters: [MemberNumber] { layout.voters.filter { $0 != me } }

    /// Who can tell whether this member is new: all others but those that are lost for ever.
    var witnesses: [MemberNumber] {
        layout.members.filter { $0.number != me && $0.standing != .lost }.map(\.number)
    }

    /// The members that are known here, this one included once it has served.
    var acquaintances: [KnownStore] {
        layout.members.compactMap { member in
            let name = member.number == me ? MetadataName.store : MetadataName.known(member.number)
            guard member.number != me || service == .serving || service == .refilling else { return nil }
            return engine.metadata(name)?.getInteger(at: 0).map { KnownStore(member.number, store: $0) }
        }
    }

    /// Introduces this node to a peer, where it still needs to.
    func greet(_ member: MemberNumber, _ effects: inout Effects) {
        guard isConnected(member), isAwaited(member),
            let store: UInt64 = engine.metadata(MetadataName.store)?.getInteger(at: 0)
        else { return }
        effects.append(.send(.introduce(Introduce(epoch: layout.epoch, store: store)), to: member))
    }

    /// Whether its answer is missing, or another one is needed of it.
    private func isAwaited(_ member: MemberNumber) -> Bool {
        if service == .serving { return mayBeLostUnawares && engine.metadata(MetadataName.known(member)) == nil }
        guard service != .starting else { return false }
        guard acquainted.contains(member) else { return true }
        return service == .refilling && !acceptedNothing.contains(member) && layout.voters.contains(member)
            && !knowsNewestLayout
    }

    /// A store that has lost its vote once is known to be another than the member's first: that tells nothing new.
    private var mayBeLostUnawares: Bool {
        transition.hasMissedFirstChange && chain.voteLoss == 0 && chain.votes?.pledge.restored == Restoration.none
    }

    /// Another layout came before this node served: what was answered under the old one counts no more, so that whoever
    /// comes to serve has the newest layout of a majority.
    func reintroduce(_ effects: inout Effects) {
        guard service == .introducing || service == .refilling else { return }
        (acquainted, acceptedNothing, unanswered) = ([], [], [])
        for member in peers.keys { greet(member, &effects) }
    }

    /// Another member asks whether it is known.
    func receive(_ introduce: Introduce, from member: MemberNumber, _ effects: inout Effects) {
        if introduce.epoch < layout.epoch { sendLayout(to: member, &effects) }
        let name = MetadataName.known(member)
        let known: UInt64? = engine.metadata(name)?.getInteger(at: 0)
        var first = known ?? introduce.store
        // Whoever was lost itself does not know yet whom it knew. It is asked again.
        if known == nil, service == .refilling || service == .starting && storeIsDoubtful, !isAcquainted {
            unanswered.insert(member)
            guard witnesses.allSatisfy({ acquainted.contains($0) || unanswered.contains($0) }) else { return }
            first = ~introduce.store  // Some other.
        }
        do throws(StorageFailure) {
            if known == nil {
                try engine.apply(Batch(metadata: [MetadataChange(name: name, value: ByteBuffer(integer: first))]))
            }
            barriers.await(.introduced(member, knownBefore: first != introduce.store), .durable)
        } catch {
            effects.append(.note(.writesRefused(error)))  // No answer: it asks again.
        }
    }

    func receive(
        _ reply: IntroduceReply, from member: MemberNumber, _ now: Now, _ effects: inout Effects
    ) {
        if service == .serving, mayBeLostUnawares, reply.knownBefore {
            loseVotes(now, &effects)
            return quarantine(&effects)
        }
        guard service == .introducing || service == .refilling else { return }
        // Before it serves it knows the newest layout that a majority of the others has: it asks again under that.
        noteEpoch(reply.epoch, of: member, &effects)
        guard reply.epoch <= layout.epoch else { return }
        do throws(StorageFailure) {
            // Applied before the mark that it serves, and so durable with it.
            try meet(reply.known)
        } catch {
            effects.append(.note(.writesRefused(error)))
            return
        }
        acquainted.insert(member)
        if !reply.mayHaveAccepted { acceptedNothing.insert(member) }
        rounds.introduced = max(rounds.introduced, reply.round)
        takeIntroducedRound(&effects)
        if service == .introducing {
            if reply.knownBefore {
                effects.append(.note(.quarantined))
                loseVotes(now, &effects)
                mark("refilling", thenAwait: nil, &effects)
                beginRefill(&effects)
            } else if isAcquainted {
                serve(&effects)
            }
        } else {
            askForMore(&effects)
        }
    }

    /// Records members that others have met. What is recorded already stays: the first store of each is the one that counts.
    private func meet(_ known: [KnownStore]) throws(StorageFailure) {
        let changes = known.compactMap { known -> MetadataChange? in
            let name = MetadataName.known(known.member)
            guard peers[known.member] != nil, engine.metadata(name) == nil else { return nil }
            return MetadataChange(name: name, value: ByteBuffer(integer: known.store))
        }
        if !changes.isEmpty { try engine.apply(Batch(metadata: changes)) }
    }
}

extension Set<MemberNumber> {
    /// Whether more than half of these are in it, or there are none.
    fileprivate func hasMost(of members: [MemberNumber]) -> Bool {
        members.isEmpty || members.count(where: contains) > members.count / 2
    }
}
