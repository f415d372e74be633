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
    /// Takes all that is sent; counts flushes.
    private final class Network: ClientNetwork, ClientLink, CompletionReceiver {
        let eventLoop: any EventLoop
        let now = Now(monotonic: Instant(nanoseconds: 0), wall: WallTime(milliseconds: 0))
        var flushes = 0
        var receivers: [LinkReceiver] = []

        init(_ eventLoop: any EventLoop) { self.eventLoop = eventLoop }

        func connect(_ endpoint: Endpoint, _ hello: Hello, _ receiver: LinkReceiver) -> any ClientLink {
            receivers.append(receiver)
            return self
        }

        func flush() { flushes += 1 }
        func schedule(at instant: Instant, _ body: @escaping () -> Void) -> Scheduled<Void> {
            eventLoop.scheduleTask(in: .hours(1)) {}
        }
        func send(_ message: Message) -> Bool { true }
        func hasMoved() -> Bool { false }
        func close() {}
        func completed(_ tag: UInt64, _ completion: Completion) {}
    }

    /// How often a client flushes while it takes so many calls. It is connected with all of so many nodes, and asks them in turn.
    private func flushes(calls: Int, areWrites: Bool, nodes: Int) async throws -> Int {
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        return try await loop.submit {
            let network = Network(loop)
            var settings = ClientSettings()
            settings.routing = .seeds
            let client = LoopClient(
                settings: settings, seeds: (1 ... nodes).map { Endpoint(host: "nowhere", port: $0) }, clusterName: nil,
                limits: Limits(), origin: 1, network: network, logger: Logger(label: "test"))
            client.start()
            defer { client.abort() }
            for (place, receiver) in exchange(&network.receivers, with: []).enumerated() {
                let speaker = Hello.Speaker.member(number: MemberNumber(UInt32(place + 1)), name: "n", nonce: 1)
                receiver.up(Hello(clusterName: "c", speaker: speaker, epoch: Epoch(1), layoutDigest: 1))
            }
            let request = ClientRequest(
                key: ObjectKey(type: "default", bucket: "b", key: "k"),
                operation: areWrites ? .put(Content(ByteBuffer()), context: nil, condition: nil) : .get)
            for _ in 0 ..< calls { client.submit(request, tag: 0, to: network) }
            return network.flushes
        }.get()
    }

    @Test(arguments: [1, 3]) func manyReadsLeaveEarly(nodes: Int) async throws {
        #expect(try await flushes(calls: 3 * LoopClient.readsInABatch - 1, areWrites: false, nodes: nodes) == 2)
    }

    @Test(arguments: [(nodes: 1, early: 3), (nodes: 3, early: 0)])
    func writesLeaveTogetherUnlessAllAreForOneNode(nodes: Int, early: Int) async throws {
        #expect(try await flushes(calls: 3 * LoopClient.longestRow + 9, areWrites: true, nodes: nodes) == early)
    }
}
