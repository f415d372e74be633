// Chains of several members in virtual time: messages are lost, repeated and overtake each other, processes crash with
// what was not durable, stores are lost. A seed decides all of it. "Layouts" are short texts that name their voters.

import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore
import Testing

@testable import CoterieControl

final class ChainWorld {
    struct Plan {
        var nodes = 5
        var seed: UInt64
        /// In percent of all messages.
        var loss = 0
        var repeats = 0
        /// Each version names voters of its own, three to all of the nodes.
        var changesVoters = false
        /// In a storm a process that starts again has a wall clock that was set back by far.
        var setsClocksBack = false
        var breaks: Mutant?
    }

    /// What a broken chain does, so that the tests show that they would see it.
    enum Mutant: CaseIterable {
        /// A store that was lost votes as if it had never said anything.
        case votesAfterLoss
        /// Answers leave before they are durable.
        case answersBeforeDurable
        /// A proposer proposes its own, whatever was accepted before.
        case ignoresAccepted
        /// A promise counts that was given before its voter's store was lost.
        case countsOldPromises
        /// A vote that was got back counts on where other voters decide.
        case votesAmongOthers
    }

    /// One version: `epoch author voters…`.
    struct Version: Hashable {
        let epoch: Epoch
        let author: UInt64
        let voters: [MemberNumber]

        var bytes: ByteBuffer {
            ByteBuffer(string: "\(epoch.rawValue) \(author) " + voters.map { "\($0.rawValue)" }.joined(separator: " "))
        }

        init(epoch: Epoch, author: UInt64, voters: [MemberNumber]) {
            self.epoch = epoch
            self.author = author
            self.voters = voters
        }

        init(_ bytes: ByteBuffer) {
            let parts = String(buffer: bytes).split(separator: " ").map { UInt64($0)! }
            epoch = Epoch(parts[0])
            author = parts[1]
            voters = parts[2...].map { MemberNumber(UInt32($0)) }
        }
    }

    struct Node {
        var life: UInt64 = 0
        var isUp = true
        var chain: LayoutChain
        var newest: Version
        /// What a crash leaves.
        var layoutRecord: Version
        var votesRecord: ByteBuffer?
        var isRecordLost = false
    }

    private enum Event {
        case message(Message, from: Int, to: Int, life: UInt64?)
        case recorded(ByteBuffer, Message, to: Int, at: Int, life: UInt64)
        case learnt(Version, at: Int, life: UInt64)
    }

    private(set) var plan: Plan
    private(set) var nodes: [Node] = []
    private(set) var now = Instant(nanoseconds: 1_000_000_000)
    private(set) var outcomes: [(node: Int, ProposalOutcome)] = []
    /// What was acted on anywhere, by number: the judge.
    private(set) var versions: [Epoch: Version] = [:]
    private(set) var violation: String?
    /// The next one last.
    private var events: [(at: Instant, serial: Int, what: Event)] = []
    private var serial = 0
    private var authors: UInt64 = 0
    private(set) var generator: SeededGenerator
    /// Which side of a partition each is on.
    private var sides: [Int]
    static let patience = TimeSpan.milliseconds(500)

    init(_ plan: Plan) {
        self.plan = plan
        generator = SeededGenerator(seed: plan.seed)
        sides = Array(repeating: 0, count: plan.nodes)
        let voters = (1 ... plan.nodes).map { MemberNumber(UInt32($0)) }
        let first = Version(epoch: Epoch(1), author: 0, voters: voters)
        versions[first.epoch] = first
        for index in 0 ..< plan.nodes {
            nodes.append(
                Node(chain: chain(index, life: 0, first), newest: first, layoutRecord: first, votesRecord: nil))
            open(index, Votes(version: first.epoch, isWhole: true))
        }
    }

    static func member(_ node: Int) -> MemberNumber { MemberNumber(UInt32(node + 1)) }
    private static func node(_ member: MemberNumber) -> Int { Int(member.rawValue) - 1 }

    private func chain(_ index: Int, life: UInt64, _ version: Version) -> LayoutChain {
        LayoutChain(
            me: Self.member(index), nonce: UInt64(index + 1) << 32 | life, patience: Self.patience,
            newest: version.epoch, voters: version.voters)
    }

