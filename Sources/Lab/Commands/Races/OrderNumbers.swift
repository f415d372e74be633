// Workers that draw order numbers with Redis' INCR, spread over the nodes.

import CoterieClient
import CoterieLoad
import CoteriePrimitives
import CoterieRing
import NIOCore
import Synchronization

/// Draws numbers from one unused key of a local cluster until it is stopped.
final class OrderNumbers: Sendable {
    private final class Drawing: LoadWorkload, Sendable {
        let request: LoadRequest
        let state = Mutex((audit: NumberAudit(), calls: [Int]()))

        init(key: String) { request = .redis(["INCR", key]) }

        func next(in session: Int, due: Instant) -> LoadStep {
            state.withLock { state in
                let call = state.audit.begin()
                state.calls.set(call, ofSession: session)
            }
            return .send(request)
        }

        func answered(_ reply: LoadReply, in session: Int, due: Instant, at now: Instant) -> LoadStep {
            let number = reply.value.flatMap { Int64(String(buffer: $0)) }
            state.withLock { state in
                let call = state.calls[session]
                state.audit.end(call, with: number)
            }
            return .pause(.milliseconds(5))
        }
    }

    let load: Load
    private let key: String
    private let drawing: Drawing
    private let client: any LoadClient

    init(key: String, through members: [Member]) {
        var target = LoadTarget(.redis, members: members + members)
        target.settings.defaultTimeout = .seconds(5)
        self.key = key
        drawing = Drawing(key: key)
        client = target.client()
        load = Load(drawing, through: client, arrival: .closed(sessions: 6))
    }

    var audit: NumberAudit { drawing.state.withLock { $0.audit } }

    /// Returns after the load is stopped, when it has deleted its key.
    func run() async {
        try? await client.awaitConnections(atMost: .seconds(2))
        await load.run()
        let deletion = SequenceWorkload([0]) { [key] _, _ in .redis(["DEL", key]) }
        await Load(deletion, through: client, arrival: .closed(sessions: 1)).run()
        await client.close()
    }
}
