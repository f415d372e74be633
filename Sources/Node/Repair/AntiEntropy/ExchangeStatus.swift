// The anti-entropy part of a node's status: what is missing, between whom, and since when.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing

/// The state of anti-entropy at a node.
public struct ExchangeStatus: Equatable, Sendable {
    /// Handled events that some other owner may lack.
    public var indexedEvents = 0
    /// Events that other owners have advertised and this node lacks, summed over those owners.
    public var lackedEvents = 0
    /// Groups in which this node lacks events.
    public var lackingGroups = 0
    public var pullsUnderWay = 0
    /// The members that share a group with this node, by ascending number.
    public var peers: [PeerExchange] = []
    /// The groups in which this node lacks events, the worst first; at most `ExchangeStatus.maxMissing`.
    public var missing: [MissingEvents] = []
    /// The largest `inSyncAgo` of all peers; nil if this incarnation has never been in sync with one of them.
    public var inSyncAgo: TimeSpan?

    public static let maxMissing = 64
}

/// The state of anti-entropy with one other owner.
public struct PeerExchange: Equatable, Sendable {
    public var member: MemberNumber
    /// How many groups both own.
    public var groups = 0
    /// Events that the peer has advertised and this node lacks.
    public var lackedHere = 0
    /// Events that are durable here and not in the peer's last advert; some may be on their way. Without an advert: all events that some
    /// owner may lack.
    public var lackedThere = 0
    /// How long ago this node last had all that the live peer had advertised; nil if it never has in this incarnation.
    public var inSyncAgo: TimeSpan?
    /// For how long this node has lacked something that the peer has.
    public var lackingFor: TimeSpan?
}

/// What this node lacks of one owner's advert for one group.
public struct MissingEvents: Equatable, Sendable {
    public var group: Group
    public var member: MemberNumber
    public var events: Int
}

/// Since when a node has, or lacks, what the other owners have advertised. Only the status reads it.
struct SyncWatch {
    /// When this node last had all that this member had advertised, and saw it alive.
    private(set) var inSync: [MemberNumber: Instant] = [:]
    /// Since when this node has lacked something that this member has.
    private(set) var lacking: [MemberNumber: Instant] = [:]
    /// Members that were well at the last tick. A member that has just connected has not advertised everything yet.
    private var there: Set<MemberNumber> = []

    mutating func look(at members: [(member: MemberNumber, isThere: Bool)], lacked: Set<MemberNumber>, _ now: Instant) {
        for (member, isThere) in members {
            lacking[member] = lacked.contains(member) ? lacking[member] ?? now : nil
            if isThere, there.contains(member), !lacked.contains(member) { inSync[member] = now }
        }
        there = Set(members.filter(\.isThere).map(\.member))
    }
}

extension ExchangeStatus {
    init(of part: some RepairPart, _ watch: SyncWatch, at now: Instant) {
        self.init()
        var peers: [MemberNumber: PeerExchange] = [:]
        for group in part.layout.groups where part.view.owns(group) {
            let (known, before) = (part.clocks[group], missing.count)
            indexedEvents += known.index.count
            for member in part.view.otherOwners(of: group) {
                // A member that has advertised nothing may lack every indexed event.
                let heard = known.heard[member]?.clock
                let here = heard.map { known.clock.missing(from: $0).count } ?? 0
                var peer = peers[member, default: PeerExchange(member: member)]
                peer.groups += 1
                peer.lackedHere += here
                peer.lackedThere += heard.map { $0.missing(from: known.durable).count } ?? known.index.count
                peer.inSyncAgo = watch.inSync[member].map { max(.zero, now - $0) }
                peer.lackingFor = watch.lacking[member].map { max(.zero, now - $0) }
                peers[member] = peer
                lackedEvents += here
                if here > 0 { missing.append(MissingEvents(group: group, member: member, events: here)) }
            }
            if missing.count > before { lackingGroups += 1 }
        }
        missing.sort { ($1.events, $0.group, $0.member) < ($0.events, $1.group, $1.member) }
        missing.removeLast(max(0, missing.count - Self.maxMissing))
        self.peers = peers.values.sorted { $0.member < $1.member }
        let ages = self.peers.map(\.inSyncAgo)
        inSyncAgo = ages.contains(nil) ? nil : ages.compactMap(\.self).max()
    }
}
