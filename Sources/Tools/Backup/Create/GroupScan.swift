// Reads one group from all who hold it, a stretch of keys at a time, and merges their objects.
//
// What must hold: **a stretch has every write that was acknowledged before the scan, and that an answering owner or hint has.**
//
//   - Hints are read before the owners. A hint that is delivered in between is at its owner by then.
//   - An owner counts only if it has answered for its hints. By then it has applied the ordered writes that it had accepted.
//   - A majority of the owners answers, all under one layout. So it meets every write quorum, also while slots move.
//   - A record that an owner has lost counts for nothing, and is never taken for absent.
//
// Also: **no value is saved beside the one that replaced it.** A copy that is read rounds later may have retired the entry that covers the
// value (docs/internals/retirement.md). So siblings count only if all their copies were read within two neighbouring rounds.

import CoterieAPI
import CoterieCausality
import CoterieCommandSupport
import CoterieConfig
import CoteriePrimitives
import CoterieRing
import NIOCore
import Synchronization

/// Members that have failed to answer, shared by all scans of a backup.
final class Absentees: Sendable {
    private let state = Mutex<(reasons: [String: String], silentUntil: [String: ContinuousClock.Instant])>(([:], [:]))

    /// A node that hangs would cost every stretch its timeout.
    private static let rest = Duration.seconds(60)

    /// By name: why some stretch was read without the member.
    var reasons: [String: String] { state.withLock { $0.reasons } }

    func isResting(_ member: Member) -> Bool {
        state.withLock { $0.silentUntil[member.name] }.map { .now < $0 } ?? false
    }
    func wake(_ member: Member) { state.withLock { $0.silentUntil[member.name] = nil } }
    func rest(_ member: Member) { state.withLock { $0.silentUntil[member.name] = .now + Self.rest } }
    func note(_ reasons: [String: String]) { state.withLock { $0.reasons.merge(reasons) { first, _ in first } } }
}

struct GroupScan {
    /// All objects that were found of one key. Equal ones are there once.
    struct Found {
        let key: ObjectKey
        var objects: [ByteBuffer] = []
    }

    private let group: Group
    private let holders: any RecordHolders
    private let absentees: Absentees
    private let pause: Duration
    /// Nil at the end.
    private var start: ByteBuffer? = ByteBuffer()
    /// Members that have no hints from `start` on, and have applied their ordered writes.
    private var hintless: Set<MemberNumber> = []

    /// Whether it goes on without a quorum, with what those have who answer.
    var isLenient = false
    /// Why it had no quorum then.
    private(set) var gap: CommandFailure?

    private static let attempts = 20
    /// So often a stretch is read again for a member that answers and refuses: it may be overloaded, or a layout behind.
    private static let attemptsForAll = 3

    init(_ group: Group, at holders: any RecordHolders, _ absentees: Absentees, pause: Duration) {
        (self.group, self.holders, self.absentees, self.pause) = (group, holders, absentees, pause)
    }

    /// The next stretch, ascending; nil at the end. Throws if no majority of the owners answers for ten seconds.
    mutating func next() async throws -> [Found]? {
        guard let start else { return nil }
        var (attempt, lackedQuorum) = (0, false)
        let deadline = ContinuousClock.now + .seconds(10)
        while true {
            attempt += 1
            let answers = try await ask(from: start, under: holders.layout, everybody: lackedQuorum)
            let isFinal = !answers.mayImprove || attempt >= Self.attemptsForAll
            var merged = answers.merged(needing: Int(group.n) / 2 + 1)
            if merged == nil, isLenient, isFinal { (merged, gap) = (answers.merged(needing: 0), noQuorum(answers)) }
            if answers.lieRoundsApart, let doubtful = try merged?.first(where: hasSiblings) {
                guard attempt < Self.attempts else { throw tooSlow(doubtful.key) }
                continue
            }
            if let merged, isFinal {
                absentees.note(answers.reasons)
                hintless.formUnion(answers.hints.filter { $0.value.isExhausted(below: answers.bound) }.keys)
                self.start = answers.bound
                return merged
            }
            if merged == nil, lackedQuorum, attempt >= Self.attempts || .now > deadline { throw noQuorum(answers) }
            lackedQuorum = merged == nil
            try await Task.sleep(for: lackedQuorum ? pause : pause / 5)
            await holders.refreshLayout()
        }
    }

    /// Whether the copies of a value differ, and make siblings together.
    private func hasSiblings(_ found: Found) throws -> Bool {
        guard found.objects.count > 1, holders.layout.bucketType(of: found.key)?.kind.holdsContents == true else {
            return false
        }
        return try found.objects.reduce(into: CausalObject()) { $0.merge(try CausalObject(decoding: $1)) }.siblings
            .count > 1
    }