    // MARK: What tests do

    /// A new layout behind the newest that the node knows; false where one of it is under way.
    @discardableResult
    func propose(at index: Int, patience: TimeSpan = .seconds(10), voters chosen: [Int]? = nil) -> Version? {
        guard nodes[index].isUp, !nodes[index].chain.isProposing else { return nil }
        authors += 1
        var voters = (chosen ?? Array(0 ..< plan.nodes)).map(Self.member)
        if plan.changesVoters {
            generator.shuffle(&voters)
            voters = voters.prefix(3 + generator.below(plan.nodes - 2)).sorted()
        }
        let version = Version(epoch: Epoch(nodes[index].newest.epoch.rawValue + 1), author: authors, voters: voters)
        let deadline = now + patience
        with(index) { $0.propose(version.bytes, until: deadline, at: $1, &$2) }
        return version
    }

    /// The process ends; what was not durable is gone.
    func crash(_ index: Int) { nodes[index].isUp = false }

    /// - Parameter isEarly: its wall clock was set back by far.
    func restart(_ index: Int, wiped: Bool = false, isEarly: Bool = false) {
        let life = nodes[index].life + 1
        let first = versions[Epoch(1)]!
        if wiped {
            nodes[index].layoutRecord = first
            nodes[index].votesRecord = nil
            nodes[index].isRecordLost = plan.breaks != .votesAfterLoss
        }
        let layout = nodes[index].layoutRecord
        let record = nodes[index].votesRecord.flatMap { try? Votes(decoding: $0) }
        nodes[index].life = life
        nodes[index].isUp = true
        nodes[index].newest = layout
        nodes[index].chain = chain(index, life: life, layout)
        let votes = record ?? Votes(version: layout.epoch, isWhole: !nodes[index].isRecordLost)
        open(index, votes, isEarly: isEarly)
    }

    func split(_ sides: [Int]) { self.sides = sides }
    func heal() { sides = Array(repeating: 0, count: plan.nodes) }

    /// All are up and connected, and no message is lost any more.
    func calm() {
        heal()
        plan.loss = 0
        for index in nodes.indices where !nodes[index].isUp { restart(index) }
    }

    func outcome(of index: Int) -> ProposalOutcome? { outcomes.last { $0.node == index }?.1 }

    /// Lets that much time pass.
    func run(_ span: TimeSpan) {
        let end = now + span
        while step(until: end) {}
        now = end
    }

    /// Runs until the condition holds; false where it does not within `span`.
    func run(atMost span: TimeSpan, until condition: (ChainWorld) -> Bool) -> Bool {
        let end = now + span
        while !condition(self) { if !step(until: end) { return condition(self) } }
        return true
    }

    // MARK: Running

    private func step(until end: Instant) -> Bool {
        var timer: (at: Instant, index: Int)?
        for index in nodes.indices where nodes[index].isUp {
            guard let due = nodes[index].chain.due else { continue }
            if timer.map({ due < $0.at }) ?? true { timer = (max(due, now), index) }
        }
        if let event = events.last, timer.map({ event.at <= $0.at }) ?? true {
            guard event.at <= end else { return false }
            events.removeLast()
            now = max(now, event.at)
            happen(event.what)
            return true
        }
        guard let timer, timer.at <= end else { return false }
        now = max(now, timer.at)
        with(timer.index) { $0.timePassed($1, &$2) }
        return true
    }

