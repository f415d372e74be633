// The tour: what is done, what is claimed.

import CoterieClient
import CoterieHTTP
import CoterieLoad
import CoterieOperatingCommands
import CoteriePrimitives
import CoterieRing
import CoterieServer
import Foundation
import Histogram
import NIOCore

/// The story, from an empty directory to the end.
struct DemoStory: Sendable {
    let stage: DemoStage
    let narrator: Narrator
    let keys: Int
    let seconds: Int

    /// Two of three replicas for every read and write. Fallbacks count, as they do by default.
    private static let options = RequestOptions(r: .count(2), w: .count(2), timeout: .seconds(5))

    private var cluster: LocalCluster { stage.cluster }
    private var first: Member { cluster.members[0] }
    private var second: Member { cluster.members[1] }

    func tell() async throws {
        try await stage.start(narrator)
        try await shop()
        let space = KeySpace(count: keys, type: BucketType.defaultName, bucket: "load")
        let ledger = LedgerWorkload(space, options: Self.options)
        try await LoadTarget(.native, members: cluster.members).withClient { client in
            let victim = try await killUnderLoad(client, ledger)
            try await comeBack(victim, ledger)
            try await powerCut(client, ledger)
            try await OrderedStory(stage: stage, narrator: narrator).tell()
            try await growAndShrink(client, ledger)
        }
        try await end()
    }

    // MARK: Siblings

    private func shop() async throws {
        let one = try stage.client(through: first)
        let two = try stage.client(through: second)
        do {
            try await shop(one.bucket("carts"), two.bucket("carts"))
        } catch {
            await one.close(grace: .zero)
            await two.close(grace: .zero)
            throw error
        }
        await one.close()
        await two.close()
    }

    private func shop(_ here: Bucket, _ there: Bucket) async throws {
        narrator.act("A shopping cart, written through two nodes at once")
        narrator.command("coterie put carts alice milk --node \(first.name)")
        let written = try await here.put("alice", "milk")
        narrator.answer(receipt(written.receipt))
        narrator.say("Alice's phone and her laptop both read the cart, and both add to it at the same time:")
        let phone = try await here.get("alice")
        let laptop = try await there.get("alice")
        narrator.claim("both see the milk", text(phone) == ["milk"] && text(laptop) == ["milk"])
        narrator.command("coterie put carts alice 'milk bread' --node \(first.name) --context …")
        narrator.command("coterie put carts alice 'milk eggs' --node \(second.name) --context …")
        async let bread = here.put("alice", "milk bread", context: phone.context)
        async let eggs = there.put("alice", "milk eggs", context: laptop.context)
        _ = try await (bread, eggs)
        narrator.command("coterie get carts alice")
        let siblings = try await here.get("alice")
        for value in text(siblings) { narrator.answer("sibling: \(value)") }
        narrator.claim(
            "neither write replaced the other: the cart has both", text(siblings) == ["milk bread", "milk eggs"])

        narrator.act("The siblings are resolved")
        narrator.say("Whoever reads both knows what to make of them, and writes with the context of that read:")
        narrator.command("coterie put carts alice 'milk bread eggs' --context \(siblings.context.text.prefix(12))…")
        _ = try await there.put("alice", "milk bread eggs", context: siblings.context)
        for (bucket, member) in [(here, first), (there, second)] {
            let resolved = try await bucket.get("alice")
            narrator.claim(
                "through \(member.name) there is one cart: milk bread eggs", text(resolved) == ["milk bread eggs"])
        }
    }

    // MARK: Failures

    private func killUnderLoad(_ client: any LoadClient, _ ledger: LedgerWorkload) async throws -> Member {
        narrator.act("A node is killed under load")
        let victim = try owner(of: "alice", in: "carts")
        narrator.say("16 clients write and read \(keys) keys at R=W=2, each write fsynced by its owners.")
        narrator.say("\(victim.name) owns a replica of Alice's cart and of three fifths of all keys.")
        let (phases, stale) = try await running(ledger, client) { load in
            try await Task.sleep(for: .seconds(seconds))
            narrator.say("\(count(await load.record)), then:")
            narrator.command("coterie local kill \(victim.name)")
            await cluster.kill([victim])
            load.endPhase()
            try await Task.sleep(for: .seconds(1))
            load.endPhase()
            try await Task.sleep(for: .seconds(seconds))
        }
        let (before, during, after) = (phases[0], phases[1], phases[2])
        narrator.say("\(count(before)) of those begun before the kill,")
        narrator.say("\(count(during)) of those begun within a second of it,")
        narrator.say("\(count(after)) of those begun later.")
        check(LoadRecord(sumOf: phases), staleReads: stale)
        narrator.claim(
            "writes and reads went on without \(victim.name)", after.writes.totalCount > 0 && after.reads.totalCount > 0
        )
        narrator.claim(
            "with two of three replicas left, no write's outcome is unknown", after.unknown == 0,
            "\(after.unknown) are")
        return victim
    }

    private func comeBack(_ victim: Member, _ ledger: LedgerWorkload) async throws {
        narrator.act("It comes back")
        narrator.command("coterie local start \(victim.name)")
        try await start([victim])
        let through = try stage.client(through: victim)
        let cart = try await through.bucket("carts").get("alice", options: RequestOptions(r: .all))
        narrator.claim("\(victim.name) answers with the cart: milk bread eggs", text(cart) == ["milk bread eggs"])
        narrator.say(
            "It missed \(seconds + 1) seconds of writes. The other nodes kept them as hints, and hand them over; reads at R=3 "
                + "compare the replicas and mend what is still stale:")
        let all = RequestOptions(r: .all, timeout: .seconds(10))
        var target = LoadTarget(.native, members: [victim])
        target.settings.routing = .seeds
        try await claimNothingLost(ledger, target, options: all, "with \(victim.name) back, at R=3")
        await through.close()
        let status = await cluster.status()
        func sum(_ counter: String) -> Int { status.nodes.compactMap { $0.status?.counters[counter] }.reduce(0, +) }
        let (handed, repairs) = (sum("hints_delivered"), sum("read_repairs"))
        narrator.claim(
            "\(victim.name) got back what it missed: \(handed) hints, \(repairs) repairs by reads", handed + repairs > 0
        )
    }

