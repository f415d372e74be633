// The replica answers the reads of other coordinators: with its object, or with its word that it has the same.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore

extension NodeMachine {
    /// A read of another coordinator.
    func receive(_ fetch: Fetch, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        if isEarly(fetch.epoch, .fetch(fetch), from: member, now, &effects) { return }
        counters.fetches += 1
        if let timeLeft = fetch.timeLeft, isOver(timeLeft, now) {
            // Nothing is read for it. That this node lives is told all the same, in a few bytes: a silent one is suspected.
            counters.expired += 1
            answer(fetch, .refused(.overloaded), member, &effects)
            return
        }
        if fetch.hints {
            answerFromHints(fetch, from: member, now, &effects)
            return
        }
        if let code = objection(toReading: fetch.group, fetch.key, epoch: fetch.epoch, from: member, &effects) {
            return answer(fetch, .refused(code), member, &effects)
        }
        let cost = engine.cost(fetch.group, fetch.key.bytes, isWhole: fetch.abridgement == nil)
        if refuses(fetch, needing: cost, from: member, &effects) { return }
        switch engine.find(
            fetch.group, fetch.key.bytes, pagedBy: { labelling(fetch.key, fetch.abridgement?.projection) })
        {
        case .read(let result): answerFetch(fetch, from: member, result, &effects)
        case .known(_, let digest) where digest == fetch.digest:
            counters.digestHits += 1
            answer(fetch, .same, member, &effects)
        case .known(let object, let digest):
            let less = abridged(object, digest, of: fetch.key, fetch.abridgement)
            answer(fetch, less ?? .object(object.encoded()), member, &effects)
        }
    }

    /// Reads of another coordinator, which has the keys itself.
    func receive(_ confirm: Confirm, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        if isEarly(confirm.epoch, .confirm(confirm), from: member, now, &effects) { return }
        counters.fetches += confirm.keys.count
        let isOver = isOver(confirm.timeLeft, now)
        if isOver { counters.expired += confirm.keys.count }
        var confirmed = Confirmed(exchange: confirm.exchange, epoch: layout.epoch, round: rounds.current)
        var room = Self.mostReturned
        for (place, key) in confirm.keys.enumerated() {
            // A key that many ask for at once is read once: of a large object that is all its bytes.
            if place > 0, key.digest == confirm.keys[place - 1].digest, key.key == confirm.keys[place - 1].key,
                key.partition == confirm.keys[place - 1].partition,
                confirmed.exceptions.last?.place != UInt32(place - 1)
            {
                if key.digest != 0 { counters.digestHits += 1 }
                continue
            }
            var status =
                isOver ? .refused(.overloaded) : compare(key, room: room, epoch: confirm.epoch, from: member, &effects)
            if case .same = status { continue }
            if let object = status?.content {
                if object.readableBytes <= room { room -= object.readableBytes } else { status = nil }
            }
            confirmed.exceptions.append(Confirmed.Exception(place: UInt32(place), status: status))
        }
        effects.append(.send(.confirmed(confirmed), to: member))
    }

    /// Another owner is about to mint writes of these keys.
    func receive(_ query: ContextQuery, from member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        if isEarly(query.epoch, .contextQuery(query), from: member, now, &effects) { return }
        var room = Self.mostContextEntries
        let answers = query.keys.map { asked in
            let context = room > 0 ? context(of: asked, epoch: query.epoch, for: member, &effects) : nil
            room -= context?.count ?? 0
            return ContextReply.Answer(request: asked.request, context: context)
        }
        let reply = ContextReply(epoch: layout.epoch, answers: answers, exchange: query.exchange)
        effects.append(.send(.contextReply(reply), to: member))
    }

    /// One frame has to hold the reply to a context query.
    private static let mostContextEntries = 8 << 10

    /// Nil where this replica is not to be read, or the record is not at hand.
    private func context(
        of asked: ContextQuery.Key, epoch: Epoch, for member: MemberNumber, _ effects: inout Effects
    ) -> VersionVector? {
        let group = group(of: asked.key, in: asked.partition)
        guard objection(toReading: group, asked.key, epoch: epoch, from: member, &effects) == nil else { return nil }
        switch engine.find(group, asked.key.bytes, pagedBy: { nil }) {
        case .known(let object, _): return object.context
        case .read(.absent): return VersionVector()
        case .read(.found(let bytes)):
            return bytes.withUnsafeReadableBytes { SoleObject($0)?.context }
                ?? (try? CausalObject.peekContextAndDots(bytes))?.context
        case .read(.pending), .read(.corrupt): return nil
        }
    }

