// The Paxos acceptor: what a voter has promised and accepted for the version that is being decided. The caller makes this state durable
// before it sends an answer.

import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore

/// A voter's memory. LayoutChain.swift explains why it must include all that the voter has said.
struct Votes: Equatable {
    /// The version that is being decided: the one after the newest that is known here.
    private(set) var version: Epoch
    /// The voter takes part in no ballot below this one.
    private(set) var promised = Ballot.none
    private(set) var pledge = Pledge()
    /// Whether this is all that the member has ever said of this version and of later ones. False for a store that was lost.
    private(set) var isWhole: Bool

    init(version: Epoch, isWhole: Bool) {
        self.version = version
        self.isWhole = isWhole
    }

    /// The memory of a voter that lost its vote before the era of `version` began, so that none of its stores has voted in that era.
    init(regainedAt version: Epoch) {
        self.init(version: version, isWhole: true)
        // This is above every restoration that other voters remember of earlier eras.
        pledge.restored = Restoration(epoch: version.eraStart, ballot: .none)
    }

    /// Whether the voter may answer: it remembers all that it has said of this version, or its vote was restored.
    var canVote: Bool { isWhole || isRestored }
    /// Whether a majority of the other voters has reported what this voter may have said of this version, or knows that it does not count.
    private(set) var isRestored = false

    /// Whether the version may have been decided with this voter's vote.
    var mayHaveAccepted: Bool { !canVote || pledge.accepted != nil }

    /// Moves on to `version`, of which this store has said nothing yet. The previous version is decided.
    /// - Parameter isFollowing: `version` directly follows the one that this voter knew, and has the same voters. A restored vote then
    ///   holds for it, and for all later versions, whoever decides them.
    mutating func begin(_ version: Epoch, voters: [MemberNumber], isFollowing: Bool) {
        guard version > self.version else { return }
        // The lost store cannot have known of the second version after the one in which the vote was restored, nor of a forced version.
        if isRestored, self.version > pledge.restored.epoch || version.era > self.version.era { isWhole = true }
        self.version = version
        promised = .none
        pledge.accepted = nil
        pledge.others.removeAll { !voters.contains($0.member) }
        if !isFollowing { isRestored = false }
    }

    /// Answers a prepare. A promise may be sent once `encoded()` is durable, and a refusal at once.
    mutating func answer(_ prepare: Prepare, from member: MemberNumber) -> Promised.Outcome {
        precondition(canVote && prepare.epoch == version, "\(prepare) while \(version) is decided")
        guard prepare.ballot >= promised else { return .refused(promised) }
        promised = prepare.ballot
        if prepare.restores {
            pledge.others.removeAll { $0.member == member }
            pledge.others.append(RestoredVoter(member, Restoration(epoch: version, ballot: prepare.ballot)))
            pledge.others.sort { $0.member < $1.member }
        }
        return .promised(pledge)
    }

    /// Accepts a layout, or returns the higher ballot that was promised.
    mutating func answer(_ accept: Accept) -> Ballot? {
        precondition(canVote && accept.epoch == version, "an accept of \(accept.epoch) while \(version) is decided")
        guard accept.ballot >= promised else { return promised }
        promised = accept.ballot
        pledge.accepted = AcceptedLayout(ballot: accept.ballot, layout: accept.layout)
        return nil
    }

    /// Restores a lost vote, after a majority of the other voters has promised `ballot` to this voter.
    mutating func restore(by ballot: Ballot, from pledges: [(member: MemberNumber, pledge: Pledge)]) {
        promised = ballot
        let accepted = pledges.compactMap(\.pledge.accepted).max { $0.ballot < $1.ballot }
        let told = pledges.flatMap { $0.pledge.others + [RestoredVoter($0.member, $0.pledge.restored)] }
        var others: [MemberNumber: Restoration] = [:]
        for other in pledge.others + told where other.restored > .none {
            others[other.member] = max(others[other.member] ?? .none, other.restored)
        }
        isRestored = true
        pledge = Pledge(
            accepted: accepted, restored: Restoration(epoch: version, ballot: ballot),
            others: others.keys.sorted().map { RestoredVoter($0, others[$0] ?? .none) })
        // Nothing was accepted: the version was not decided, and nobody has ever spoken of a later one.
        if accepted == nil { isWhole = true }
    }
}

extension Votes {
    /// The record in the store.
    func encoded() -> ByteBuffer {
        var out = ByteBuffer()
        out.writeField(1, varint: version.rawValue)
        out.writeField(2, varint: promised.number)
        out.writeField(3, fixed64: promised.nonce)
        out.writeField(4) { pledge.encode(into: &$0) }
        out.writeField(5, bool: isWhole)
        out.writeField(6, bool: isRestored)
        return out
    }

    /// Decodes a stored record. Throws if it is damaged, in which case the vote is lost.
    init(decoding record: ByteBuffer) throws(ProtobufError) {
        self.init(version: Epoch(0), isWhole: false)
        var reader = ProtobufReader(record)
        while try reader.next() {
            switch reader.field {
            case 1: version = Epoch(try reader.varint())
            case 2: promised.number = try reader.varint()
            case 3: promised.nonce = try reader.fixed64()
            case 4: pledge = try Pledge(decoding: reader.message())
            case 5: isWhole = try reader.bool()
            case 6: isRestored = try reader.bool()
            default: try reader.skip()
            }
        }
    }
}
