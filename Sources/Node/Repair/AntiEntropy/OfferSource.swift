// The sending side of anti-entropy: it looks up what the asker lacks, and answers in bounded batches.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore

/// An offer that is being read. Some records may lie on disk.
struct OfferInProgress {
    let pull: Pull
    let asker: MemberNumber
    /// The round in which the first object was read.
    let round: UInt64
    /// What is left to look up, the next key first.
    var keys: ArraySlice<(key: ObjectKey, dots: [Dot])>
    /// The asker lacks more events than one offer looks at.
    let isCut: Bool
    /// The asker lacks events that the index has forgotten.
    let isForgotten: Bool
    var items: [OfferedObject] = []
    var bytes = 0
}

/// Answers pulls.
final class OfferSource: RepairPart {
    let context: RepairContext
    private let questions: WaitingQuestions

    private static let dotsPerOffer = 1_024

    init(_ context: RepairContext, _ questions: WaitingQuestions) {
        self.context = context
        self.questions = questions
    }

    /// - Parameter hasWaited: the budget has admitted the pull after a wait.
    func receive(_ pull: Pull, from member: MemberNumber, hasWaited: Bool = false, _ now: Now, _ effects: inout Effects)
    {
        if pull.epoch != layout.epoch {
            refuse(pull, .wrongEpoch, member, &effects)
        } else if !shares(pull.group, with: member) {
            refuse(pull, .notOwner, member, &effects)
        } else if service != .serving {
            refuse(pull, .notInSync, member, &effects)
        } else if hasWaited || questions.mayAnswer(.pull(pull), of: member, now, &effects) {
            collect(lookUp(pull, of: member), &effects)
        }
    }

    /// What the asker lacks, by key.
    private func lookUp(_ pull: Pull, of member: MemberNumber) -> OfferInProgress {
        let known = clocks[pull.group]
        let lacking = pull.handled.missing(from: known.clock)
        var keys: [(key: ObjectKey, dots: [Dot])] = []
        var places: [ByteBuffer: Int] = [:]
        var found = 0
        looking: for (replica, counters) in lacking.allRanges {
            for entry in known.index.entries(of: replica, in: counters) {
                if found == Self.dotsPerOffer { break looking }
                found += 1
                let dot = Dot(replica, entry.counter)
                if let place = places[entry.key] {
                    keys[place].dots.append(dot)
                } else if let key = ObjectKey(encoded: entry.key) {
                    places[entry.key] = keys.count
                    keys.append((key, [dot]))
                }
            }
        }
        let isCut = found == Self.dotsPerOffer
        // A successor does not have all that its clock names, so only an owner reports forgotten events.
        return OfferInProgress(
            pull: pull, asker: member, round: view.rounds.current, keys: keys[...], isCut: isCut,
            isForgotten: !isCut && view.owns(pull.group) && lacking.count > found)
    }

    private func collect(_ progress: consuming OfferInProgress, _ effects: inout Effects) {
        var progress = progress
        while let (key, _) = progress.keys.first, progress.bytes < Int(progress.pull.maxBytes),
            progress.items.isEmpty || context.budget.hasCredit(.exchange)
        {
            let result = store.get(progress.pull.group, key.bytes)
            if case .pending(let ticket) = result {
                return context.awaitLoad(ticket, progress.pull.group, key, then: .offer(progress))
            }
            guard add(result, to: &progress, &effects) else { return }
        }
        let isLast = progress.keys.isEmpty && !progress.isCut
        counters.offersMade += progress.items.count
        let status = Offer.Status.batch(progress.items, isLast: isLast, forgotten: isLast && progress.isForgotten)
        effects.append(
            .send(
                .offer(
                    Offer(exchange: progress.pull.exchange, epoch: layout.epoch, round: progress.round, status: status)),
                to: progress.asker))
    }

    func loaded(_ result: ReadResult, _ progress: OfferInProgress, isOvertaken: Bool, _ effects: inout Effects) {
        if isOvertaken { return refuse(progress.pull, .wrongEpoch, progress.asker, &effects) }
        var progress = progress
        if add(result, to: &progress, &effects) { collect(progress, &effects) }
    }

    /// Adds one record. Returns false if the offer was refused instead.
    private func add(_ result: ReadResult, to progress: inout OfferInProgress, _ effects: inout Effects) -> Bool {
        guard let (key, dots) = progress.keys.popFirst() else { return true }
        context.budget.spend(.exchange, bytes: result.size)
        switch (store.interpret(result, key, &effects), result) {
        // The other owners have what is lost here.
        case (.corrupt, _), (.pending, _): return true
        case (.object(let object), .found(let bytes))
        where dots.allSatisfy(object.holdsOrCovers) || omits(.provenEvents):
            let isSent = bytes.readableBytes <= settings.offerInlineBytes || progress.pull.wanted.contains(key)
            progress.items.append(
                OfferedObject(key: key, dots: dots, digest: object.digest, object: isSent ? bytes : nil))
            progress.bytes += key.bytes.readableBytes + 32 + (isSent ? bytes.readableBytes : 0)
            return true
        default:
            // The index names events of this key that its object does not know, so the object has gone back.
            effects.append(
                .note(.causalityFault(key, peer: progress.asker, text: "the own object has lost one of \(dots)")))
            refuse(progress.pull, .notInSync, progress.asker, &effects)
            replica.state.quarantine(&effects)
            return false
        }
    }

    private func refuse(_ pull: Pull, _ code: ErrorCode, _ member: MemberNumber, _ effects: inout Effects) {
        effects.append(
            .send(.offer(Offer(exchange: pull.exchange, epoch: layout.epoch, status: .refused(code))), to: member))
    }
}
