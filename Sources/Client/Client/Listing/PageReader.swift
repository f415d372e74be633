// Asks nodes for the pages of one listing, over a connection of its own: large answers then hold up no request. Where the
// connection is lost the next node is asked for the same page; pages change nothing.

import CoterieClientMachine
import CoteriePrimitives
import CoterieRing
import CoterieTransport
import CoterieWire
import NIOCore

/// One page after the other. Confined to its event loop, but for `read` and `close`.
final class PageReader: @unchecked Sendable {
    /// Closes the connection when the listing is let go, finished or not.
    final class Lease: Sendable {
        let pages: PageReader
        init(_ client: CoterieClient) { pages = PageReader(client) }
        deinit { pages.close() }
    }

    private struct Question {
        let page: ListPage
        let done: CheckedContinuation<Result<ListedPage.Status, CoterieError>, Never>
        let timeout: Scheduled<Void>
        /// Nodes that were lost meanwhile.
        var losses = 0
    }

    private let client: CoterieClient
    private let eventLoop: any EventLoop
    private let tick: EndOfTick
    private var connection: NativeConnection?
    private var isConnected = false
    private var question: Question?
    private var questions: UInt64 = 0
    /// The task that reads was cancelled: it stays so.
    private var isCancelled = false
    private var turn = Int.random(in: 0 ..< 1 << 16)

    private static let cancelled = CoterieError(.cancelled, "the task was cancelled before the listing was complete")

    init(_ client: CoterieClient) {
        self.client = client
        eventLoop = client.eventLoop
        tick = EndOfTick(eventLoop: eventLoop)
    }

    /// The answer to one page; throws `timeout` after `patience`, and `cancelled` with its task.
    func read(_ page: ListPage, patience: TimeSpan) async throws(CoterieError) -> ListedPage.Status {
        let result = await withTaskCancellationHandler {
            await withCheckedContinuation { done in
                eventLoop.execute { self.ask(page, patience, done) }
            }
        } onCancel: {
            eventLoop.execute {
                self.isCancelled = true
                self.end(.failure(Self.cancelled))
            }
        }
        return try result.get()
    }

    func close() {
        eventLoop.execute {
            self.connection?.close()
            self.connection = nil
        }
    }

    private func ask(
        _ page: ListPage, _ patience: TimeSpan,
        _ done: CheckedContinuation<Result<ListedPage.Status, CoterieError>, Never>
    ) {
        guard !isCancelled else { return done.resume(returning: .failure(Self.cancelled)) }
        questions += 1
        var page = page
        page.exchange = questions
        let text = "a part of a listing did not come within \(patience); the listing is not complete"
        let timeout = eventLoop.assumeIsolated().scheduleTask(in: .nanoseconds(patience.nanoseconds)) {
            self.end(.failure(CoterieError(.timeout, text)))
        }
        question = Question(page: page, done: done, timeout: timeout)
        send()
    }

    private func send() {
        guard let question else { return }
        guard let connection else { return connect() }
        guard isConnected else { return }
        _ = connection.send(.listPage(question.page))
    }

    private func connect() {
        let members = client.layout?.members ?? []
        guard !members.isEmpty else {
            return end(.failure(CoterieError(.unreachable, "no layout of the cluster is known")))
        }
        turn += 1
        let hello = Hello(
            clusterName: client.layout?.clusterName ?? "",
            speaker: .client(name: client.configuration.settings.name), epoch: Epoch(0), layoutDigest: 0)
        var settings = TransportSettings()
        settings.client = client.configuration.security
        let connection = NativeConnection(
            to: members[turn % members.count].peer, hello: hello, tick: tick, limits: client.configuration.limits,
            settings: settings, owner: self)
        self.connection = connection
        isConnected = false
        connection.connect()
    }

    private func end(_ result: Result<ListedPage.Status, CoterieError>) {
        guard let question else { return }
        self.question = nil
        question.timeout.cancel()
        question.done.resume(returning: result)
    }
}

extension PageReader: NativeConnectionOwner {
    func connected(_ connection: NativeConnection, _ hello: Hello) {
        isConnected = true
        send()
    }

    func received(_ message: Message, on connection: NativeConnection) {
        guard case .listedPage(let listed) = message, listed.exchange == question?.page.exchange else { return }
        end(.success(listed.status))
    }

    func ended(_ connection: NativeConnection, _ end: ConnectionEnd) {
        guard self.connection === connection else { return }
        self.connection = nil
        isConnected = false
        guard question != nil else { return }
        if case .refused(let refusal) = end, refusal.reason == .unauthenticated {
            return self.end(.failure(CoterieError(.unauthenticated, refusal.text)))
        }
        question?.losses += 1
        guard let losses = question?.losses, losses <= 2 * (client.layout?.members.count ?? 1) else {
            return self.end(.failure(CoterieError(.unreachable, "no node can be asked for a listing: \(end)")))
        }
        // Once all have been tried they are given a moment.
        let pause = losses >= (client.layout?.members.count ?? 1) ? TimeAmount.milliseconds(100) : .zero
        eventLoop.assumeIsolated().scheduleTask(in: pause) { if self.connection == nil { self.send() } }
    }
}
