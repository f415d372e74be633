// What leaves before the end of the event loop's tick.

import CoterieClientMachine
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import Logging
import NIOCore
import NIOPosix
import Testing

@testable import CoterieClient

@Suite struct BatchTests {
    /// Never connects; counts flushes.
    private final class Network: ClientNetwork, ClientLink, CompletionReceiver {
        let eventLoop: any EventLoop
        let now = Now(monotonic: Instant(nanoseconds: 0), wall: WallTime(milliseconds: 0))
        var flushes = 0

        init(_ eventLoop: any EventLoop) { self.eventLoop = eventLoop }

        func connect(_ endpoint: Endpoint, _ hello: Hello, _ receiver: LinkReceiver) -> any ClientLink { self }
        func flush() { flushes += 1 }
        func schedule(at instant: Instant, _ body: @escaping () -> Void) -> Scheduled<Void> {
            eventLoop.scheduleTask(in: .hours(1)) {}
        }
        func send(_ message: Message) -> Bool { false }
        func hasMoved() -> Bool { false }
        func close() {}
        func completed(_ tag: UInt64, _ completion: Completion) {}
    }

    @Test(arguments: [(isWrite: false, flushes: 2), (isWrite: true, flushes: 0)])
    func manyReadsLeaveEarlyAndWritesTogether(isWrite: Bool, flushes: Int) async throws {
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let counted = try await loop.submit {
            let network = Network(loop)
            let client = LoopClient(
                settings: ClientSettings(), seeds: [Endpoint(host: "nowhere", port: 1)], clusterName: nil,
                limits: Limits(), origin: 1, network: network, logger: Logger(label: "test"))
            client.start()
            defer { client.abort() }
            let request = ClientRequest(
                key: ObjectKey(type: "default", bucket: "b", key: "k"),
                operation: isWrite ? .put(Content(ByteBuffer()), context: nil, condition: nil) : .get)
            for _ in 1 ..< 3 * LoopClient.readsInABatch { client.submit(request, tag: 0, to: network) }
            return network.flushes
        }.get()
        #expect(counted == flushes)
    }
}
