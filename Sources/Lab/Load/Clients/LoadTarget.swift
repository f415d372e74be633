// Where a load goes: a protocol and addresses, and the client that is made of them.

import CoterieClient
import CoterieClientMachine
import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore
import NIOPosix

package enum LoadProtocol: String, CaseIterable, Codable, Sendable {
    case native, redis, riak, http
}

package struct LoadTarget: Sendable {
    package let spoken: LoadProtocol
    /// The seeds of the native client. The other clients open one connection for each entry. Not empty.
    package var endpoints: [Endpoint]
    /// Of the native client. The others use only `maxPending`, `connectTimeout` and `defaultTimeout`.
    package var settings = ClientSettings()
    package var security = ClientSecurity()
    /// How many requests a connection takes before another one is preferred.
    package var pipeline = 1
    /// For open loops: requests that arrive together leave as whole pipelines, whatever is still unanswered.
    package var keepsBurstsWhole = false
    /// Each connection sends this first.
    package var greeting: LoadRequest?

    package init(_ spoken: LoadProtocol, _ endpoints: [Endpoint]) {
        (self.spoken, self.endpoints) = (spoken, endpoints)
    }

    /// Redis' protocol has its quorums for a connection. The other protocols take those of each request.
    package mutating func setQuorums(of options: RequestOptions) {
        let words = options.quorums.flatMap { [$0.name, "\($0.value)"] }
        if spoken == .redis, !words.isEmpty { greeting = .redis(["COTERIE.OPT"] + words) }
    }

    /// Begins to connect.
    package func client(on eventLoop: any EventLoop = MultiThreadedEventLoopGroup.singleton.next()) -> any LoadClient {
        spoken == .native ? NativeClient([self], on: eventLoop) : PipeliningClient(self, on: eventLoop)
    }

    /// Connects, runs the body and closes the client.
    package func withClient<Result>(_ body: (any LoadClient) async throws -> Result) async throws -> Result {
        try await client().closing { client in
            try await client.awaitConnections(atMost: settings.connectTimeout * 2)
            return try await body(client)
        }
    }
}

/// Connections to a cluster. `status` and `submit` are used on the event loop.
package protocol LoadClient: AnyObject, Sendable {
    var eventLoop: any EventLoop { get }
    var status: LoadClientStatus { get }
    /// The receiver is answered once, perhaps before this returns.
    func submit(_ request: consuming LoadRequest, tag: Int, to receiver: any LoadReceiver)
    /// Waits for no answer.
    func close() async
}

package enum LoadClientStatus: Equatable, Sendable {
    case connecting, connected
    /// Every connection was tried, and none is up.
    case unreachable(String)
}

extension LoadClient {
    /// Returns when all connections are up, or after the timeout. Throws a `LoadFailure` if none can be made.
    package func awaitConnections(atMost timeout: TimeSpan) async throws {
        let deadline = ContinuousClock.now + .nanoseconds(timeout.nanoseconds)
        while ContinuousClock.now < deadline {
            switch try await eventLoop.submit({ self.status }).get() {
            case .connected: return
            case .unreachable(let why): throw LoadFailure("unreachable", why)
            case .connecting: try await Task.sleep(for: .milliseconds(2))
            }
        }
    }

    /// Closes the client after the body, also if that throws.
    package func closing<Result>(after body: (Self) async throws -> Result) async rethrows -> Result {
        do {
            let result = try await body(self)
            await close()
            return result
        } catch {
            await close()
            throw error
        }
    }
}

package protocol LoadReceiver: CompletionReceiver {
    func answered(_ tag: Int, _ reply: LoadReply)
}

extension LoadReceiver {
    package func completed(_ tag: UInt64, _ completion: Completion) {
        switch completion {
        case .answered(let reply, _): answered(Int(tag), LoadReply(reply))
        case .unanswered(let unanswered): answered(Int(tag), LoadReply(failure: LoadFailure(unanswered.failure)))
        }
    }
}

extension RequestOptions {
    /// Those of `r`, `w` and `dw` that are set.
    package var quorums: [(name: String, value: Quorum)] {
        [("r", r), ("w", w), ("dw", dw)].compactMap { name, value in value.map { (name, $0) } }
    }
}
