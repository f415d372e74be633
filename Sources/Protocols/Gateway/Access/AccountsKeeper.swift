// Keeps a node's view of the users up to date, and changes them. The users are one key of the store, and this type is its client.
//
// What must hold:
// 1. No change is lost to a concurrent one: each is a conditional write, and so an ordered command.
// 2. A node never goes back to older users: it adopts only a version that is not below its own.
// 3. A node that reaches a quorum has a change within `interval`. So has one that reaches any member with the change. Any other
//    node goes by the copy that it saved last.
// 4. The users survive the loss of their key's owners: a node that knows a newer version than the key's writes that back.

import CoterieAccess
import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import Logging
import NIOCore

public actor AccountsKeeper {
    /// Stores the users' JSON, and calls back if that has succeeded.
    public typealias Save = @Sendable ([UInt8], _ done: @escaping @Sendable () -> Void) -> Void

    private let node: any NodeGateway
    private let control: AccessControl
    private let logger: Logger
    private let members: AccountsExchange
    private let catchUps: AsyncStream<Void>
    /// To be called when a member has connected, which may know of changes that this node has missed. It does not retain the keeper.
    public nonisolated let catchUpSoon: @Sendable () -> Void
    private let save: Save
    private let seed: @Sendable () -> AdminSeed?
    private var newest: Accounts?
    /// The last value that was read, so that it is not decoded every second.
    private var lastRead: (context: VersionVector, accounts: Accounts)?

    private static let interval = Duration.seconds(1)
    /// How long a starting node tries for a quorum before it trusts its saved copy, which may have users that were removed since.
    private static let startPatience = Duration.seconds(2)

    /// - Parameters:
    ///   - node: callable from any thread.
    ///   - saved: what `save` was given last.
    public init(
        node: any NodeGateway, control: AccessControl, saved: Accounts?, logger: Logger,
        seed: @escaping @Sendable () -> AdminSeed?, save: @escaping Save
    ) {
        self.node = node
        self.control = control
        self.logger = logger
        self.seed = seed
        self.save = save
        newest = saved
        members = AccountsExchange(node: node, control: control)
        let (catchUps, request) = AsyncStream<Void>.makeStream(bufferingPolicy: .bufferingNewest(1))
        self.catchUps = catchUps
        catchUpSoon = { request.yield() }
    }

    /// Returns when its task is cancelled.
    public func run() async {
        await withDiscardingTaskGroup { [catchUps, members, control] tasks in
            tasks.addTask { await self.poll() }
            tasks.addTask { for await _ in catchUps where control.accounts != nil { await self.catchUp() } }
            tasks.addTask {
                for await json in members.offers {
                    if let accounts = Accounts(json: json.readableBytesView) { await self.adopt(accounts) }
                }
            }
        }
    }

    private func poll() async {
        let started = ContinuousClock.now
        while !Task.isCancelled {
            let (layout, successors) = (node.layout, control.successors)
            let isCurrent =
                (try? await update(within: .seconds(1)) { $0.follow(layout, successors: successors) }) != nil
            if !isCurrent, control.accounts != nil || .now > started + Self.startPatience {
                await catchUp()
                if control.accounts == nil, let newest { control.publish(newest) }
            }
            try? await Task.sleep(for: isCurrent || control.accounts != nil ? Self.interval : .milliseconds(100))
        }
    }

    private func catchUp() async {
        if let newer = await members.accounts(after: newest?.version ?? 0) { adopt(newer) }
    }

    /// Tells all members of a change, and returns the names of those that have not confirmed it. They may still go by older users.
    public func spread(_ accounts: Accounts) async -> [String] { await members.spread(accounts) }

    /// The users as a quorum has them now. They hold at this node when it returns.
    public func current() async throws(Failure) -> Accounts { try await update(within: .seconds(1)) { _ in } }

    public func apply(_ change: AccountChange, to user: String) async throws(Failure) -> Accounts {
        try await update(within: .seconds(10)) { (accounts) throws(Failure) in try accounts.apply(change, to: user) }
    }

    /// Adds those of a backup's users whose names are free, and returns their names.
    public func add(_ users: [String: User]) async throws(Failure) -> Set<String> {
        var added: Set<String> = []
        _ = try await update(within: .seconds(10)) { (accounts) throws(Failure) in
            added = Set(users.keys).subtracting(accounts.users.keys)
            for (name, user) in users where added.contains(name) {
                try accounts.apply(.add(user.password, user.grants), to: name)
                try accounts.apply(.token(user.token), to: name)
            }
        }
        return added
    }

    private func update(within timeout: TimeSpan, _ edit: (inout Accounts) throws(Failure) -> Void)
        async throws(Failure) -> Accounts
    {
        for attempt in 1 ... 30 {
            let (context, stored) = try await read(timeout)
            // Another task of this node may have adopted a later version while the read was under way. Then the write's condition fails.
            var accounts = newest.flatMap { $0.version > stored.version ? $0 : nil } ?? stored
            if accounts.version > 0 { adopt(accounts) }
            let seeded = seed().flatMap { accounts.apply($0) ? $0.user : nil }
            try edit(&accounts)
            guard accounts.version > stored.version else { return accounts }
            if try await write(accounts, over: context, timeout) {
                if let seeded {
                    logger.notice(
                        "administrative change",
                        metadata: ["change": "made \(seeded) an administrator", "from": "admin.json"])
                }
                adopt(accounts)
                return accounts
            }
            try? await Task.sleep(for: .milliseconds(Int.random(in: 0 ... 10 * attempt)))
        }
        throw Failure(.overloaded, "too many changes of users are made at once: try again")
    }

    private func adopt(_ accounts: Accounts) {
        guard accounts.version >= newest?.version ?? 0, accounts != control.accounts else { return }
        newest = accounts
        control.publish(accounts)
        if let json = try? accounts.json() { save(json) { [weak members] in members?.noteSaved(accounts.version) } }
    }

    private func read(_ timeout: TimeSpan) async throws(Failure) -> (context: VersionVector, accounts: Accounts) {
        let result = await ask(.get, timeout)
        guard case .object(let object) = result else { throw result.failure ?? Self.unreadable }
        if let lastRead, lastRead.context == object.context { return lastRead }
        guard let accounts = Accounts(newestOf: object) else { throw Self.unreadable }
        let read = (object.context, accounts)
        lastRead = read
        return read
    }

    private static let unreadable = Failure(
        .corrupt, "the cluster's users are stored in a form that this node cannot read")

    /// False if the key has changed since it was read.
    private func write(_ accounts: Accounts, over context: VersionVector, _ timeout: TimeSpan) async throws(Failure)
        -> Bool
    {
        guard let json = try? accounts.json() else { throw Failure(.internalError, "the users cannot be encoded") }
        let condition = context == VersionVector() ? Condition.absent : .unmodified(context)
        let result = await ask(.put(Content(ByteBuffer(bytes: json)), context: context, condition: condition), timeout)
        guard let failure = result.failure else { return true }
        guard failure.code == .preconditionFailed else { throw failure }
        return false
    }

    /// Names every option, so that no property of the bucket type weakens it.
    private func ask(_ operation: Operation, _ timeout: TimeSpan) async -> ClientResult {
        var options = RequestOptions()
        if operation.isWrite {
            (options.w, options.pw, options.dw) = (.quorum, .quorum, .quorum)
        } else {
            (options.r, options.pr, options.notfoundOK, options.basicQuorum) = (.quorum, .quorum, true, false)
        }
        (options.ordered, options.sloppy, options.timeout) = (.default, false, min(timeout, node.limits.maxTimeout))
        let request = ClientRequest(key: Accounts.key, operation: operation, options: options)
        return await withCheckedContinuation { done in
            node.perform(request, from: nil) { done.resume(returning: $0.result) }
        }
    }
}
