// A local cluster that is gone when its test ends, however that ends.

import Testing

@testable import CoterieCommandSupport
@testable import CoterieOperatingCommands

extension Scratch {
    /// The one that `coterie local up` has made here.
    func cluster() throws -> LocalCluster { try LocalCluster(in: LocalDirectory(path + "/.coterie")) }

    /// Runs the body in a new folder, and kills whatever nodes it has started there.
    static func killingNodes(after body: (Scratch) async throws -> Void) async throws {
        let scratch = try Scratch()
        var failure: (any Error)?
        do { try await body(scratch) } catch { failure = error }
        if let cluster = try? scratch.cluster() { await cluster.kill(cluster.members) }
        if let failure { throw failure }
    }

    /// The same with a cluster that serves.
    /// - Parameter base: `--base-port`; 0: any that are free.
    static func withCluster(
        nodes: Int = 3, base: Int = 0, _ flags: [String] = [], environment: [String: String] = [:],
        _ body: (Scratch) async throws -> Void
    ) async throws {
        try await killingNodes { scratch in
            let up = try await Binary.run(
                ["local", "up", "--nodes", "\(nodes)", "--base-port", "\(base)", "--detach"] + flags, in: scratch,
                environment: environment)
            try #require(up.status == 0, "\(up.errors)")
            try await body(scratch)
        }
    }
}
