// What operators and disks do to whole data directories: swapping them, losing segments, restoring copies of different ages.
//
// That takes back acknowledged state, which the other workloads rightly never excuse. So this one runs before them, and they then use the
// cluster that it leaves. Faults strike between its steps, except those in which a disk loses something.

import CoterieCausality
import CoterieHistory
import CoterieNodeMachine
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore

/// Which story the workload `directories` tells.
public enum DirectoryStory: Hashable, Sendable, CaseIterable {
    case swapped
    /// It counts identities, and so needs a cluster without other faults, and with small segments.
    case lostSegments
    case oldCopies
}

/// The workload `directories`.
final class Directories: Workload {
    private unowned let world: World
    private let keys: [ObjectKey]
    private let nodes: [SimulatedNode]
    private var draws: SeededGenerator
    /// Each is asked again and again until it is over.
    private var steps: ArraySlice<(what: String, isOver: () -> Bool)> = []
    private var stepBegan: Int64?
    /// The first value that was acknowledged for each key, and whether the faults leave it there.
    private var first: [ObjectKey: (value: String, isKept: Bool)] = [:]
    private var serial = 0

    init(in world: World) {
        (self.world, nodes, draws) = (world, world.members, world.plan.generator(for: .directories))
        keys = (0 ..< world.plan.sides[.directories, default: 0]).map { Self.key("k\($0)") }
        for key in keys { world.keys.add(key) }
        awaitService()
        switch world.plan.directoryStory ?? (draws.chance(1, in: 4) ? .swapped : .oldCopies) {
        case .swapped: swap()
        case .lostSegments: loseSegments()
        case .oldCopies: restoreOldCopies()
        }
    }

    private static func key(_ name: String) -> ObjectKey {
        ObjectKey(type: BucketType.defaultName, bucket: "restored", key: name)
    }

    func prepare() -> Bool {
        while let step = steps.first, world.stage != .over {
            let began = stepBegan ?? world.now
            if stepBegan == nil, draws.chance(1, in: 3) { world.faults.injectNext() }
            stepBegan = began
            guard step.isOver() else {
                if world.now > began + world.plan.bounds.liveness.nanoseconds {
                    fail("waited in vain until \(step.what)")
                }
                return false
            }
            (steps, stepBegan) = (steps.dropFirst(), nil)
        }
        return true
    }

    /// Its violations end the run at once.
    func check() -> [Violation] { [] }

    private func fail(_ text: String) { world.end(with: Violation(.directories, text)) }

    // MARK: Stories

    /// Two nodes are started on each other's directories. Either both refuse, or no acknowledged key is missed.
    private func swap() {
        writeFirst(through: nodes[0])
        let one = draws.below(nodes.count)
        let pair = [nodes[one], nodes[(one + 1 + draws.below(nodes.count - 1)) % nodes.count]]
        then { [unowned self] in
            for _ in 0 ..< 2 {
                for node in pair { node.end(hard: false) }
                (pair[0].drive.disk, pair[1].drive.disk) = (pair[1].drive.disk, pair[0].drive.disk)
                for node in pair {
                    node.start()
                    // As the server does.
                    if node.machine?.foreignStoreOwner != nil, !world.saboteur.strikes(.foreignDirectory, oneIn: 1) {
                        node.end(hard: false)
                    }
                }
                guard pair.allSatisfy({ $0.state == .down }) else { return }
            }
        }
        awaitService()
        for node in pair {
            read(keys, .quorum, through: node) { [unowned self] key, values in
                if values.isEmpty, first[key]?.isKept == true {
                    fail("\(key) was acknowledged, and reads as absent through \(node.number)")
                }
            }
        }
        then { [unowned self] in
            if pair.contains(where: { $0.machine?.foreignStoreOwner != nil }) {
                fail("a node runs on another's directory")
            }
        }
    }

