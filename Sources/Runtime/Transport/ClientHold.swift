// What a client makes a node hold: a request that it does not end, requests under way, answers that it does not take. Each protocol
// bounds these for a connection. Here they are counted against the budget of all its connections, and bounded in time, so that clients
// which never read, or go away without a word, cost no more than was allowed.

import CoteriePrimitives
import CoterieWire
import NIOCore
import NIOPosix

#if canImport(Glibc)
    import Glibc
#elseif canImport(Darwin)
    import Darwin
#endif

/// What one connection holds. Confined to its event loop.
public final class ClientHold: @unchecked Sendable {
    public let flow = ClientFlow()
    private let budget: ByteBudget
    private let account = ByteBudget.Account()
    private let answerTimeout: TimeAmount
    /// Those of the protocol's handler.
    private var context: ChannelHandlerContext?
    private var unwritten: (() -> Int)?
    private var disconnect: (() -> Void)?
    private var outbox: Outbox?
    private var flushes = 0
    private var ofRequest = 0
    /// Without the long buffers, which the budget counts one by one.
    private var ofAnswers = 0
    /// Requests that were read and are not answered yet, and results that are not written yet: their bytes, and how many are in the budget.
    private var underWay = (bytes: 0, counted: 0)
    private var results = (bytes: 0, counted: 0)
    private var hasEnded = false
    private var timer: Scheduled<Void>?
    /// What waited when it was last looked at; nil: more has come since.
    private var lastSeen: Int?

    /// Why a connection is closed for the budget.
    public static let overBudget = "clients hold too much (limits.maxHeldBytes)"
    /// Less than this is not counted: every busy connection has some.
    static let smallBytes = 64 << 10

    public init(budget: ByteBudget, limits: Limits) {
        self.budget = budget
        answerTimeout = limits.answerTimeout.timeAmount
    }

    /// Binds it to a connection until `end`.
    /// - Parameters:
    ///   - context: that of the handler which writes the answers.
    ///   - unwritten: bytes of answers that this handler keeps back itself.
    ///   - disconnect: closes the connection, whose memory the budget needs. Called once at most, also from within a write.
    public func attach(
        to context: ChannelHandlerContext, unwritten: (() -> Int)? = nil, disconnect: @escaping () -> Void
    ) {
        (self.context, self.unwritten, self.disconnect) = (context, unwritten, disconnect)
        account.evict = { [weak self, loop = context.eventLoop] in
            guard let self else { return }
            loop.execute { self.disconnect.take()?() }
        }
    }

    /// The connection has ended.
    public func end() {
        timer.take()?.cancel()
        guard !hasEnded else { return }
        hasEnded = true
        (context, unwritten, disconnect, outbox) = (nil, nil, nil, nil)
        budget.close(account)
        budget.addRequests(-underWay.counted)
        flow.set(.closed)
    }

    // MARK: Requests and results

    /// Notes the bytes of requests that have come and are not read yet.
    /// - Returns: false where the connections hold too much together: this one is to be closed.
    @inline(__always)
    public func holdsRequest(_ bytes: Int) -> Bool {
        let counted = Self.counted(bytes)
        guard counted != ofRequest else { return true }
        ofRequest = counted
        return report(isProgress: true)
    }

    /// Notes that requests of so many bytes have begun, or with a negative number that they are answered.
    @inline(__always)
    public func addRequests(_ bytes: Int) {
        underWay.bytes += bytes
        let counted = Self.counted(underWay.bytes)
        guard counted != underWay.counted, !hasEnded else { return }
        budget.addRequests(counted - underWay.counted)
        underWay.counted = counted
    }

    /// Whether nothing more is to be read until some requests are answered. Clients slow down before the budget forces any of them out.
    public var isFull: Bool {
        underWay.counted > 0 && (underWay.counted >= Self.mostUnderWay || budget.usedBytes > budget.limit / 2)
    }

    private static let mostUnderWay = 8 << 20

    /// Notes results that wait for others of their command or for earlier answers, or with a negative number that they are gone.
    /// - Returns: false if the connections hold too much together. The bytes are to be given back all the same.
    @inline(__always)
    @discardableResult
    public func addResults(_ bytes: Int) -> Bool {
        results.bytes += bytes
        let counted = Self.counted(results.bytes)
        return counted == results.counted || countResults(counted)
    }

    private func countResults(_ bytes: Int) -> Bool {
        let before = exchange(&results.counted, with: bytes)
        if report(isProgress: false, closesIfRefused: false) { return true }
        results.counted = before
        return false
    }

