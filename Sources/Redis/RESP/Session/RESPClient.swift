// What a connection is to its commands: who the client is, and what it has chosen.

import CoterieAccess
import CoterieCausality
import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieRedisTypes
import CoterieRing
import CoterieTransport
import CoterieTypes
import CoterieWire
import NIOCore

/// One client. Confined to the event loop of its connection.
final class RESPClient: @unchecked Sendable {
    let node: ClientGateway
    let statistics: ListenerStatistics
    let loop: LoopState
    /// Counts connections.
    let id: Int
    /// Draws a number from 0 up to one below the given one.
    let draw: (Int) -> Int

    var version = RESPVersion.two
    var name = ByteBuffer()
    /// What the client has chosen with `COTERIE.OPT`.
    var options: RequestOptions
    /// Those of a new connection.
    let defaultOptions: RequestOptions
    /// What the last command that asked for a key was worth.
    var lastReceipt: Receipt?
    var writes = WriteCopies()
    var database = Database.all[0]
    var transaction = Transaction()
    /// Set while the client has a subscription.
    var subscriber: Subscriber?
    /// Set while a blocking command is in progress.
    var waiter: Waiter?
    /// Set while `WAIT` or `WAITAOF` waits.
    var copyWait: CopyWait?
    /// False while `EXEC` performs the commands that are about no key: each must answer at once.
    var mayWait = true
    /// Nil unless a renewal of watched keys is scheduled or under way.
    var renewsWatchesUntil: NIODeadline?
    /// For `CLIENT LIST`.
    var lastCommand = ""
    /// The client has connected to the address that `CLUSTER` names.
    var isClusterClient = false
    /// The partitions that the listing in progress covers; nil: all.
    var share: [Range<Int>]?
    /// Also after its end. A weak reference would slow down each use of the session.
    var connection: PipelinedSession?
    /// That of the connection, also after its end.
    var eventLoop: (any EventLoop)?

    init(
        node: ClientGateway, statistics: ListenerStatistics, loop: LoopState, id: Int,
        timeout: TimeSpan = RESPListener.Settings().requestTimeout,
        draw: @escaping (Int) -> Int = RESPClient.randomDraws()
    ) {
        self.node = node
        self.statistics = statistics
        self.loop = loop
        self.id = id
        self.draw = draw
        var options = RequestOptions()
        options.timeLimit = timeout
        (self.options, defaultOptions) = (options, options)
    }

    /// A key of the chosen database that is not kept for long.
    func key(_ name: ByteBuffer) -> ObjectKey {
        name.withUnsafeReadableBytes { ObjectKey(in: database.bucket, key: $0, &loop.arena) }
    }

    /// Each command draws its seed, and the system's generator would take a system call for that.
    static func randomDraws() -> (Int) -> Int {
        var generator = SeededGenerator(seed: .random(in: 0 ... .max))
        return { generator.below($0) }
    }

    /// As it was when it came.
    func reset() {
        version = .two
        name = ByteBuffer()
        options = defaultOptions
        (database, transaction) = (Database.all[0], Transaction())
        subscriber?.end()
        node.session.logOut()
    }

    /// How long a command may wait for replicas, in all its steps together.
    var timeLimit: TimeSpan { options.timeLimit ?? node.limits.defaultTimeout }

    /// Refuses the command, queues it, or begins it.
    func dispatch(_ command: Command, _ arguments: Arguments) throws(RESPError) -> Step {
        if transaction.isOpen, !command.manners.contains(.neverQueues) { return try queue(command, arguments) }
        try checkRights(command, arguments)
        if subscriber != nil, version == .two, let answer = try answerAsSubscriber(command, arguments) {
            return .answer(answer)
        }
        if let perform = command.perform { return try perform(self)(arguments) }
        guard let data = command.data else { preconditionFailure("\(command.name) is performed by nothing") }
        let call = DataCall(data, arguments, for: self)
        return data.timeout == nil ? try call.begin() : try Waiter.begin(call)
    }

    var requests: Requests { Requests(client: self) }
}
