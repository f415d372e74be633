// The processes of a local cluster: start, stop, and what may be done to them.

import CoterieCommandSupport
import CoteriePrimitives
import CoterieRing
import CoterieServer
import Foundation

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#elseif canImport(Darwin)
    import Darwin
#endif

/// A cluster whose nodes are processes of this machine.
package struct LocalCluster: Sendable {
    package let directory: LocalDirectory
    package let file: ClusterFile
    /// The program that nodes are started with.
    package var executable = Bundle.main.executablePath ?? CommandLine.arguments[0]
    /// Whether nodes move to the addresses in `file`, where the layout has others.
    private var mayMove = false

    package init(directory: LocalDirectory, file: ClusterFile) {
        self.directory = directory
        self.file = file
    }

    /// The cluster that lies in a directory.
    package init(in directory: LocalDirectory) throws {
        self.init(directory: directory, file: try directory.read())
    }

    package var members: [Member] { file.nodes }

    /// The same cluster, whose nodes are started with these options.
    func moving(_ options: MovingOptions) -> Self {
        var cluster = self
        cluster.mayMove = options.move
        return cluster
    }

    /// The member called so; fails with the names there are.
    package func member(named name: String) throws -> Member {
        if let member = members.first(where: { $0.name == name }) { return member }
        let names = members.map(\.name)
        throw CommandFailure(
            .usage,
            "there is no node \"\(name)\" in \(directory.path)"
                + NearestName.suggestion(for: name, among: names) + " (its nodes: \(names.joined(separator: ", ")))")
    }

    /// The process of a node, running or stopped by SIGSTOP; nil where there is none.
    package func process(of member: Member) -> ProcessIdentity? {
        guard let process = directory.pidFile(member.name).read(), process.state != .gone else { return nil }
        return process
    }

    /// Those of its nodes that run, to be asked. On the ports of the others another cluster may answer.
    package func running() throws(CommandFailure) -> KnownCluster {
        var known = KnownCluster(file: file, path: directory.clusterFile)
        let names = members.filter { process(of: $0) != nil }.map(\.name)
        known.nodes.removeAll { node in !names.contains { $0 == node.name } }
        guard !known.nodes.isEmpty else {
            let names = members.map(\.name).joined(separator: ", ")
            throw CommandFailure(
                .unreachable,
                "the cluster in \(directory.path) does not run: none of \(names) does "
                    + "(coterie local up\(directory.flag) starts it)")
        }
        return known
    }

    /// Fails where a node runs.
    func checkStopped(_ member: Member) throws(CommandFailure) {
        guard let process = process(of: member) else { return }
        throw CommandFailure(
            .failed,
            "\(member.name) runs already (pid \(process.pid)"
                + (process.state == .stopped ? ", paused: coterie local resume \(member.name)" : "") + ")")
    }

    /// Fails where a node's process is another user's: no signal would reach it.
    func checkOwner(of members: [Member]) throws(CommandFailure) {
        for member in members {
            guard let process = process(of: member), !process.isOurs else { continue }
            throw CommandFailure(.failed, "\(member.name) (pid \(process.pid)) belongs to another user")
        }
    }

    /// Whether the last process of a node ended without having been asked to.
    func diedUnasked(_ member: Member) -> Bool {
        guard let process = directory.pidFile(member.name).read() else { return false }
        return process.state == .gone
    }

    /// Starts a node's process; it is not yet ready. Fails where it runs already, or one of its ports is taken.
    package func start(_ member: Member) throws -> ProcessIdentity {
        do throws(SettingsError) { try NodeSettings.check(file) } catch { throw CommandFailure(error) }
        try directory.makeDirectories(file)
        let lock = try directory.lockStart(of: member.name)
        defer { withExtendedLifetime(lock) {} }
        try checkStopped(member)
        try checkPorts(of: member)
        let spawn = Spawn(
            executable: executable,
            arguments: [
                "serve", "--config", directory.clusterFile, "--node", member.name, "--data",
                directory.data(member.name), "--riak-port", "\(Self.riakPort(beside: member.peer))", "--resp-port",
                "\(Self.respPort(beside: member.peer))", "--http-cart-page",
            ] + (mayMove ? [MovingOptions.flag] : []),
            environment: Self.withoutSettings)
        let pid: Int32
        do {
            pid = try spawn.start(log: directory.log(member.name))
        } catch {
            throw CommandFailure(.failed, "\(member.name): \(error)")
        }
        // A child that is already gone is found by its readiness check, with its exit status.
        let process = ProcessIdentity(pid: pid) ?? ProcessIdentity(pid: pid, start: "gone")
        do {
            try directory.pidFile(member.name).write(process)
        } catch {
            process.signal(SIGKILL)
            throw error
        }
        return process
    }

    /// Node settings of this shell are not the nodes': theirs are in the cluster file, the same at every start.
    private static var withoutSettings: [String: String?] {
        let names = ProcessInfo.processInfo.environment.keys.filter { $0.hasPrefix("COTERIE_") }
        return Dictionary(uniqueKeysWithValues: names.map { ($0, String?.none) })
    }

    /// Where a node of a local cluster serves Riak's protocol buffers: 8201 beside the peer port 7101.
    package static func riakPort(beside peer: Endpoint) -> Int { peer.port + 1_100 }

    /// And where it serves Redis' clients: 6101.
    package static func respPort(beside peer: Endpoint) -> Int { peer.port - 1_000 }

    /// Fails where one of the node's ports is taken.
    func checkPorts(of member: Member) throws {
        let riak = Endpoint(host: member.http.host, port: Self.riakPort(beside: member.peer))
        let resp = Endpoint(host: member.http.host, port: Self.respPort(beside: member.peer))
        for (what, endpoint) in [("peer", member.peer), ("http", member.http), ("riak", riak), ("resp", resp)] {
            guard let problem = PortCheck.problem(listeningOn: endpoint) else { continue }
            throw CommandFailure(
                .unreachable,
                "\(member.name) cannot listen on its \(what) address \(endpoint): \(problem)"
                    + "; a cluster can be made on other ports (--base-port, --data)")
        }
    }

    /// Stops processes gracefully: SIGTERM to all at once, and SIGKILL after `patience` to those that are still there.
    /// Paused ones are resumed first, as only then can they end. Those of another user are left alone. Returns the names of
    /// those that had to be killed.
    @discardableResult
    package func stop(_ members: [Member], patience: TimeSpan = .seconds(15)) async -> [String] {
        var waiting = members.compactMap { member in process(of: member).map { (member, $0) } }
            .filter { $0.1.signal(SIGTERM) }
        for (_, process) in waiting { process.signal(SIGCONT) }
        let clock = ContinuousClock()
        let deadline = clock.now + .nanoseconds(patience.nanoseconds)
        while !waiting.isEmpty, clock.now < deadline {
            waiting = waiting.filter { ended($0.1, $0.0) == false }
            if !waiting.isEmpty { await pause(.milliseconds(20)) }
        }
        for (member, process) in waiting {
            process.signal(SIGKILL)
            while !ended(process, member) { await pause(.milliseconds(5)) }
        }
        for member in members where process(of: member) == nil { directory.pidFile(member.name).remove() }
        return waiting.map(\.0.name)
    }

    /// Kills processes at once; their pid files stay as the sign that nobody asked them to end.
    package func kill(_ members: [Member]) async {
        let processes = members.compactMap { process(of: $0) }.filter { $0.signal(SIGKILL) }
        for process in processes {
            while process.state != .gone { await pause(.milliseconds(5)) }
            _ = Self.reap(process.pid)
        }
    }

    private func ended(_ process: ProcessIdentity, _ member: Member) -> Bool {
        guard process.state == .gone else { return false }
        _ = Self.reap(process.pid)
        return true
    }

    /// Takes the exit status of a child that has ended; nil where it has not, or is no child of this process.
    static func reap(_ pid: Int32) -> Int32? {
        var status: Int32 = 0
        guard waitpid(pid, &status, WNOHANG) == pid else { return nil }
        let signal = status & 0x7F
        return signal == 0 ? (status >> 8) & 0xFF : 128 + signal
    }
}
