// Sessions that ask a real cluster one thing after the other, drawn from the same source as the simulator's sessions. The seed decides
// which requests are drawn, but not how they fall into time.

import CoterieCommandSupport
import CoterieHistory
import CoterieLoad
import CoteriePrimitives
import CoterieSimulation
import CoterieWire

final class BlackBoxWorkload: LoadWorkload {
    private struct Session {
        /// Nil: each request goes through a random node.
        let client: Int?
        var memory: SessionMemory
        /// How often its client had been restarted.
        var life = 0
        var key = 0
        /// A put follows if the request is answered with an object.
        var isUpdate = false
    }

    private let source: RequestSource
    private let recorder: HistoryRecorder
    private let clients: BlackBoxClients
    private var draws: SeededGenerator
    private var sessions: [Session] = []

    /// The load of the source's plan, which records its history.
    static func load(of source: RequestSource, recorder: HistoryRecorder, clients: BlackBoxClients, seed: UInt64)
        -> Load
    {
        let workload = BlackBoxWorkload(source, recorder, clients, seed: seed)
        return Load(workload, through: clients, arrival: .closed(sessions: workload.sessions.count), history: recorder)
    }

    private init(_ source: RequestSource, _ recorder: HistoryRecorder, _ clients: BlackBoxClients, seed: UInt64) {
        (self.source, self.recorder, self.clients) = (source, recorder, clients)
        draws = SeededGenerator(seed: seed ^ 0x626c_6163_6b62_6f78)
        for number in 0 ..< source.plan.clients * source.plan.sessionsPerClient {
            let asksNodes = clients.doorCount > 0 && draws.chance(source.plan.doorSessions, in: 1000)
            let client = asksNodes ? nil : number / source.plan.sessionsPerClient
            sessions.append(Session(client: client, memory: SessionMemory(keys: source.keys.count)))
        }
    }

    func next(in number: Int, due: Instant) -> LoadStep {
        let life = sessions[number].client.map(clients.life) ?? 0
        if life != sessions[number].life || draws.chance(source.plan.forgetting, in: 1000) {
            sessions[number].memory.forget()
        }
        let drawn = source.draw(sessions[number].memory, from: &draws, wall: .present, fresh: recorder.freshValue)
        sessions[number].life = life
        sessions[number].key = drawn.key
        sessions[number].isUpdate = drawn.isUpdate
        return send(drawn.request, in: number)
    }

    func answered(_ reply: LoadReply, in number: Int, due: Instant, at now: Instant) -> LoadStep {
        let (key, isUpdate) = (sessions[number].key, exchange(&sessions[number].isUpdate, with: false))
        if let native = reply.native, reply.failure == nil {
            sessions[number].memory.learn(native, of: key, source.kinds[key])
        }
        guard isUpdate, reply.found != nil else {
            return .pause(TimeSpan(nanoseconds: Int64(draws.below(max(1, Int(source.plan.thinkTime.nanoseconds))))))
        }
        let context = sessions[number].memory.contexts[key]
        return send(source.put(key, context: context, from: &draws, fresh: recorder.freshValue), in: number)
    }

    private func send(_ request: ClientRequest, in number: Int) -> LoadStep {
        let route = sessions[number].client ?? clients.route(toDoor: draws.below(clients.doorCount))
        return .send(LoadRequest(.object(request), route: route))
    }
}
