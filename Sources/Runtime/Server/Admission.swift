// A process that is no member yet asks the nodes that it knows to be taken in, and waits until a layout names it. Meanwhile it
// answers only health checks (`WaitingListener`). A member from the creation on whose store is empty only asks for the newest
// layout, and not for ever.

import CoteriePrimitives
import CoterieRing
import CoterieTransport
import CoterieWire
import Logging
import NIOCore

/// One request for admission. Confined to its event loop.
final class Admission: @unchecked Sendable {
    /// What a node of the cluster has answered.
    struct Answer {
        let layout: Layout
        let ports: ProtocolPorts
    }

    private let eventLoop: any EventLoop
    private let joining: NodeSettings.Joining
    /// Tells this process from others that come under the same name.
    private let process: UInt64
    /// Of a member its cluster's; nil where this process is to be taken in.
    private let clusterName: String?
    private let directory: String
    private let transport: TransportSettings
    private let logger: Logger
    private let tick: EndOfTick
    private let promise: EventLoopPromise<Answer?>
    /// Of the node that is asked now.
    private var ports = ProtocolPorts()
    private var epoch = Epoch(0)
    private var connection: NativeConnection?
    private var attempts = 0
    private var isOver = false
    private var lastEnd: String?

    /// How often it asks.
    private static let pause = TimeAmount.milliseconds(500)
    /// So long a member asks. If nobody answers it begins with the first layout, as all others may do.
    private static let patience = TimeAmount.seconds(10)

    init(
        _ joining: NodeSettings.Joining, process: UInt64, memberOf clusterName: String?, directory: String,
        on eventLoop: any EventLoop, transport: TransportSettings, logger: Logger
    ) {
        self.directory = directory
        self.transport = transport
        self.eventLoop = eventLoop
        self.joining = joining
        self.process = process
        self.clusterName = clusterName
        self.logger = logger
        tick = EndOfTick(eventLoop: eventLoop)
        promise = eventLoop.makePromise(of: Answer?.self)
    }

    private var isMember: Bool { clusterName != nil }

    /// For the log, and for health checks.
    static func purpose(isMember: Bool) -> String {
        isMember
            ? "the store is empty: requesting the newest layout"
            : "waiting to join: run coterie cluster plan, then coterie cluster commit"
    }

    /// Asks; returns the first layout that names this node; of a member any layout, nil where nobody answers in time. Throws
    /// `NodeStartError.nameTaken` or `left`, or a cancellation after `cancel`.
    func ask() async throws -> Answer? {
        logger.notice(
            "\(Self.purpose(isMember: isMember))",
            metadata: ["seeds": "\(joining.seeds.map(\.description).joined(separator: ","))"])
        return try await eventLoop.flatSubmit {
            self.connect()
            if self.isMember {
                self.eventLoop.assumeIsolated().scheduleTask(in: Self.patience) { self.end(.success(nil)) }
            }
            return self.promise.futureResult
        }.get()
    }

    /// Gives up; from any thread.
    func cancel() { eventLoop.execute { self.end(.failure(CancellationError())) } }

    private func connect() {
        guard !isOver, !joining.seeds.isEmpty else { return }
        let seed = joining.seeds[attempts % joining.seeds.count]
        attempts += 1
        let hello = Hello(
            clusterName: clusterName ?? "", speaker: .client(name: joining.member.name), epoch: Epoch(0),
            layoutDigest: 0)
        let connection = NativeConnection(to: seed, hello: hello, tick: tick, settings: transport, owner: self)
        self.connection = connection
        connection.connect()
    }

    private func request(on connection: NativeConnection) {
        guard !isOver, self.connection === connection else { return }
        guard !isMember else {
            _ = connection.send(.layoutRequest(LayoutRequest(epoch: Epoch(0))))
            return
        }
        let member = joining.member
        let change = StagedChange(
            node: member.name,
            joining: StagedChange.Joining(peer: member.peer, http: member.http, process: process),
            // What is usual is not said, so that a replacement takes it over from whom it replaces.
            weight: member.weight == 1 ? nil : member.weight,
            zone: member.zone == Member.defaultZone ? nil : member.zone)
        _ = connection.send(.joinRequest(JoinRequest(change: change)))
    }

    private func later(_ body: @escaping () -> Void) {
        eventLoop.assumeIsolated().scheduleTask(in: Self.pause, body)
    }

    private func end(_ result: Result<Answer?, any Error>) {
        guard !isOver else { return }
        isOver = true
        connection?.close()
        connection = nil
        promise.completeWith(result)
    }
}

extension Admission: NativeConnectionOwner {
    func connected(_ connection: NativeConnection, _ hello: Hello) {
        (lastEnd, ports, epoch) = (nil, hello.ports, hello.epoch)
        request(on: connection)
    }

    func received(_ message: Message, on connection: NativeConnection) {
        guard case .layoutReply(let reply) = message else { return }
        do throws(LayoutError) {
            let layout = try Layout(decoding: reply.layout)
            let answer = Answer(layout: layout, ports: ports)
            if isMember { return end(.success(answer)) }
            if let member = layout.member(named: joining.member.name) {
                guard member.peer == joining.member.peer else {
                    return end(.failure(NodeStartError.nameTaken(name: member.name, at: member.peer)))
                }
                return end(.success(answer))
            }
        } catch {
            return end(.failure(NodeStartError.layout(error)))
        }
        later { self.request(on: connection) }
    }

    func ended(_ connection: NativeConnection, _ end: ConnectionEnd) {
        self.connection = nil
        // A secured cluster shows its layout only to members, so this is how it tells a joiner to wait.
        if case .refused(let refusal) = end, refusal.reason == .unknownMember {
            let left = NodeStartError.left(name: joining.member.name, epoch: epoch, directory: directory)
            if isMember { return self.end(.failure(left)) }
        } else if lastEnd != "\(end)" {
            lastEnd = "\(end)"
            logger.warning("no answer from a node of the cluster", metadata: ["reason": "\(end)"])
        }
        later { self.connect() }
    }
}