    /// A node loses its oldest segments, and writes one key again and again while it finds that out.
    private func loseSegments() {
        let (node, filler, hot) = (nodes[draws.below(nodes.count)], Self.key("filler"), Self.key("hot"))
        for key in [filler, hot] { world.keys.add(key) }
        writeFirst(through: node)
        // The segments that are lost must not be the newest, and a checkpoint must know what they held.
        for _ in 0 ..< 3 { write(String(repeating: "x", count: 15_000), to: [filler], through: node) }
        pass(.milliseconds(500))
        then {
            node.end(hard: false)
            let segments = ((try? node.drive.disk.list()) ?? []).filter { $0.hasSuffix(".log") }
            for file in segments.dropLast(2).prefix(2) { try? node.drive.disk.remove(file) }
            node.start()
        }
        awaitService()
        for key in keys.prefix(12) {
            write("again", to: [hot], through: node)
            read([key], .quorum, through: node) { _, _ in }
        }
        pass(.seconds(2))
        then { [unowned self] in
            guard let machine = node.machine, machine.counters.faults > 0 else {
                return fail("the run has lost no record")
            }
            if machine.counters.renewals > 1 { fail("one loss has cost \(machine.counters.renewals) identities") }
            if !machine.lostRecords.isEmpty {
                fail("\(machine.lostRecords.count) records are still lost after two seconds")
            }
        }
        read(keys, .all, through: node) { [unowned self] in if $1 != [first[$0]?.value] { fail("\($0) reads as \($1)") }
        }
    }

    /// Copies are made before, between and after two series of deletes, and each node is restored from one of them. The oldest
    /// take writes before the others start. A delete stands where an owner's copy was made after it, and every write survives.
    private func restoreOldCopies() {
        var (copies, rewritten) = ([[DirectoryCopy]](), [ObjectKey: String]())
        let nodes = nodes
        // The first copies hold hints for a node that is away.
        let absent = draws.chance(1, in: 2) ? nodes[1 + draws.below(nodes.count - 1)] : nil
        then { absent?.end(hard: false) }
        pass(.milliseconds(200))
        writeFirst(through: nodes[0])
        pass(.milliseconds(200))
        for series in 0 ... 2 {
            if series > 0 { deleteAndReclaim(keys.indices.filter { $0 % 3 == series }.map { keys[$0] }) }
            then {
                copies.append(nodes.map { DirectoryCopy(of: $0.drive.disk) })
                absent?.start()
            }
            awaitService()
        }
        let newest = nodes[draws.below(nodes.count)]
        let ages = nodes.map { $0 === newest ? 2 : draws.weighted([0: 3, 1: 2]) }
        let early = nodes.filter { ages[$0.index] == ages.min() }
        then { [unowned self] in
            world.note("restore", "copies of the ages \(ages)")
            for node in nodes {
                node.end(hard: false)
                node.drive.replace()
                copies[ages[node.index]][node.index].restore(on: node.drive.disk)
            }
            for node in early { node.start() }
        }
        pass(.seconds(1))
        write("second", to: keys.filter { _ in draws.chance(1, in: 3) }, through: early[0], retries: false) {
            if $2 >= .kept { rewritten[$0] = $1 }
        }
        // Some hear of the newest copy later than others.
        for node in nodes where node !== newest && draws.chance(1, in: 3) {
            let span = TimeSpan.milliseconds(Int64(1 + draws.below(600)))
            then { [unowned self] in
                world.faults.perform(
                    .partition([.member(node.number)], [.member(newest.number)], breaks: false, during: span))
            }
        }
        for node in nodes where ages[node.index] != ages.min() {
            then { node.start() }
            pass(.milliseconds(Int64(draws.weighted([0: 2, 20: 1, 400: 1]))))
        }
        // An old copy serves until it has heard of a newer one.
        awaitService()
        pass(.seconds(1))
        wait(until: "the old copies are rebuilt") { [unowned self] in
            nodes.allSatisfy { $0.isServing && ($0.machine?.round ?? 0) + 1 >= newest.machine?.round ?? .max }
                && world.settling.hintsAreGone
        }
        read(keys, .all, through: newest) { [unowned self] key, values in
            world.probes.reach(.copiesRestored)
            if world.plan.faults.kinds.isEmpty, newest.machine?.counters.renewals != 0 {
                fail("the newest copy was given up")
            }
            let series = (keys.firstIndex(of: key) ?? 0) % 3
            let isDeleted =
                series > 0 && world.keys.owners(of: world.keys.add(key)).contains { ages[$0.index] >= series }
            if let first = first[key], values.contains(first.value) == isDeleted, isDeleted || first.isKept {
                fail("\(key) \(isDeleted ? "is back" : "is lost"); copies: \(ages)")
            }
            if let second = rewritten[key], !values.contains(second) {
                fail("\(key) has lost a write since the restore; copies: \(ages)")
            }
        }
    }

    // MARK: Steps

    private func wait(until what: String, _ isSo: @escaping () -> Bool) { steps.append((what, isSo)) }

    private func then(_ action: @escaping () -> Void) {
        wait(until: "") {
            action()
            return true
        }
    }

