// The connections of all event loops of one node, for `CLIENT LIST`.

import CoterieAccess
import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieRing
import CoterieTransport
import NIOCore
import Synchronization

/// Any thread. Its lock is taken when a client comes, goes or asks about connections.
final class ClientRegistry: Sendable {
    /// An open connection. But for its constants, confined to its event loop.
    final class Connection: @unchecked Sendable {
        let client: RESPClient
        let eventLoop: any EventLoop
        let local: Endpoint?
        /// What `CLIENT SETINFO` has told.
        var library = (name: "", version: "")
        private let session: PipelinedSession
        private let channel: any Channel
        private let began: NIODeadline

        fileprivate init(_ client: RESPClient, _ session: PipelinedSession, on channel: any Channel) {
            (self.client, self.session, self.channel, eventLoop) = (client, session, channel, channel.eventLoop)
            (local, began) = (channel.localAddress?.endpoint, channel.eventLoop.now)
        }

        private var flags: String {
            let isBlocked = client.waiter != nil || client.copyWait != nil
            let flags =
                (client.subscriber != nil ? "P" : "") + (client.transaction.isOpen ? "x" : "") + (isBlocked ? "b" : "")
            return flags.isEmpty ? "N" : flags
        }

        /// Its line of `CLIENT LIST`, with the fields of Redis 7.0 in their order. Those of buffers that do not exist here are 0.
        var line: String {
            func seconds(since time: NIODeadline) -> String { "\((eventLoop.now - time).nanoseconds / 1_000_000_000)" }
            func count(_ kind: SubscriptionKind) -> String { "\(client.subscriber?.count(of: kind) ?? 0)" }
            let transaction = client.transaction
            let descriptor = try? channel.pipeline.syncOperations.withUnsafeTransportIfAvailable(of: CInt.self) { $0 }
            let unread = (session.handler as? RESPHandler)?.unreadBytes ?? 0
            let unsent = session.hold.unsentBytes
            let fields: KeyValuePairs<String, String> = [
                "id": "\(client.id)", "addr": client.node.session.address, "laddr": local.map { "\($0)" } ?? "",
                "fd": "\(descriptor ?? -1)", "name": String(buffer: client.name), "age": seconds(since: began),
                "idle": seconds(since: max(began, session.lastHeard)), "flags": flags,
                "db": "\(client.database.number)",
                "sub": count(.channel), "psub": count(.pattern), "ssub": count(.shard),
                "multi": "\(transaction.isOpen ? transaction.queued.count : -1)", "qbuf": "\(unread)", "qbuf-free": "0",
                "argv-mem": "0", "multi-mem": "\(transaction.bytes)", "rbs": "0", "rbp": "0", "obl": "0", "oll": "0",
                "omem": "\(unsent)", "tot-mem": "\(unread + transaction.bytes + unsent)",
                "events": unsent > 0 ? "rw" : "r",
                "cmd": client.lastCommand.isEmpty ? "NULL" : client.lastCommand.lowercased(),
                "user": client.node.session.user ?? RESPClient.defaultUser, "redir": "-1",
                "resp": "\(client.version.rawValue)", "lib-name": library.name, "lib-ver": library.version,
            ]
            return fields.map { "\($0)=\($1)" }.joined(separator: " ") + "\n"
        }
    }

    private let connections = Mutex<[ObjectIdentifier: Connection]>([:])

    /// Keeps the connection until its channel closes. To be called on the channel's event loop.
    func add(_ client: RESPClient, _ session: PipelinedSession, on channel: any Channel) {
        let (key, connection) = (ObjectIdentifier(client), Connection(client, session, on: channel))
        connections.withLock { $0[key] = connection }
        channel.closeFuture.whenComplete { _ in _ = self.connections.withLock { $0.removeValue(forKey: key) } }
    }

    func connection(of client: RESPClient) throws(RESPError) -> Connection {
        guard let connection = connections.withLock({ $0[ObjectIdentifier(client)] }) else {
            throw .bad("the connection is closed")
        }
        return connection
    }

    /// The lines of some connections, ordered by id.
    /// - Parameter isWanted: is called on each client's own event loop.
    func lines(on eventLoop: any EventLoop, where isWanted: @escaping @Sendable (RESPClient) -> Bool)
        -> EventLoopFuture<String>
    {
        let byLoop = Dictionary(grouping: connections.withLock { Array($0.values) }) { ObjectIdentifier($0.eventLoop) }
        let parts = byLoop.values.map { connections in
            connections[0].eventLoop.submit {
                connections.filter { isWanted($0.client) }.map { (id: $0.client.id, line: $0.line) }
            }
        }
        return EventLoopFuture.whenAllSucceed(parts, on: eventLoop).map {
            $0.joined().sorted { $0.id < $1.id }.map(\.line).joined()
        }
    }
}
