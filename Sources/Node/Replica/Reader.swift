// The replica's answers to other coordinators' reads. A read brings the digest of what its coordinator holds, and an equal replica
// only confirms that digest. All confirmations of a tick go to each coordinator in one message.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore

/// Answers fetches, context queries and inspections.
package final class Reader: NodePart {
    package let view: ClusterView
    private let store: LocalStore
    private let state: ServiceState
    private let disk: DiskHealth
    private let acceptors: AcceptorRecords
    /// Replies without content, each for all fetches of this tick that get the same answer.
    private var open: [(member: MemberNumber, reply: FetchReply)] = []

    /// One frame has to hold the reply to a context query.
    private static let mostContextEntries = 8 << 10
    /// And a reply to so many fetches.
    private static let mostInReply = 4_096

    init(
        _ view: ClusterView, _ store: LocalStore, _ state: ServiceState, _ disk: DiskHealth,
        _ acceptors: AcceptorRecords
    ) {
        self.view = view
        self.store = store
        self.state = state
        self.disk = disk
        self.acceptors = acceptors
    }

    /// Why this replica is not read now, whatever the key.
    package var objection: ErrorCode? { state.service != .serving ? .notInSync : disk.isBacklogged ? .overloaded : nil }

    private func objection(to group: Group, _ key: ObjectKey, epoch: Epoch) -> ErrorCode? {
        if let code = view.objection(to: group, key, epoch: epoch), code != .notOwner || !omits(.readsFromOwners) {
            return code
        }
        return objection
    }

    // MARK: Fetches

    func receive(_ fetch: Fetch, from member: MemberNumber, _ effects: inout Effects) {
        let (group, key) = (fetch.group, fetch.key)
        if let code = objection(to: group, key, epoch: fetch.epoch) {
            return answer(fetch, .refused(code), member, &effects)
        }
        switch acceptors.verdict(onReading: key, in: group, fetch.wait, floor: fetch.floor) {
        case .proceed: break
        case .wait: return acceptors.add(.fetch(fetch, from: member), in: group)
        case .refuse: return answer(fetch, .refused(.notInSync), member, &effects)
        }
        // A coordinator that sends a digest has checked the size of its own replica.
        if fetch.digest == nil, let allowance = fetch.allowance {
            let cost = store.cost(group, key, isWhole: fetch.abridgement == nil)
            if cost > allowance { return refuse(fetch, needing: cost, member, &effects) }
        }
        if let digest = fetch.digest, digest == store.engine.cachedDigest(group, key.bytes) {
            return answer(fetch, .same, member, &effects)
        }
        answerFromStore(fetch, member, &effects)
    }

    @inline(never)
    private func answerFromStore(_ fetch: Fetch, _ member: MemberNumber, _ effects: inout Effects) {
        let (group, key) = (fetch.group, fetch.key)
        if let part = fetch.abridgement?.projection?.part, store.hasSoundPages(group, key) {
            return answer(fetch, from: store.engine.excerpt(part.hashes, group, key.bytes), member, &effects)
        }
        // Pages pay only where entries are looked up.
        switch store.engine.find(
            group, key.bytes, pagedBy: { fetch.abridgement?.projection == nil ? nil : view.rule(of: key).labelling })
        {
        case .read(let result): answer(fetch, from: result, member, &effects)
        case .known(_, let digest) where digest == fetch.digest: answer(fetch, .same, member, &effects)
        case .known(let object, let digest):
            let abridged: FetchReply.Status? =
                switch fetch.abridgement {
                case .projection(let projection):
                    store.project(object, of: key, projection).map { .projection($0.encoded()) }
                case .delta(let seen): .delta(object.delta(beyond: seen, digest: digest))
                case nil: nil
                }
            answer(fetch, abridged ?? .object(object.encoded()), member, &effects)
        }
    }

    /// Answers from the stored bytes, without decoding the object.
    func answer(_ fetch: Fetch, from result: ReadResult, _ member: MemberNumber, _ effects: inout Effects) {
        switch result {
        case .pending(let ticket): return store.awaitLoad(ticket, fetch.group, fetch.key, .fetch(fetch, from: member))
        case .absent: return answer(fetch, .absent, member, &effects)
        case .found where fetch.abridgement?.projection?.part != nil:
            return answer(fetch, withPartOf: store.interpret(result, fetch.key, &effects), member, &effects)
        case .found(let bytes) where fetch.digest == nil: return answer(fetch, .object(bytes), member, &effects)
        case .found(let bytes):
            if let digest = try? CausalObject.digest(ofEncoded: bytes) {
                return answer(fetch, digest == fetch.digest ? .same : .object(bytes), member, &effects)
            }
        case .corrupt: break
        }
        _ = store.interpret(result, fetch.key, &effects)
        answer(fetch, .refused(.corrupt), member, &effects)
    }

    private func answer(_ fetch: Fetch, withPartOf local: LocalObject, _ member: MemberNumber, _ effects: inout Effects)
    {
        guard case .object(let object) = local else { return answer(fetch, .refused(.corrupt), member, &effects) }
        if object.digest == fetch.digest { return answer(fetch, .same, member, &effects) }
        let part = store.project(object, of: fetch.key, fetch.abridgement?.projection)
        answer(fetch, part.map { .projection($0.encoded()) } ?? .object(object.encoded()), member, &effects)
    }

    func answer(_ fetch: Fetch, with hints: HintContent, _ member: MemberNumber, _ effects: inout Effects) {
        answer(fetch, hints.object.map { .object($0.encoded()) } ?? .absent, member, &effects)
    }

    func answer(_ fetch: Fetch, _ status: FetchReply.Status, _ member: MemberNumber, _ effects: inout Effects) {
        if case .same = status { counters.digestHits += 1 }
        let (epoch, round) = (layout.epoch, view.rounds.current)
        let hasLosses = store.clocks.hasLosses(in: fetch.group)
        let handled = fetch.hasDetails ? store.clocks.handled(of: fetch.floor, in: fetch.group) : VersionVector()
        for place in max(0, open.count - 8) ..< open.count
        where open[place].member == member && open[place].reply.others.count < Self.mostInReply
            && open[place].reply.epoch == epoch && open[place].reply.round == round
            && open[place].reply.hasLosses == hasLosses && open[place].reply.status.isBare(as: status)
            && (handled.isEmpty ? open[place].reply.handled.isEmpty : open[place].reply.handled == handled)
        {
            if open[place].reply.others.isEmpty { open[place].reply.others.reserveCapacity(Prefetch.keysAtOnce) }
            return open[place].reply.others.append(fetch.exchange)
        }
        reply(to: fetch, status, handled: handled, member, &effects)
    }

    @inline(never)
    private func reply(
        to fetch: Fetch, _ status: FetchReply.Status, handled: VersionVector, _ member: MemberNumber,
        _ effects: inout Effects
    ) {
        var reply = FetchReply(
            exchange: fetch.exchange, epoch: layout.epoch, round: view.rounds.current,
            status: projected(status, for: fetch),
            handled: handled)
        reply.hasLosses = store.clocks.hasLosses(in: fetch.group)
        guard let bytes = reply.status.content?.readableBytes else { return open.append((member, reply)) }
        if let allowance = fetch.allowance, bytes > allowance { return refuse(fetch, needing: bytes, member, &effects) }
        effects.append(.send(.fetchReply(reply), to: member))
    }

    /// The part that was asked for, of a large object that had to be read or was made of hints.
    private func projected(_ status: FetchReply.Status, for fetch: Fetch) -> FetchReply.Status {
        guard let projection = fetch.abridgement?.projection, case .object(let bytes) = status,
            bytes.readableBytes >= settings.largeObjectBytes,
            let object = try? CausalObject(decoding: bytes), let part = store.project(object, of: fetch.key, projection)
        else { return status }
        return .projection(part.encoded())
    }

    /// Tells the coordinator how large the object is, so that it can defer the request.
    private func refuse(_ fetch: Fetch, needing bytes: Int, _ member: MemberNumber, _ effects: inout Effects) {
        var reply = FetchReply(
            exchange: fetch.exchange, epoch: layout.epoch, round: view.rounds.current, status: .refused(.overloaded))
        reply.storedBytes = UInt32(clamping: bytes)
        effects.append(.send(.fetchReply(reply), to: member))
    }

    func sendReplies(_ effects: inout Effects) {
        guard !open.isEmpty else { return }
        for (member, reply) in open { effects.append(.send(.fetchReply(reply), to: member)) }
        open.removeAll(keepingCapacity: true)
    }

    /// An object did not leave, because too much waits for that member. A refusal lets the coordinator ask another owner sooner.
    func unsent(_ reply: FetchReply, to member: MemberNumber, _ effects: inout Effects) {
        guard reply.status.content != nil else { return }
        var refusal = reply
        refusal.status = .refused(.overloaded)
        effects.append(.send(.fetchReply(refusal), to: member))
    }

    // MARK: Contexts

    /// Another owner is about to mint writes of these keys.
    func receive(_ query: ContextQuery, from member: MemberNumber, _ effects: inout Effects) {
        var (room, answers) = (Self.mostContextEntries, [ContextReply.Answer]())
        answers.reserveCapacity(query.rows.count)
        store.visit(query.rows, isWrite: false) { row in
            let context = room > 0 ? context(of: query.rows.key(of: row), in: row.group, epoch: query.epoch) : nil
            room -= context?.count ?? 0
            answers.append(ContextReply.Answer(request: row.exchange, context: context))
        }
        effects.append(.send(.contextReply(ContextReply(epoch: layout.epoch, answers: answers)), to: member))
    }

    /// Nil if this replica is not to be read, an ordered command may have written more, or the record is not in memory.
    private func context(of key: ObjectKey, in group: Group, epoch: Epoch) -> VersionVector? {
        guard objection(to: group, key, epoch: epoch) == nil,
            acceptors.verdict(onReading: key, in: group, .forAnyBatch) == .proceed
        else { return nil }
        if store.hasSoundPages(group, key) {
            if let known = store.knownObject(group, key) { return known.context }
            guard case .found(let head) = store.engine.engine.get(group, key.bytes) else { return nil }
            return StoredHead(decoding: head)?.context
        }
        return switch store.engine.find(group, key.bytes, pagedBy: { nil }) {
        case .known(let object, _): object.context
        case .read(.absent): VersionVector()
        case .read(.found(let bytes)): try? CausalObject.context(ofEncoded: bytes)
        case .read(.pending), .read(.corrupt): nil
        }
    }

    // MARK: Inspection

    /// Answers with the own record as it is, without a quorum or a repair. For `coterie explain`.
    func inspect(_ key: ObjectKey, for token: ReplyToken, _ effects: inout Effects) {
        guard let group = layout.group(of: key) else {
            let known = layout.bucketTypes.map(\.name).joined(separator: ", ")
            let text = "there is no bucket type \"\(String(buffer: key.type))\"; there are: \(known)"
            return reply(.failed(Failure(.unknownBucketType, text)), to: token, &effects)
        }
        if !view.owns(group) {
            reply(.failed(Failure(.notOwner, "this node owns no slot of the key")), to: token, &effects)
        } else if state.service != .serving {
            reply(.failed(Failure(.notInSync, "the replica is not in sync: it is being rebuilt")), to: token, &effects)
        } else {
            inspected(store.get(group, key.bytes), group, key, for: token, &effects)
        }
    }

    func inspected(
        _ result: ReadResult, _ group: Group, _ key: ObjectKey, for token: ReplyToken, _ effects: inout Effects
    ) {
        switch store.interpret(result, key, &effects) {
        case .pending(let ticket): store.awaitLoad(ticket, group, key, .inspect(token))
        case .corrupt: reply(.failed(Failure(.corrupt, "the record of the key is lost here")), to: token, &effects)
        case let local: reply(.object(local.known), to: token, &effects)
        }
    }
}

extension FetchReply.Status {
    /// Whether both are the same, and without content.
    @inline(__always)
    fileprivate func isBare(as other: Self) -> Bool {
        switch (self, other) {
        case (.same, .same), (.absent, .absent): true
        case (.refused(let code), .refused(let other)): code == other
        default: false
        }
    }
}
