// The native protocol through the client library, which sends each request to an owner of its key.

import CoterieClient
import CoterieRing
import NIOCore

/// One instance of the library for each target. A request's route picks one.
package final class NativeClient: LoadClient {
    package let eventLoop: any EventLoop
    private let clients: [LoopClient]

    /// Begins to connect.
    package init(_ targets: [LoadTarget], on eventLoop: any EventLoop) {
        self.eventLoop = eventLoop
        clients = targets.map {
            LoopClient(seeds: $0.endpoints, settings: $0.settings, security: $0.security, eventLoop: eventLoop)
        }
        for client in clients { eventLoop.execute { client.start() } }
    }

    /// Nil until a node has sent it.
    package var layout: Layout? { get async throws { try await eventLoop.submit { self.clients[0].layout }.get() } }

    package var status: LoadClientStatus {
        if clients.allSatisfy(\.isFullyConnected) { return .connected }
        return clients.compactMap(\.connectionTrouble).first.map(LoadClientStatus.unreachable) ?? .connecting
    }

    package func submit(_ request: consuming LoadRequest, tag: Int, to receiver: any LoadReceiver) {
        guard case .object(let asked) = request.body else {
            let failure = LoadFailure("bad_request", "the native client takes requests for objects, not bytes")
            return receiver.answered(tag, LoadReply(failure: failure))
        }
        clients[request.route ?? 0].submit(asked, tag: UInt64(tag), to: receiver)
    }

    package func close() async {
        for client in clients {
            await withCheckedContinuation { closed in
                eventLoop.execute {
                    client.close { closed.resume() }
                    client.abort()
                }
            }
        }
    }
}
