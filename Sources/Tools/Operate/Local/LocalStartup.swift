// Starts nodes and waits until they are ready, showing how far each one is. All or nothing: where one fails, those that
// were started are stopped again.

import CoterieAPI
import CoterieCommandSupport
import CoterieConfig
import CoteriePrimitives
import CoterieRing
import NIOCore

/// Brings nodes up.
package struct LocalStartup: Sendable {
    package let cluster: LocalCluster
    package let output: Output
    /// What stands in front of each line.
    var indent: String
    /// How long all of them may take to answer; opening a large store takes its time.
    package var patience = Duration.seconds(120)
    /// How long to wait for a node that answers to serve: one whose store is empty asks its peers first, and may have to
    /// be refilled. After that it is left to it.
    var servingPatience: Duration

    package init(cluster: LocalCluster, output: Output, indent: String = "", servingPatience: Duration = .seconds(10)) {
        self.cluster = cluster
        self.output = output
        self.indent = indent
        self.servingPatience = servingPatience
    }

    /// Starts those of `members` that do not run; returns when all of them answer, and serve or have had their time to.
    /// Throws a `CommandFailure` with the last log lines of the node that failed, or `CancellationError`; nothing that it
    /// started runs then.
    package func start(_ members: [Member]) async throws {
        let toStart = members.filter { cluster.process(of: $0) == nil }
        for member in toStart { try cluster.checkPorts(of: member) }
        var started: [Member] = []
        do {
            for member in toStart {
                _ = try cluster.start(member)
                started.append(member)
            }
            try await waitUntilReady(members, started: Set(started.map(\.name)))
        } catch {
            await cluster.stop(started, patience: .seconds(5))
            throw error
        }
    }

    /// Returns when nodes are ready whose processes somebody has just started.
    package func wait(for members: [Member]) async throws {
        try await waitUntilReady(members, started: Set(members.map(\.name)))
    }

    private func waitUntilReady(_ members: [Member], started: Set<String>) async throws {
        let clock = ContinuousClock()
        let begin = clock.now
        var answering: [String: ContinuousClock.Instant] = [:]
        var gone: [String] = []
        var progress = StartupProgress(members: members, output: output, indent: indent)
        defer { progress.finish() }
        while true {
            for member in members where !progress.isReady(member) {
                guard try check(member, since: begin, clock: clock) else {
                    progress.setGone(member)
                    gone.append(member.name)
                    continue
                }
                guard let service = await service(of: member) else { continue }
                let since = answering[member.name] ?? clock.now
                answering[member.name] = since
                if service == "serving" {
                    progress.setReady(member, after: clock.now - begin, wasRunning: !started.contains(member.name))
                } else if clock.now - since > servingPatience {
                    progress.setUnready(member, service)
                } else {
                    progress.setService(member, service)
                }
            }
            progress.draw()
            if progress.isComplete {
                // (Who adds nodes has the file, and writes it.)
                if !gone.isEmpty, let lock = try? cluster.directory.lockMembers() {
                    try cluster.directory.write(try cluster.directory.read().without(gone))
                    withExtendedLifetime(lock) {}
                }
                guard gone.count < members.count || gone.isEmpty else {
                    let names = gone.joined(separator: ", ")
                    throw CommandFailure(.noMember, "\(names) \(gone.count == 1 ? "has" : "have") left the cluster")
                }
                return
            }
            try Task.checkCancellation()
            await pause(.milliseconds(50))
        }
    }

    /// What a node says that it does; nil where it does not answer.
    private func service(of member: Member) async -> String? {
        guard let status = try? await AdminClient.status(at: member.http, timeout: .milliseconds(500)),
            status.node == member.name, status.cluster == cluster.file.cluster.name
        else { return nil }
        return status.service
    }

    /// Throws where the process has ended or takes too long; false where it has ended because the cluster goes on without it.
    private func check(_ member: Member, since begin: ContinuousClock.Instant, clock: ContinuousClock) throws -> Bool {
        let file = cluster.directory.pidFile(member.name)
        if cluster.process(of: member) == nil {
            let code = file.read().flatMap { LocalCluster.reap($0.pid) }
            let status = code.flatMap(ExitStatus.init(rawValue:)) ?? .failed
            if status == .noMember { return false }
            let how = code.map { $0 > 128 ? "signal \($0 - 128)" : "exit code \($0), \(status)" } ?? "unknown exit code"
            throw CommandFailure(
                status == .ok ? .failed : status,
                tail(of: member, "\(member.name) ended while starting (\(how)); the last lines of its log:"))
        }
        guard clock.now - begin < patience else {
            throw CommandFailure(
                .unreachable,
                tail(
                    of: member,
                    "\(member.name) was not ready within \(patience.components.seconds) s; the last lines of its log:"))
        }
        return true
    }

    private func tail(of member: Member, _ title: String) -> String {
        let lines = cluster.directory.lastLines(of: member.name, 10).map { "  \($0)" }
        return ([title] + lines + ["all of it: \(cluster.directory.log(member.name))"]).joined(separator: "\n")
    }
}
