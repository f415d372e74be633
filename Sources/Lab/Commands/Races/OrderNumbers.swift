// Workers that draw order numbers with Redis' INCR, each through another node.

import CoterieCommandSupport
import CoterieOperatingCommands
import CoteriePrimitives
import CoterieRing
import NIOCore
import NIOPosix
import Synchronization

/// Draws numbers from one key of a local cluster until it is stopped.
final class OrderNumbers: Sendable {
    static let workers = 6

    private let key: String
    private let endpoints: [Endpoint]
    private let state = Mutex((audit: NumberAudit(), firstFailure: String?.none))
    private let isStopping = Atomic(false)

    /// - Parameter key: an unused key without spaces.
    init(key: String, through members: [Member]) {
        self.key = key
        endpoints = members.map { Endpoint(host: $0.http.host, port: LocalCluster.respPort(beside: $0.peer)) }
    }

    var audit: NumberAudit { state.withLock { $0.audit } }
    var firstFailure: String? { state.withLock { $0.firstFailure } }

    func stop() { isStopping.store(true, ordering: .relaxed) }

    private var isRunning: Bool { !isStopping.load(ordering: .relaxed) && !Task.isCancelled }

    /// Returns after `stop`, when it has deleted its key.
    func run() async {
        await withTaskGroup(of: Void.self) { group in
            for worker in 0 ..< Self.workers { group.addTask { await self.work(from: worker) } }
        }
        try? await RedisConnection.with(endpoints[0]) { _ = try await $0.call("DEL \(key)") }
    }

    /// Moves on to the next node whenever a connection fails.
    private func work(from first: Int) async {
        var node = first
        while isRunning {
            do {
                try await RedisConnection.with(endpoints[node % endpoints.count]) { connection in
                    while isRunning {
                        try await draw(&connection)
                        await pause(.milliseconds(5))
                    }
                }
            } catch {
                note("\(error)")
                node += 1
                await pause(.milliseconds(20))
            }
        }
    }

    private func draw(_ connection: inout RedisConnection) async throws {
        let call = state.withLock { $0.audit.begin() }
        var number: Int64?
        defer { state.withLock { $0.audit.end(call, with: number) } }
        let line = try await connection.call("INCR \(key)")
        number = line.first == ":" ? Int64(line.dropFirst()) : nil
        if number == nil { note(line) }
    }

    private func note(_ failure: String) { state.withLock { $0.firstFailure = $0.firstFailure ?? failure } }
}

/// Sends inline commands whose replies have one line, one at a time.
private struct RedisConnection {
    let channel: any Channel
    var inbound: NIOAsyncChannelInboundStream<ByteBuffer>.AsyncIterator
    let outbound: NIOAsyncChannelOutboundWriter<ByteBuffer>

    static func with(_ endpoint: Endpoint, _ body: (inout RedisConnection) async throws -> Void) async throws {
        let wrapped = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .connectTimeout(.seconds(2))
            .connect(host: endpoint.host, port: endpoint.port) { channel in
                channel.eventLoop.makeCompletedFuture {
                    try NIOAsyncChannel<ByteBuffer, ByteBuffer>(wrappingChannelSynchronously: channel)
                }
            }
        try await wrapped.executeThenClose { inbound, outbound in
            var connection = Self(channel: wrapped.channel, inbound: inbound.makeAsyncIterator(), outbound: outbound)
            try await body(&connection)
        }
    }

    /// Returns the reply without its line ending. Closes the connection if the node hangs.
    mutating func call(_ command: String) async throws -> String {
        let timeout = channel.eventLoop.scheduleTask(in: .seconds(5)) { [channel] in channel.close(promise: nil) }
        defer { timeout.cancel() }
        try await outbound.write(ByteBuffer(string: command + "\r\n"))
        var line: [UInt8] = []
        while line.last != UInt8(ascii: "\n") {
            guard let bytes = try await inbound.next() else { throw ChannelError.eof }
            line += bytes.readableBytesView
        }
        return String(decoding: line.dropLast(2), as: UTF8.self)
    }
}
