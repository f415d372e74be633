// How a node divides the file descriptors that it may have (`ulimit -n`). Clients get what is left, so that no number of connections can
// take a descriptor that the store or a link to a peer needs.

import CoterieHTTP
import CoterieRESP
import CoterieRiak
import CoterieRing
import CoterieTransport
import NIOCore

extension NodeSettings {
    /// Standard streams, signals, the data directory and its lock, name lookups.
    private static let processFiles = 14
    /// SwiftNIO's selector: epoll, an eventfd and a timerfd.
    private static let filesOfEventLoop = 3
    private static let leastStoreFiles = 8
    private static let leastConnections = 16

    /// The limits of the listeners that may be open. The peer port has its limit twice: for clients, and for connections before their hello.
    private var connectionLimits: [(limit: WritableKeyPath<NodeSettings, Int>, times: Int)] {
        var all: [(WritableKeyPath<NodeSettings, Int>, Int)] = [
            (\.http.maxConnections, 1), (\.transport.maxInboundConnections, 2),
        ]
        if riak.port > 0 || inheritsPort.riak { all.append((\.riak.maxConnections, 1)) }
        if resp.port > 0 || inheritsPort.resp { all.append((\.resp.maxConnections, 1)) }
        return all
    }

    /// HTTP runs on the process's shared event loops, one for each core. A peer that reconnects has two links for a moment.
    private var fixedFiles: Int {
        Self.processFiles + Self.filesOfEventLoop * (eventLoops + System.coreCount) + readThreads
            + AcceptLimit.spareDescriptors * connectionLimits.count + 2 * cluster.members.count
    }

    /// The least `ulimit -n` that the node can run with.
    public var leastOpenFiles: Int { fixedFiles + Self.leastStoreFiles + Self.leastConnections }

    /// Lowers the store's open files and the listeners' connections until together they fit into so many descriptors.
    /// - Parameter files: `leastOpenFiles` or more.
    /// - Returns: whether the listeners take fewer connections than was set.
    public mutating func limitConnections(toFiles files: Int) -> Bool {
        let spare = max(0, files - leastOpenFiles)
        storeFiles = min(storeFiles, Self.leastStoreFiles + spare / 4)
        let laterMembers = min(256, spare / 16)
        let room = max(Self.leastConnections, files - fixedFiles - storeFiles - laterMembers)
        let limits = connectionLimits
        let wanted = limits.reduce(0) { $0 + self[keyPath: $1.limit] * $1.times }
        guard wanted > room else { return false }
        // Each keeps one, however small its share is.
        let shared = room - limits.reduce(0) { $0 + $1.times }
        for (limit, _) in limits { self[keyPath: limit] = 1 + self[keyPath: limit] * shared / wanted }
        return true
    }
}