    private func tooSlow(_ key: ObjectKey) -> CommandFailure {
        let text = "nothing was saved: the owners of \(key) never answered within one replication.roundInterval"
        return CommandFailure(.failed, text.printable + "\nraise that setting, or try again under less load")
    }

    private func noQuorum(_ answers: Answers) -> CommandFailure {
        let reasons = answers.reasons.sorted { $0.key < $1.key }.map { "\n  \($0): \($1)" }.joined()
        let lost = answers.replicas.values.lazy.flatMap(\.records).first { $0.object == nil }
        return CommandFailure(
            .quorumNotMet,
            "partition \(group.partition.rawValue) has no read quorum: \(group.n / 2 + 1) of its \(group.n) owners are needed"
                + reasons + (lost.map { "\n  an owner has lost the record of \("\($0.key)".printable)" } ?? ""))
    }

    private func ask(from start: ByteBuffer, under layout: Layout, everybody: Bool) async throws -> Answers {
        var answers = Answers()
        let members = layout.members.filter { everybody || !absentees.isResting($0) }
        answers.hints = try await pages(
            of: .hints, at: members.filter { !hintless.contains($0.number) }, from: start, under: nil, &answers)
        let owners = members.filter {
            layout.isOwner($0.number, of: group) && (hintless.contains($0.number) || answers.hints[$0.number] != nil)
        }
        answers.replicas = try await pages(of: .replica, at: owners, from: start, under: layout.epoch, &answers)
        return answers
    }

    private func pages(
        of source: RecordSource, at members: [Member], from start: ByteBuffer, under epoch: Epoch?,
        _ answers: inout Answers
    ) async throws -> [MemberNumber: RecordPage] {
        let results = await withTaskGroup(of: (Member, Result<RecordPage, PageFailure>).self) {
            [holders, group] tasks in
            for member in members {
                tasks.addTask { (member, await holders.page(of: source, in: group, from: start, at: member)) }
            }
            return await tasks.reduce(into: []) { $0.append($1) }
        }
        var pages: [MemberNumber: RecordPage] = [:]
        for (member, result) in results {
            switch result {
            case .success(let page) where page.epoch == epoch ?? page.epoch:
                pages[member.number] = page
                absentees.wake(member)
            case .success(let page):
                answers.reasons[member.name] = "it has the layout \(page.epoch.rawValue)"
                answers.mayImprove = true
            case .failure(let failure):
                if let denial = failure.denial { throw denial }
                answers.reasons[member.name] = failure.reason
                if failure.kind == .silent { absentees.rest(member) }
                if failure.kind == .passing { answers.mayImprove = true }
            }
        }
        return pages
    }
}

/// What the members said of one stretch.
private struct Answers {
    var hints: [MemberNumber: RecordPage] = [:]
    var replicas: [MemberNumber: RecordPage] = [:]
    /// By name: why a member gave no page.
    var reasons: [String: String] = [:]
    /// One of them is likely to give a page in a moment.
    var mayImprove = false

    /// All pages are complete below it; nil: to the group's end.
    var bound: ByteBuffer? { [hints, replicas].flatMap(\.values).compactMap(\.next).min { $0.isOrderedBefore($1) } }

    /// Whether more than one round lies between two records. A node without records may have no round yet.
    var lieRoundsApart: Bool {
        let rounds = [hints, replicas].flatMap(\.values).filter { !$0.records.isEmpty }.map(\.rounds)
        guard let first = rounds.map(\.lowerBound).min() else { return false }
        return rounds.contains { $0.upperBound - first > 1 }
    }

    /// The keys below `bound`; nil unless so many owners vouch for each.
    func merged(needing quorum: Int) -> [GroupScan.Found]? {
        guard replicas.count >= quorum else { return nil }
        let bound = bound
        var rests = [replicas, hints].flatMap(\.values).map { $0.records[...] }.filter { !$0.isEmpty }
        var merged: [GroupScan.Found] = []
        while let key = rests.lazy.compactMap({ $0.first?.key }).min(), bound.map(key.bytes.isOrderedBefore) ?? true {
            var (found, lost) = (GroupScan.Found(key: key), 0)
            for place in rests.indices where rests[place].first?.key == key {
                guard let object = rests[place].removeFirst().object else {
                    lost += 1
                    continue
                }
                if !found.objects.contains(object) { found.objects.append(object) }
            }
            guard replicas.count - lost >= quorum else { return nil }
            merged.append(found)
        }
        return merged
    }
}

extension RecordPage {
    /// Whether its node has no records from `bound` on.
    fileprivate func isExhausted(below bound: ByteBuffer?) -> Bool {
        guard let bound, let last = records.last else { return next == nil }
        return next == nil && last.key.bytes.isOrderedBefore(bound)
    }
}