    private func happen(_ event: Event) {
        switch event {
        case .message(let message, let from, let to, let life):
            guard nodes[to].isUp, life == nil || life == nodes[to].life else { return }
            switch message {
            case .layoutReply(let reply): learn(Version(reply.layout), at: to)
            case .layoutRequest(let request):
                if nodes[to].newest.epoch > request.epoch { tell(from, by: to) }
            default: with(to) { $0.receive(message, from: Self.member(from), at: $1, &$2) }
            }
        case .recorded(let record, let message, let to, let index, let life):
            guard nodes[index].isUp, nodes[index].life == life else { return }
            nodes[index].votesRecord = record
            answer(message, to, by: index)
        case .learnt(let version, let index, let life):
            guard nodes[index].isUp, nodes[index].life == life, version.epoch > nodes[index].newest.epoch else {
                return
            }
            if let known = versions[version.epoch], known != version, violation == nil {
                violation = "\(version) at \(Self.member(index)), and \(known)"
            }
            versions[version.epoch] = version
            nodes[index].layoutRecord = version
            nodes[index].newest = version
            let couldVote = nodes[index].chain.votes?.canVote == true
            with(index) {
                $0.adopted(version.bytes, epoch: version.epoch, voters: version.voters, at: $1, &$2)
            }
            if plan.breaks == .votesAmongOthers, couldVote, nodes[index].chain.votes?.canVote == false {
                open(index, Votes(version: Epoch(version.epoch.rawValue + 1), isWhole: true))
            }
            // Gossip: others hear of it, if the message arrives.
            for other in nodes.indices where other != index { tell(other, by: index) }
        }
    }

    private func answer(_ message: Message, _ to: Int, by index: Int) {
        if to == index {
            with(index) { $0.receive(message, from: Self.member(index), at: $1, &$2) }
        } else {
            send(message, from: index, to: to)
        }
    }

    private func learn(_ version: Version, at index: Int) {
        guard version.epoch > nodes[index].newest.epoch else { return }
        push(.learnt(version, at: index, life: nodes[index].life), after: disk())
    }

    private func tell(_ other: Int, by index: Int) {
        send(.layoutReply(LayoutReply(layout: nodes[index].newest.bytes)), from: index, to: other)
    }

    private func open(_ index: Int, _ votes: Votes, isEarly: Bool = false) {
        let wall = WallTime(milliseconds: isEarly ? 0 : now.nanoseconds / 1_000_000)
        with(index) { $0.open(votes, at: $1, wall: wall, &$2) }
    }

    private func with(_ index: Int, _ call: (inout LayoutChain, Instant, inout [ChainEffect]) -> Void) {
        var effects: [ChainEffect] = []
        call(&nodes[index].chain, now, &effects)
        for effect in effects { perform(effect, index) }
    }

    private func perform(_ effect: ChainEffect, _ index: Int) {
        switch effect {
        case .send(let message, let member): send(message, from: index, to: Self.node(member))
        case .vote(let record, let message, let member):
            if plan.breaks == .answersBeforeDurable { answer(message, Self.node(member), by: index) }
            push(.recorded(record, message, to: Self.node(member), at: index, life: nodes[index].life), after: disk())
        case .remember(let record): nodes[index].votesRecord = record
        case .tellLayout(let member): tell(Self.node(member), by: index)
        case .askForLayout(let member):
            send(.layoutRequest(LayoutRequest(epoch: nodes[index].newest.epoch)), from: index, to: Self.node(member))
        case .decided(let layout): learn(Version(layout), at: index)
        case .ended(let outcome): outcomes.append((index, outcome))
        }
    }

    private func send(_ message: Message, from: Int, to: Int) {
        guard sides[from] == sides[to], !generator.chance(plan.loss, in: 100) else { return }
        var message = message
        if case .promised(var promise) = message, case .promised(var pledge) = promise.outcome {
            if plan.breaks == .ignoresAccepted { pledge.accepted = nil }
            if plan.breaks == .countsOldPromises { pledge.others = [] }
            promise.outcome = .promised(pledge)
            message = .promised(promise)
        }
        let count = generator.chance(plan.repeats, in: 100) ? 2 : 1
        // Now and then one is very late, and arrives in another life of its receiver or after one of its sender.
        for _ in 0 ..< count {
            let longest = generator.chance(1, in: 20) ? 3_000_000 : 5_000
            push(
                .message(message, from: from, to: to, life: nil),
                after: .microseconds(Int64(1 + generator.below(longest))))
        }
    }

    private func disk() -> TimeSpan { .microseconds(Int64(1 + generator.below(3_000))) }

    private func push(_ event: Event, after span: TimeSpan) {
        serial += 1
        let at = now + span
        let place = events.lastIndex { $0.at > at }.map { $0 + 1 } ?? 0
        events.insert((at, serial, event), at: place)
    }

    func drawn(_ bound: Int) -> Int { generator.below(bound) }
}
