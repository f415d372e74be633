// What a client makes a node hold: a request that it does not end, requests under way, answers that it does not take. Each door bounds both
// for a connection; here all connections of a door are bounded together, and in time, so that clients which never read, or
// go away without a word, cost no more than was allowed.

import CoteriePrimitives
import CoterieWire
import NIOCore
import NIOPosix
import Synchronization

#if canImport(Glibc)
    import Glibc
#elseif canImport(Darwin)
    import Darwin
#endif

/// Bytes that many may hold together. Any thread.
public final class ByteBudget: Sendable {
    public let limit: Int
    private let whole: ByteBudget?
    private let used = Mutex(0)

    /// - Parameter whole: a budget that this one is a part of.
    public init(limit: Int, within whole: ByteBudget? = nil) {
        self.limit = limit
        self.whole = whole
    }

    /// False, and nothing taken, where it would exceed the limit.
    /// - Parameter held: what the asker gives up if refused. It is free at once, or another thread would be refused for the same bytes.
    public func take(_ bytes: Int, orGive held: Int = 0) -> Bool {
        used.withLock { used in
            let fits = used + bytes <= limit
            if !fits { whole?.give(held) }
            let isTaken = fits && (whole?.take(bytes, orGive: held) ?? true)
            used += isTaken ? bytes : -held
            return isTaken
        }
    }

    /// Counts bytes that are in memory already, also beyond the limit.
    func add(_ bytes: Int) {
        used.withLock { $0 += bytes }
        whole?.add(bytes)
    }

    public func give(_ bytes: Int) { add(-bytes) }

    public var usedBytes: Int { used.withLock { $0 } }
}

/// What one connection holds. Confined to its event loop.
public final class ClientHold: @unchecked Sendable {
    public let flow = ClientFlow()
    private let budget: ByteBudget
    private let patience: TimeAmount
    private var ofRequest = 0
    private var ofAnswers = 0
    /// Requests that were read and are not answered yet, and results that are not written yet: their bytes, and how many are in the budget.
    private var underWay = (bytes: 0, counted: 0)
    private var results = (bytes: 0, counted: 0)
    private var hasEnded = false
    private var timer: Scheduled<Void>?
    /// What waited when it was last looked at; nil: more has come since.
    private var lastSeen: Int?

    /// Less than this is not counted: every busy connection has some.
    private static let smallBytes = 64 << 10

    public init(budget: ByteBudget, limits: Limits) {
        self.budget = budget
        patience = limits.answerTimeout.timeAmount
    }

    /// Notes the bytes of requests that have come and are not read yet.
    /// - Returns: false where the connections hold too much together: this one is to be closed.
    @inline(__always)
    public func holdsRequest(_ bytes: Int) -> Bool {
        if bytes < Self.smallBytes, ofRequest == 0 { return true }
        return change(&ofRequest, to: bytes < Self.smallBytes ? 0 : bytes)
    }

    /// Notes that requests of so many bytes have begun, or with a negative number that they are answered.
    @inline(__always)
    public func addRequests(_ bytes: Int) {
        underWay.bytes += bytes
        let counted = Self.counted(underWay.bytes)
        guard counted != underWay.counted, !hasEnded else { return }
        budget.add(counted - underWay.counted)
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
        return counted == results.counted || change(&results.counted, to: counted, closesIfRefused: false)
    }

    /// In whole steps, so that small requests take no lock.
    private static func counted(_ bytes: Int) -> Int { bytes / smallBytes * smallBytes }

    /// Notes what was answered and not taken. To be called when the channel's writability has changed, and when more was
    /// written to one that is not writable. A client that takes nothing for `Limits.answerTimeout` is disconnected.
    /// - Parameter unsent: bytes that the channel has not been handed yet.
    /// - Returns: as `holdsRequest`.
    public func holdsAnswers(in channel: any Channel, unsent: Int = 0) -> Bool {
        guard !hasEnded else { return true }
        flow.set(channel.isWritable ? .open : .blocked)
        guard !channel.isWritable else {
            timer?.cancel()
            timer = nil
            return change(&ofAnswers, to: 0)
        }
        lastSeen = nil
        if timer == nil { watch(channel) }
        return change(&ofAnswers, to: Self.bytesWaiting(in: channel) + unsent)
    }

    /// The connection has ended.
    public func end() {
        timer?.cancel()
        timer = nil
        guard !hasEnded else { return }
        hasEnded = true
        budget.give(ofRequest + ofAnswers + underWay.counted + results.counted)
        flow.set(.closed)
    }

    private func change(_ part: inout Int, to bytes: Int, closesIfRefused: Bool = true) -> Bool {
        guard !hasEnded else { return true }
        if bytes > part {
            let givenUp = closesIfRefused ? part : 0
            guard budget.take(bytes - part, orGive: givenUp) else {
                part -= givenUp
                return false
            }
        } else {
            budget.give(part - bytes)
        }
        part = bytes
        return true
    }

    /// Looks twice within the patience: who has taken nothing in between has gone, or never reads.
    private func watch(_ channel: any Channel) {
        timer = channel.eventLoop.assumeIsolated().scheduleTask(in: .nanoseconds(patience.nanoseconds / 2)) {
            self.timer = nil
            let waiting = Self.bytesWaiting(in: channel)
            if let lastSeen = self.lastSeen, waiting >= lastSeen { return channel.close(promise: nil) }
            self.lastSeen = waiting
            self.watch(channel)
        }
    }

    private static func bytesWaiting(in channel: any Channel) -> Int {
        (try? channel.syncOptions?.getOption(.bufferedWritableBytes)) ?? 0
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
