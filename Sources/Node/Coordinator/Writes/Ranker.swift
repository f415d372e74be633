// An assignment ranks above all that its minter holds. So before it is minted, its owner asks the other owners for their contexts of
// the key, in one query for all writes of a tick. Usually the own object covers the answers, and the write goes on. Otherwise the
// objects of a majority are read and merged first. A write that returns its object does the same, so that the object is complete.
//
// What must hold: **a write whose receipt says `isRanked` was minted, once, over every write that a majority of the owners had
// acknowledged before it began.** Both majorities share an owner, which answers under the write's epoch. A write that needs a
// majority of owners waits for one. A write that fallbacks can acknowledge does not wait long, and is then ranked by the clock.
//
// Rejected: to mint at once, and again with a higher rank if an owner objects. One write would have two dots (INV 5).

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieWire
import NIOCore

/// Asks the other owners for their contexts before writes are minted.
final class Ranker: NodePart {
    private struct Query {
        let owner: MemberNumber
        /// The writes do not count on this owner, so the query may leave with the next message.
        let mayWait: Bool
        var query: ContextQuery

        /// One frame has to hold the query.
        var isFull: Bool { query.rows.count >= 1_024 || query.rows.bytes.readableBytes >= 64 << 10 }
    }

    let view: ClusterView
    private let acceptors: AcceptorRecords
    private let requests: RequestTable
    private let peers: Peers
    private var queries: [Query] = []
    /// Writes that may go on at the end of the tick, when the events that came with the answers are stored.
    private var ready: [UInt64] = []
    /// How many writes have begun to ask.
    private(set) var begun: UInt64 = 0

    init(_ view: ClusterView, _ acceptors: AcceptorRecords, _ requests: RequestTable, _ peers: Peers) {
        self.view = view
        self.acceptors = acceptors
        self.requests = requests
        self.peers = peers
    }

    /// Whether the write is to cover what a majority holds. A client that asks for a weaker quorum saves the round trip too.
    func wantsRank(_ coordination: Coordination) -> Bool {
        guard coordination.isWrite else { return false }
        let asked = coordination.plan.options.asked
        guard coordination.target != .none, asked.most * 2 > asked.n,
            !coordination.plan.options.isOrdered
        else { return false }
        return coordination.plan.options.returnBody || coordination.plan.options.overwrites
            // A TTL is an assignment to the key: it must replace the earlier one, and cover what was acknowledged.
            || coordination.request.options.ttl != nil && coordination.rule.isTyped
    }

    /// Whether this node is to ask for contexts now. A write that reads first learns them from that read.
    func mayAsk(_ coordination: Coordination, _ now: Now) -> Bool {
        guard coordination.ranking.stage == .unasked, wantsRank(coordination), peers.servesAsOwner(coordination),
            !coordination.request.operation.needsRead
        else { return false }
        let owners = coordination.plan.owners.count
        if coordination.owners(where: { $0 == me || view.isResponsive($0, now) }) * 2 > owners { return true }
        return !canDoWithoutMajority(coordination)
            && coordination.owners { $0 == me || view.isReachable($0) } * 2 > owners
    }

    /// Whether fallbacks could acknowledge the write while most owners are away.
    func canDoWithoutMajority(_ coordination: Coordination) -> Bool {
        let options = coordination.plan.options
        let owners = max(options.asked.primary, options.durableOwnersOnly ? options.asked.durable : 0)
        return owners * 2 <= options.asked.n && !coordination.plan.fallbacks.isEmpty
    }

    /// Asks the owners that the write will count on at once, and the others with the next message.
    func ask(_ coordination: Coordination, _ now: Now) {
        let owners = coordination.plan.owners
        begun += 1
        (coordination.asked, coordination.phase) = (now.monotonic, .ranking)
        // The own object counts as one answer, and may lack an ordered write that was answered.
        guard acceptors.verdict(onReading: coordination.key, in: coordination.plan.group, .forAnyBatch) == .proceed
        else {
            coordination.ranking.stage = .mustRead
            return markReady(coordination)
        }
        guard owners.count > 1, !omits(.ranks) else {
            coordination.ranking.stage = .answered
            return markReady(coordination)
        }
        coordination.ranking.stage = .asking
        let areAllQuick = peers.areQuick(owners, now)
        let preferred = peers.preferred(for: coordination.plan, handedOver: nil, areAllQuick: areAllQuick, now)
        let key = coordination.key
        for place in owners.indices where owners[place] != me && (areAllQuick || view.isReachable(owners[place])) {
            add(key, of: coordination, for: owners[place], mayWait: preferred.spares(place))
        }
        // A fallback stands in at once for an owner that is not well, so the write must not wait until `lookAt`.
        if !areAllQuick, canDoWithoutMajority(coordination) {
            requests.wake(coordination, at: requests.endOfCourtesy(coordination, from: now.monotonic))
        }
    }

    private func add(_ key: ObjectKey, of coordination: Coordination, for owner: MemberNumber, mayWait: Bool) {
        let place =
            queries.indices.last { queries[$0].owner == owner && queries[$0].mayWait == mayWait && !queries[$0].isFull }
            ?? queries.count
        if place == queries.count {
            let query = ContextQuery(epoch: layout.epoch, rows: KeyRows(capacity: 1 << 10))
            queries.append(Query(owner: owner, mayWait: mayWait, query: query))
        }
        queries[place].query.append(key, in: coordination.plan.group, for: coordination.id)
    }

    func sendQueries(_ effects: inout Effects) {
        guard !queries.isEmpty else { return }
        for query in queries {
            let message = Message.contextQuery(ContextQuery(epoch: layout.epoch, rows: query.query.rows))
            effects.append(query.mayWait ? .sendPatiently(message, to: query.owner) : .send(message, to: query.owner))
        }
        queries.removeAll(keepingCapacity: true)
    }

    /// - Parameter context: nil if the owner cannot tell or has gone away. A majority read then decides.
    func answered(_ id: UInt64, by member: MemberNumber, _ context: VersionVector?) {
        guard let coordination = requests[id], coordination.ranking.stage == .asking,
            let place = coordination.plan.owners.firstIndex(of: member)
        else { return }
        if let context {
            coordination.ranking.add(context, from: place, of: coordination.plan.owners.count)
        } else {
            coordination.ranking.stage = .mustRead
        }
        if coordination.ranking.stage != .asking { markReady(coordination) }
    }

    /// The owners have been silent for a share of the write's time. The write goes on without them, if it can.
    func ownersAreLate(_ coordination: Coordination) {
        guard coordination.ranking.stage == .asking, canDoWithoutMajority(coordination) else { return }
        for (place, owner) in coordination.plan.owners.enumerated() where !coordination.ranking.hasAnswered(place) {
            requests.noteOwedAnswer(of: owner)
        }
        coordination.ranking.giveUp()
        markReady(coordination)
    }

    func markReady(_ coordination: Coordination) {
        if ready.isEmpty { ready.reserveCapacity(Prefetch.keysAtOnce) }
        ready.append(coordination.id)
    }
    func takeReady() -> [UInt64] { ready.isEmpty ? [] : exchange(&ready, with: []) }
}
