// The native door: the client library, which sends each request to an owner of its key.

import CoterieCausality
import CoterieClient
import CoterieClientMachine
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

final class NativeBenchClient: BenchClient, CompletionReceiver, @unchecked Sendable {
    private let client: LoopClient
    private let options: RequestOptions
    private var receiver: (any BenchReceiver)?

    init(_ plan: BenchPlan, on eventLoop: any EventLoop) {
        client = LoopClient(
            seeds: plan.endpoints, settings: plan.clientSettings, security: plan.security, eventLoop: eventLoop)
        options = plan.options
    }

    var eventLoop: any EventLoop { client.eventLoop }
    var layout: Layout? { client.layout }
    var isFullyConnected: Bool { client.isFullyConnected }
    var connectionTrouble: String? { client.connectionTrouble }

    func start(for receiver: any BenchReceiver) {
        self.receiver = receiver
        client.start()
    }

    func submit(_ request: consuming BenchRequest, tag: Int) {
        let operation: Operation =
            switch request.value.take() {
            case let value?: .put(Content(value), context: request.context.take(), condition: nil)
            case nil: .get
            }
        client.submit(
            ClientRequest(key: request.key, operation: operation, options: options), tag: UInt64(tag), to: self)
    }

    func completed(_ tag: UInt64, _ completion: Completion) {
        let answer: BenchAnswer
        switch completion {
        case .unanswered(let unanswered): answer = .failed(BenchFailure(unanswered.failure))
        case .answered(let reply, _):
            switch reply.result {
            case .object(let object): answer = .found(values: object.siblings.count, context: object.context)
            case .stored(let context, _): answer = .stored(context: context)
            case .failed(let failure): answer = .failed(BenchFailure(failure))
            }
        }
        receiver?.answered(Int(tag), answer)
    }

    func close() -> EventLoopFuture<Void> {
        receiver = nil
        let closed = eventLoop.makePromise(of: Void.self)
        client.close { closed.succeed() }
        client.abort()
        return closed.futureResult
    }
}

extension BenchFailure {
    fileprivate init(_ failure: Failure) {
        self.init(code: failure.code.description, message: failure.message, outcome: failure.outcome)
    }
}
