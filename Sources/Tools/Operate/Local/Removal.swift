// Nodes of a local cluster that leave, in one change of the layout, until their data is deleted. A class that throws nothing,
// for the reason that `Addition` tells.

import CoterieAPI
import CoterieCommandSupport
import CoterieConfig
import CoteriePrimitives
import CoterieRing
import NIOCore
import NIOHTTP1

/// Nodes that are being removed.
final class Removal: Sendable {
    private let members: [Member]
    private let directory: LocalDirectory
    private let cluster: LocalCluster
    /// The cluster's file without them.
    private let rest: ClusterFile
    /// Those that stay: who leaves is not asked how it goes.
    private let known: KnownCluster

    init(of names: [String], from directory: LocalDirectory) throws {
        self.directory = directory
        let cluster = try LocalCluster(in: directory)
        self.cluster = cluster
        members = try names.map { try cluster.member(named: $0) }
        rest = cluster.file.without(names)
        guard !rest.nodes.isEmpty else {
            throw CommandFailure(.failed, "the last node cannot leave: coterie local down\(directory.flag) stops it")
        }
        known = try LocalCluster(directory: directory, file: rest).running()
    }

    /// Returns why it did not come about.
    func perform(_ output: Output, indent: String) async -> (any Error)? {
        if let failure = await leave(output, indent) { return failure }
        await cluster.stop(members)
        do {
            try directory.write(rest)
            for member in members { try cluster.wipe(member) }
            return nil
        } catch {
            return error
        }
    }

    @inline(never) @_optimize(none)
    private func leave(_ output: Output, _ indent: String) async -> (any Error)? {
        do {
            // Who has left already has only its data to be deleted.
            let leaving = try await present()
            if leaving.isEmpty { return nil }
            for member in leaving { try await stage(member.name) }
            await PlanDescription.tell(known, output, indent)
            _ = try await Deciding(cluster: known, indent: indent).decide("/admin/commit")
            try await HandoverWatch(cluster: known, output: output, indent: indent).follow()
            try await waitUntilGone()
            return nil
        } catch {
            // What was decided goes on; what was not shall not be done with the next change.
            await Task { await self.known.unstage(self.members) }.value
            return (error as? RefusedChange)?.failure ?? error
        }
    }

    @inline(never)
    private func stage(_ name: String) async throws {
        _ = try await AdminClient(cluster: known).send(
            .POST, "/admin/staged", StagedDescription(node: name, standing: "leaving"),
            as: [StagedDescription].self)
    }

    @inline(never)
    private func waitUntilGone() async throws {
        while try await !present().isEmpty {
            try Task.checkCancellation()
            await pause(.milliseconds(500))
        }
    }

    /// Those of them that are members still.
    @inline(never)
    private func present() async throws -> [LayoutDescription.Member] {
        try await known.layout().members.filter { member in members.contains { $0.name == member.name } }
    }
}