    /// In whole steps, so that small requests take no lock.
    private static func counted(_ bytes: Int) -> Int { bytes / smallBytes * smallBytes }

    private func report(isProgress: Bool, closesIfRefused: Bool = true) -> Bool {
        let holding = ByteBudget.Holding(incompleteRequest: ofRequest, unreadAnswers: ofAnswers, kept: results.counted)
        return hasEnded || budget.set(holding, of: account, isProgress: isProgress, closesIfRefused: closesIfRefused)
    }

    // MARK: Answers

    /// To be called before each write to the channel.
    @inline(__always)
    public func willWrite(_ bytes: ByteBuffer) {
        if bytes.storageCapacity > Self.smallBytes { addOutbox() }
    }

    /// To be called after each flush. Short answers to a full socket keep a buffer each, long before the channel says that it is not
    /// writable. To ask the channel is slow, so it is asked now and then.
    @inline(__always)
    public func didFlush() {
        flushes &+= 1
        if flushes & 63 == 0, outbox == nil, unsentBytes > 0 { addOutbox() }
    }

    /// Bytes that were written and that the operating system has not taken.
    public var unsentBytes: Int {
        ((try? context?.channel.syncOptions?.getOption(.bufferedWritableBytes)) ?? 0) + (outbox?.waitingBytes ?? 0)
    }

    /// To be called when the channel's writability has changed, and when `unwritten` has grown. A client that takes nothing for
    /// `Limits.answerTimeout` is disconnected.
    public func countAnswers() {
        guard let channel = context?.channel else { return }
        let isWritable = channel.isWritable
        if !isWritable { addOutbox() }
        flow.set(isWritable ? .open : .blocked)
        if isWritable, outbox?.isEmpty != false {
            timer.take()?.cancel()
        } else {
            lastSeen = nil
            if timer == nil { watch(channel) }
        }
        countShortAnswers()
    }

    /// A long buffer waits in the outbox, which keeps it until `removeUnsent`.
    func addUnsent(_ buffer: ByteBuffer) {
        // First, because the buffer may have been among the unwritten bytes.
        countShortAnswers()
        if !budget.add(ByteBudget.Extent(buffer), to: account) { disconnect.take()?() }
    }

    func removeUnsent(_ buffer: ByteBuffer) { budget.remove(ByteBudget.Extent(buffer), from: account) }

    private func countShortAnswers() {
        let counted = Self.counted((outbox?.shortBytes ?? 0) + (unwritten?() ?? 0))
        let before = exchange(&ofAnswers, with: counted)
        if counted != before, !report(isProgress: counted < before) { disconnect.take()?() }
    }

    private func addOutbox() {
        guard outbox == nil, let context else { return }
        let outbox = Outbox(of: self)
        self.outbox = outbox
        // It fails only for a channel that is closed.
        try? context.pipeline.syncOperations.addHandler(outbox, position: .before(context.handler))
    }

    /// Looks twice within the timeout: who has taken nothing in between has gone, or never reads.
    private func watch(_ channel: any Channel) {
        timer = channel.eventLoop.assumeIsolated().scheduleTask(in: .nanoseconds(answerTimeout.nanoseconds / 2)) {
            self.timer = nil
            let waiting = self.unsentBytes
            if let lastSeen = self.lastSeen, waiting >= lastSeen { return channel.close(promise: nil) }
            self.lastSeen = waiting
            self.watch(channel)
        }
    }
}

extension ServerBootstrap {
    /// Has the operating system ask clients that are silent for `Limits.keepAlive` whether they are still there. Those that have
    /// vanished without a word are disconnected a minute later.
    public func noticingLostClients(_ limits: Limits) -> ServerBootstrap {
        #if canImport(Darwin)
            let idle = TCP_KEEPALIVE
        #else
            let idle = TCP_KEEPIDLE
        #endif
        func option(_ name: CInt) -> ChannelOptions.Types.SocketOption {
            ChannelOptions.Types.SocketOption(level: .tcp, name: NIOBSDSocket.Option(rawValue: name))
        }
        return childChannelOption(.socketOption(.so_keepalive), value: 1)
            .childChannelOption(option(idle), value: max(1, Int(limits.keepAlive.milliseconds / 1_000)))
            .childChannelOption(option(TCP_KEEPINTVL), value: 10)
            .childChannelOption(option(TCP_KEEPCNT), value: 6)
    }
}
