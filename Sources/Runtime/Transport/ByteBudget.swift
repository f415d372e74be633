// The memory that all clients of one protocol may make a node hold, and who is disconnected when they want more.
//
// What must hold: **the bytes in use exceed the limit only by requests that are in progress.** Bytes that several connections share
// count once. A client that makes progress is not refused while others leave their answers unread or their requests incomplete.

import NIOCore
import Synchronization

/// Bytes that many connections may hold together. Any thread.
public final class ByteBudget: Sendable {
    /// Where a buffer's bytes lie. It identifies them for as long as the buffer is kept.
    struct Extent: Hashable {
        private let address: Int
        let count: Int

        init(_ buffer: ByteBuffer) {
            address = buffer.withUnsafeReadableBytes { Int(bitPattern: $0.baseAddress) }
            count = buffer.readableBytes
        }
    }

    /// Bytes that one connection holds alone.
    struct Holding {
        var incompleteRequest = 0
        var unreadAnswers = 0
        /// What the node keeps for the client, such as results and subscriptions.
        var kept = 0

        fileprivate var bytes: Int { incompleteRequest + unreadAnswers + kept }
    }

    /// What one connection holds. The budget's lock guards it.
    final class Account: @unchecked Sendable {
        /// Has the connection closed soon. To be set before the account is used.
        var evict: @Sendable () -> Void = {}
        fileprivate var own = Holding()
        /// Unsent buffers that other connections may hold too, with the number of times that each waits here.
        fileprivate var buffers: [Extent: Int] = [:]
        fileprivate var bufferBytes = 0
        /// The ledger's clock when the client last made progress.
        fileprivate var lastProgress = 0
        fileprivate var isClosed = false

        fileprivate var bytes: Int { own.bytes + bufferBytes }
        /// Whether the client has to send or read something before memory is free.
        fileprivate var awaitsClient: Bool { bytes > own.kept }
    }

    private struct Ledger {
        let limit: Int
        let requestLimit: Int
        var used = 0
        /// The part of `used` that requests take.
        var usedByRequests = 0
        /// Counts changes.
        var clock = 0
        var holders: [ObjectIdentifier: Account] = [:]
        /// The number of accounts that hold each buffer.
        var sharers: [Extent: Int] = [:]

        /// Changes an open account, and makes room for what that has added.
        /// - Returns: false if there is no room, or the account is closed.
        mutating func change(_ account: Account, isProgress: Bool, _ edit: (inout Ledger) -> Void) -> Bool {
            guard !account.isClosed else { return false }
            clock += 1
            if isProgress || !account.awaitsClient { account.lastProgress = clock }
            let before = (used: used, requests: usedByRequests)
            edit(&self)
            holders[ObjectIdentifier(account)] = account.bytes > 0 ? account : nil
            if usedByRequests > max(requestLimit, before.requests) {
                evict(for: account, until: \.usedByRequests, fits: requestLimit, share: \.own.incompleteRequest)
                guard usedByRequests <= requestLimit else { return false }
            }
            guard used > max(limit, before.used) else { return true }
            evict(for: account, until: \.used, fits: limit, share: \.bytes)
            return used <= limit
        }

        /// Those go first that have made no progress for longest. What the node merely keeps for a client makes the client go only if it is
        /// more than others hold.
        private mutating func evict(
            for asker: Account, until usage: (Ledger) -> Int, fits limit: Int, share: (Account) -> Int
        ) {
            // One that wants most of the memory is the holder itself.
            guard share(asker) <= limit / 2 else { return }
            let average = used / max(1, holders.count)
            let candidates = holders.values.filter {
                $0.lastProgress < asker.lastProgress && share($0) > 0 && ($0.awaitsClient || $0.bytes >= average)
            }
            // Some room to spare, so that the next asker need not sort them again.
            for account in candidates.sorted(by: { $0.lastProgress < $1.lastProgress })
            where usage(self) > limit - limit / 16 {
                close(account)
                account.evict()
            }
        }

        mutating func set(_ holding: Holding, of account: Account) {
            used += holding.bytes - account.own.bytes
            usedByRequests += holding.incompleteRequest - account.own.incompleteRequest
            account.own = holding
        }

        mutating func unshare(_ extent: Extent) {
            if sharers.countDown(extent) { used -= extent.count }
        }

        /// The account's bytes are free at once, or another thread would evict a second connection for the same bytes.
        mutating func close(_ account: Account) {
            set(Holding(), of: account)
            for extent in account.buffers.keys { unshare(extent) }
            (account.buffers, account.bufferBytes, account.isClosed) = ([:], 0, true)
            holders[ObjectIdentifier(account)] = nil
        }
    }

    public let limit: Int
    private let ledger: Mutex<Ledger>

    /// - Parameter requestLimit: the part that requests may take.
    public init(limit: Int, requestLimit: Int = .max) {
        self.limit = limit
        ledger = Mutex(Ledger(limit: limit, requestLimit: requestLimit))
    }

    public var usedBytes: Int { ledger.withLock { $0.used } }

    /// Counts requests in progress, also beyond the limit: to close their connection would not free them.
    func addRequests(_ bytes: Int) {
        ledger.withLock {
            $0.used += bytes
            $0.usedByRequests += bytes
        }
    }

    /// - Parameters:
    ///   - isProgress: whether the client has sent or read something.
    ///   - closesIfRefused: otherwise a refusal changes nothing.
    /// - Returns: false if no room can be made, or the account is closed.
    func set(_ holding: Holding, of account: Account, isProgress: Bool, closesIfRefused: Bool) -> Bool {
        ledger.withLock { ledger in
            let before = account.own
            if ledger.change(account, isProgress: isProgress, { $0.set(holding, of: account) }) { return true }
            if closesIfRefused {
                ledger.close(account)
            } else {
                _ = ledger.change(account, isProgress: false) { $0.set(before, of: account) }
            }
            return false
        }
    }

    /// Counts a buffer that waits to be sent, unless another connection holds the same bytes.
    /// - Returns: false if no room can be made. The account is closed then.
    func add(_ extent: Extent, to account: Account) -> Bool {
        ledger.withLock { ledger in
            let fits = ledger.change(account, isProgress: false) { ledger in
                guard account.buffers.countUp(extent) else { return }
                account.bufferBytes += extent.count
                if ledger.sharers.countUp(extent) { ledger.used += extent.count }
            }
            if !fits { ledger.close(account) }
            return fits
        }
    }

    /// The buffer has been sent.
    func remove(_ extent: Extent, from account: Account) {
        ledger.withLock { ledger in
            _ = ledger.change(account, isProgress: true) { ledger in
                guard account.buffers.countDown(extent) else { return }
                account.bufferBytes -= extent.count
                ledger.unshare(extent)
            }
        }
    }

    /// Frees all that the account holds. It holds nothing afterwards.
    func close(_ account: Account) { ledger.withLock { $0.close(account) } }
}

extension Dictionary where Value == Int {
    /// - Returns: whether the key is new.
    fileprivate mutating func countUp(_ key: Key) -> Bool {
        self[key, default: 0] += 1
        return self[key] == 1
    }

    /// - Returns: whether the key is gone.
    fileprivate mutating func countDown(_ key: Key) -> Bool {
        guard let count = self[key] else { return false }
        self[key] = count > 1 ? count - 1 : nil
        return count == 1
    }
}