    private func powerCut(_ client: any LoadClient, _ ledger: LedgerWorkload) async throws {
        narrator.act("All nodes are killed at once, in mid-write")
        _ = try await running(ledger, client) { load in
            try await Task.sleep(for: .seconds(seconds))
            try await ledger.awaitEveryKey()
            narrator.say(count(await load.record) + ", then:")
            narrator.command("coterie local kill \(cluster.members.map(\.name).joined(separator: " "))")
            await cluster.kill(cluster.members)
        }
        narrator.claim("none of the five runs", cluster.members.allSatisfy { cluster.process(of: $0) == nil })
        narrator.command("coterie local up")
        try await start(cluster.members)
        narrator.say("The last writes may have counted a fallback. Reads see those once its hints are delivered.")
        try await ClusterWatch(cluster: cluster).heals(within: .seconds(60))
        try await claimNothingLost(ledger, LoadTarget(.native, members: cluster.members), "after the restart, at R=2")
    }

    private func growAndShrink(_ client: any LoadClient, _ ledger: LedgerWorkload) async throws {
        narrator.act("The cluster grows and shrinks under load")
        narrator.say("A sixth node takes over a sixth of all slots from the five, then hands it back:")
        let growth = LocalGrowth(directory: cluster.directory, output: narrator.output, indent: "   ")
        let (phases, stale) = try await running(ledger, client) { _ in
            narrator.command("coterie local add-node")
            let names = try await growth.add().map(\.name)
            try await Task.sleep(for: .seconds(seconds))
            narrator.command("coterie local remove-node \(names.joined(separator: " "))")
            try await growth.remove(names)
        }
        narrator.say("\(count(phases[0])) meanwhile.")
        check(phases[0], staleReads: stale)
        try await claimNothingLost(ledger, LoadTarget(.native, members: cluster.members), "afterwards, at R=2")
    }

    private func end() async throws {
        narrator.act("The end")
        narrator.command("coterie local down")
        let killed = await cluster.stop(cluster.members)
        narrator.claim("all nodes stopped when they were asked to", killed.isEmpty, killed.joined(separator: ", "))
    }

    // MARK: Parts

    private func start(_ members: [Member]) async throws {
        try await LocalStartup(cluster: cluster, output: narrator.output, indent: "   ").start(members)
    }

    /// Runs the load for as long as the body takes.
    private func running(_ ledger: LedgerWorkload, _ client: any LoadClient, _ body: (Load) async throws -> Void)
        async throws -> (phases: [LoadRecord], staleReads: Int)
    {
        let (load, staleBefore) = (Load(ledger, through: client, arrival: .closed(sessions: 16)), ledger.staleReads)
        async let running = load.run()
        try await body(load)
        load.stop()
        _ = await running
        return (await load.phases, ledger.staleReads - staleBefore)
    }

    private func check(_ record: LoadRecord, staleReads: Int) {
        let errors = record.errors.map { "\($0.key): \($0.value.example)" }.sorted().joined(separator: "; ")
        narrator.claim("no request failed", record.notApplied == 0, "\(record.notApplied) did: \(errors)")
        narrator.claim(
            "every read answered what was acknowledged before, or newer", staleReads == 0, "\(staleReads) did not")
    }

    private func claimNothingLost(
        _ ledger: LedgerWorkload, _ target: LoadTarget, options: RequestOptions = DemoStory.options, _ when: String
    ) async throws {
        var (lost, unread): ([String], LoadFailure?) = ([], nil)
        do {
            lost = try await target.withClient { try await ledger.lostWrites(through: $0, options: options) }
        } catch let failure as LoadFailure {
            unread = failure
        }
        narrator.claim("every key could be read \(when)", unread == nil, unread?.description ?? "")
        narrator.claim(
            "none of \(ledger.acknowledgedKeys) keys lost an acknowledged write", lost.isEmpty && unread == nil,
            "\(lost.count) did: \(lost.first ?? "")")
    }

    /// The first primary of a key, by the same layout that the nodes compute.
    private func owner(of key: String, in bucket: String) throws -> Member {
        let layout = try Layout(first: cluster.file.cluster)
        let object = ObjectKey(
            type: ByteBuffer(string: BucketType.defaultName), bucket: ByteBuffer(string: bucket),
            key: ByteBuffer(string: key))
        let list = layout.preferenceList(for: layout.group(for: object, n: layout.replicas))
        return list.primaries.first.flatMap { layout.member($0) } ?? first
    }

    private func text(_ fetched: Fetched) -> [String] { fetched.values.map { String(buffer: $0.value) }.sorted() }

    private func count(_ tally: LoadRecord) -> String {
        let unknown = tally.unknown > 0 ? ", \(tally.unknown) unknown" : ""
        return "\(tally.writes.totalCount) writes and \(tally.reads.totalCount) reads acknowledged\(unknown)"
    }

    private func receipt(_ receipt: Receipt) -> String {
        let names = receipt.responders.map { responder in
            cluster.members.first { $0.number == responder.member }?.name ?? "\(responder.member)"
        }
        return
            "stored: \(receipt.metDurable) of \(receipt.asked.n) owners have fsynced it (\(names.joined(separator: ", ")))"
    }
}