    func group(of key: ObjectKey, in partition: PartitionIndex) -> Group {
        Group(partition: partition, n: UInt8(layout.typeIndex(of: key).map { layout.bucketTypes[$0].n } ?? 1))
    }

    /// Of objects that differ so many bytes are returned with the answer; others are asked for by themselves.
    private static let mostReturned = 64 << 10

    /// Nil where the record lies on disk, or what differs has plainly more bytes than there is `room` for.
    private func compare(
        _ key: Confirm.Key, room: Int, epoch: Epoch, from member: MemberNumber, _ effects: inout Effects
    ) -> FetchReply.Status? {
        let group = group(of: key.key, in: key.partition)
        if let code = objection(toReading: group, key.key, epoch: epoch, from: member, &effects) {
            return .refused(code)
        }
        switch engine.find(group, key.key.bytes, pagedBy: { labelling(key.key, key.abridgement?.projection) }) {
        case .read(let result):
            let status = status(of: result, key.key, comparedWith: key.digest, &effects)
            return key.digest == 0 && status == .absent
                ? .same : status.map { projected($0, of: key.key, key.abridgement?.projection) }
        case .known(_, key.digest):
            counters.digestHits += 1
            return .same
        case .known(let object, let digest):
            guard key.abridgement?.projection != nil || object.siblings.count <= room else { return nil }
            return abridged(object, digest, of: key.key, key.abridgement)
                ?? (object.payloadBytes > room ? nil : .object(object.encoded()))
        }
    }

    /// What does instead of a large object; nil where the asker needs the whole.
    private func abridged(
        _ object: CausalObject, _ digest: UInt64, of key: ObjectKey, _ wanted: Abridgement?
    ) -> FetchReply.Status? {
        switch wanted {
        case .projection(let projection): project(object, of: key, projection).map { .projection($0.encoded()) }
        case .delta(let seen): .delta(object.delta(beyond: seen, digest: digest))
        case nil: nil
        }
    }

    /// Pages pay where entries are looked up.
    private func labelling(_ key: ObjectKey, _ projection: Projection?) -> (any Labelling.Type)? {
        projection == nil ? nil : rule(of: key).labelling
    }

    private func objection(
        toReading group: Group, _ key: ObjectKey, epoch: Epoch, from member: MemberNumber, _ effects: inout Effects
    ) -> ErrorCode? {
        if let code = objection(to: group, key, epoch: epoch, from: member, &effects),
            code != .notOwner || !settings.omitted.contains(.readsFromOwners)
        {
            return code
        }
        return objectionToReading
    }

    /// Why this replica is not read now, whatever the key.
    var objectionToReading: ErrorCode? {
        guard service == .serving else { return .notInSync }
        return disk.isBacklogged ? .overloaded : nil
    }

    /// Answers from the stored bytes: the object is not taken apart.
    func answerFetch(
        _ fetch: Fetch, from member: MemberNumber, _ result: ReadResult, _ effects: inout Effects
    ) {
        if case .pending(let ticket) = result {
            loads.insert(.fetch(fetch, from: member), fetch.group, fetch.key, ticket)
        } else if let status = status(of: result, fetch.key, comparedWith: fetch.digest, &effects) {
            answer(fetch, status, member, &effects)
        }
    }

    /// What another coordinator is told of a record; nil while it is read.
    private func status(
        of result: ReadResult, _ key: ObjectKey, comparedWith digest: UInt64?, _ effects: inout Effects
    ) -> FetchReply.Status? {
        switch result {
        case .pending: return nil
        case .absent: return .absent
        case .corrupt(let fault):
            lost(key, fault, &effects)
            return .refused(.corrupt)
        case .found(let bytes):
            do throws(ObjectCodecError) {
                // No digest was sent, no digest is needed.
                guard let digest, try CausalObject.digest(ofEncoded: bytes) == digest else { return .object(bytes) }
                counters.digestHits += 1
                return .same
            } catch {
                _ = interpret(result, key, &effects)
                return .refused(.corrupt)
            }
        }
    }

    func answer(
        _ fetch: Fetch, _ status: FetchReply.Status, _ member: MemberNumber,
        _ effects: inout Effects
    ) {
        let status = projected(status, of: fetch.key, fetch.abridgement?.projection)
        if refuses(fetch, needing: status.content?.readableBytes ?? 0, from: member, &effects) { return }
        let reply = FetchReply(
            exchange: fetch.exchange, epoch: layout.epoch, round: rounds.current, status: status,
            handled: knowledge.handled(of: fetch.floor, in: fetch.group))
        effects.append(.send(.fetchReply(reply), to: member))
    }
}