    private func pass(_ span: TimeSpan) {
        wait(until: "time passes") { [unowned self] in world.now >= (stepBegan ?? 0) + span.nanoseconds }
    }

    private func awaitService() {
        wait(until: "all nodes serve") { [unowned self] in
            nodes.allSatisfy(\.isServing) && world.allMembersAreConnected && world.allMembersAreAlive
        }
    }

    /// Makes a request for each key at once, and again for those whose answers `take` does not accept.
    private func ask(
        _ keys: [ObjectKey], through node: SimulatedNode, _ request: @escaping (ObjectKey) -> ClientRequest,
        take: @escaping (ClientRequest, Answer) -> Bool
    ) {
        var (left, unanswered, notBefore) = (keys, 0, Int64(0))
        wait(until: "all requests succeed") { [unowned self] in
            guard unanswered == 0, world.now >= notBefore else { return left.isEmpty && unanswered == 0 }
            (unanswered, notBefore) = (left.count, world.now + 10 * World.stageStep)
            for key in exchange(&left, with: []) {
                let request = request(key)
                node.ask(request) { answer in
                    if !take(request, answer) { left.append(key) }
                    unanswered -= 1
                }
            }
            return left.isEmpty && unanswered == 0
        }
    }

    /// Each attempt has a value of its own, since one with an unknown outcome may apply at any later time.
    private func write(
        _ name: String, to keys: [ObjectKey], through node: SimulatedNode, retries: Bool = true,
        acknowledged: @escaping (ObjectKey, String, Assurance) -> Void = { _, _, _ in }
    ) {
        var values: [ObjectKey: String] = [:]
        ask(keys, through: node) { [unowned self] key in
            serial += 1
            values[key] = "\(name) \(serial)"
            let put = Operation.put(Content(ByteBuffer(string: "\(name) \(serial)")), context: nil, condition: nil)
            return ClientRequest(key: key, operation: put)
        } take: { [unowned self] request, answer in
            guard answer.failure == nil, let value = values[request.key] else {
                return !retries || answer.failure?.code == .tooManySiblings
            }
            acknowledged(request.key, value, world.assurance(of: request, answer))
            return true
        }
    }

    private func writeFirst(through node: SimulatedNode) {
        write("first", to: keys, through: node) { [unowned self] in first[$0] = ($1, $2 == .majority) }
    }

    private func read(
        _ keys: [ObjectKey], _ quorum: Quorum, through node: SimulatedNode,
        check: @escaping (ObjectKey, [String]) -> Void
    ) {
        var options = RequestOptions()
        (options.r, options.sloppy) = (quorum, false)
        ask(keys, through: node) { [options] in
            ClientRequest(key: $0, operation: .get, options: options)
        } take: { request, answer in
            guard case .object(let object)? = answer.reply?.result else { return false }
            check(
                request.key,
                object.siblings.compactMap { try? Content(decoding: $0.payload) }.map { String(buffer: $0.value) })
            return true
        }
    }

    /// Until nothing is left of the keys at any owner, and no hint anywhere.
    private func deleteAndReclaim(_ doomed: [ObjectKey]) {
        var (options, deleteAgainAt) = (RequestOptions(), Int64(0))
        (options.r, options.w) = (.all, .all)
        wait(until: "all tombstones are reclaimed") { [unowned self] in
            guard world.settling.hintsAreGone else { return false }
            let held = doomed.map { world.keys.add($0) }.map { key in
                (key: world.keys[key], objects: world.keys.owners(of: key).map { world.keys.object(key, at: $0) })
            }
            if world.now >= deleteAgainAt {
                deleteAgainAt = world.now + 50 * World.stageStep
                for (key, objects) in held where objects.contains(where: { !$0.siblings.isEmpty }) {
                    nodes[0].ask(
                        ClientRequest(key: key, operation: .delete(context: nil, condition: nil), options: options)
                    ) { _ in }
                }
            }
            return nodes.allSatisfy(\.isServing) && held.allSatisfy { $0.objects.allSatisfy(\.context.isEmpty) }
        }
        // The removals reach the disks.
        pass(.milliseconds(300))
    }
}

/// The files of a disk at one instant.
private struct DirectoryCopy {
    private let files: [(name: String, content: [UInt8])]

    init(of disk: SimulatedDisk) { files = ((try? disk.list()) ?? []).map { ($0, disk.content(of: $0) ?? []) } }

    func restore(on disk: SimulatedDisk) { for file in files { disk.place(file.content, in: file.name) } }
}
