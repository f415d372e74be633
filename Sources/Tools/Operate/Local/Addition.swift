// More nodes of a local cluster, from their entries in the cluster's file until they serve. All of them are one change of
// the layout: fewer slots move than one after the other.
//
// A class, and small functions that throw nothing: the compiler (Swift 6.3.1, optimising) crashes while it splits the
// coroutine that they would make as one.

import CoterieAPI
import CoterieCommandSupport
import CoterieConfig
import CoteriePrimitives
import CoterieRing
import NIOCore
import NIOHTTP1

/// Nodes that are being added.
final class Addition: Sendable {
    let members: [Member]
    private let directory: LocalDirectory
    private let before: ClusterFile
    private let known: KnownCluster
    private let cluster: LocalCluster

    /// Enters the nodes in the cluster's file.
    init(of count: Int, to directory: LocalDirectory, zone: String, weight: Int) throws {
        self.directory = directory
        before = try directory.read()
        known = try LocalCluster(directory: directory, file: before).running()
        var file = before
        for _ in 0 ..< count { file.joined.append(try Self.next(in: file, zone: zone, weight: weight)) }
        members = Array(file.joined.suffix(count))
        if let objection = members.lazy.compactMap({ StagedChange(joining: $0).objection }).first {
            throw CommandFailure(.usage, "\(objection)")
        }
        try directory.write(file)
        cluster = LocalCluster(directory: directory, file: file)
    }

    /// Returns why it did not come about; then nothing has changed, unless the cluster had taken the nodes in.
    func perform(_ output: Output, indent: String) async -> (any Error)? {
        guard let failure = await takeIn(output, indent) else { return nil }
        // What was decided stays: a node is started again by its name. (Ctrl-C has cancelled this task, not what tidies up.)
        let isOver = await Task {
            if await self.areMembers() { return true }
            await self.takeBack()
            return false
        }.value
        if isOver { return failure }
        do {
            try directory.write(before)
        } catch {
            return error
        }
        return failure
    }

    @inline(never)
    private func takeIn(_ output: Output, _ indent: String) async -> (any Error)? {
        do {
            for member in members { _ = try cluster.start(member) }
            for member in members { try await waitUntilStaged(member) }
            await tellPlan(output, indent)
            _ = try await Deciding(cluster: known, indent: indent).decide("/admin/commit")
            try await LocalStartup(cluster: cluster, output: output, indent: indent).wait(for: members)
            return nil
        } catch {
            return error
        }
    }

    /// Where nobody answers they may be.
    @inline(never)
    private func areMembers() async -> Bool {
        guard let layout = try? await known.layout() else { return true }
        return layout.members.contains { member in members.contains { $0.name == member.name } }
    }

    /// Ends the processes and takes their wishes back.
    @inline(never)
    private func takeBack() async {
        await cluster.stop(members)
        await known.unstage(members)
    }

    /// Nothing depends on it.
    @inline(never)
    private func tellPlan(_ output: Output, _ indent: String) async {
        await PlanDescription.tell(known, output, indent)
    }

    @inline(never)
    private func waitUntilStaged(_ member: Member) async throws {
        let client = AdminClient(cluster: known)
        while try await !client.get("/admin/staged", as: [StagedDescription].self).answer.contains(where: {
            $0.node == member.name
        }) {
            guard cluster.process(of: member) != nil else {
                let lines = cluster.directory.lastLines(of: member.name, 5).map { "  \($0)" }
                throw CommandFailure(
                    .failed, (["\(member.name) ended while it asked to join:"] + lines).joined(separator: "\n"))
            }
            try Task.checkCancellation()
            await pause(.milliseconds(100))
        }
    }

    /// The node behind the last one, on the ports that follow from its number.
    private static func next(in file: ClusterFile, zone: String, weight: Int) throws -> Member {
        guard let first = file.cluster.members.first else { throw CommandFailure(.badConfiguration, "no nodes") }
        let all = file.cluster.members + file.joined
        let index = (all.compactMap { Int($0.name.dropFirst()) }.max() ?? all.count) + 1
        let offset = index - Int(first.number.rawValue)
        return Member(
            number: MemberNumber(0), name: "n\(index)", zone: zone, weight: weight,
            peer: Endpoint(host: first.peer.host, port: first.peer.port + offset),
            http: Endpoint(host: first.http.host, port: first.http.port + offset))
    }
}

extension PlanDescription {
    /// Says in a line or two what is about to move; nothing where it cannot be planned now.
    @inline(never)
    static func tell(_ cluster: KnownCluster, _ output: Output, _ indent: String) async {
        let client = AdminClient(cluster: cluster, timeout: .seconds(60))
        guard let plan = try? await client.get("/admin/plan", as: PlanDescription.self).answer else { return }
        for line in PlanText(report: plan.report, output: output).summary { output.line(indent + line) }
    }
}

extension KnownCluster {
    /// Takes back what is staged for them.
    @inline(never)
    func unstage(_ members: [Member]) async {
        for member in members {
            _ = try? await AdminClient(cluster: self).send(
                .DELETE, "/admin/staged?node=\(member.name)", as: [StagedDescription].self)
        }
    }

}
