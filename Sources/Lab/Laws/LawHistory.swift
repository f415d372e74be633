// The steps that a seed stands for.

import CoterieCausality
import CoteriePrimitives
import CoterieTypes

enum LawHistory {
    static let slots = 3
    /// The numbers of folds within steps begin here.
    static let foldSteps = 1_000

    static func replicas(_ count: Int) -> [ReplicaID] {
        (1 ... count).map { ReplicaID(member: MemberNumber(UInt32($0)), incarnation: Incarnation(nonce: 1)) }
    }

    /// Of a type that folds every fourth history is made for that: steps that are drawn alike seldom have two replicas fold at once.
    /// Likewise another fourth is an outage, if the type folds during one.
    static func steps<T: Lawful>(
        of type: T.Type, seed: UInt64, upTo longest: Int, orders: Bool
    ) -> (replicas: [ReplicaID], steps: [NumberedStep<T.Operation>]) {
        var draws = StepDraws<T>(seed: seed, orders: orders)
        if T.folds, seed % 8 >= 6 { draws.append(.makeUpIDs) }
        if T.self is any OutageFolding.Type, seed % 4 == 0 {
            draws.draw(longest, from: .outage)
        } else if T.folds, seed % 4 == 2 {
            draws.draw(longest / 2, from: .apart)
            for at in draws.replicas.indices { draws.append(.remember(at: at, slot: at)) }
            draws.append(.rest(folds: false))
            draws.draw(longest - draws.steps.count, from: .folding)
        } else {
            draws.draw(3 + draws.random.below(max(1, longest - 3)), from: .usual)
        }
        return (draws.replicas, draws.steps)
    }
}

/// How many of a hundred steps are of each kind.
private struct StepMix {
    enum Kind { case perform, retry, delete, remember, merge, keep, deliver, event, fold, outage, round, restart, rest }

    let shares: [(kind: Kind, percent: Int)]
    /// Whether each operation and delete is on what a client has read before.
    var isOnContexts = false
    /// Whether most operations and folds are the first replica's, most operations have no id, and most removals are the last replica's.
    var isLopsided = false

    static let usual = StepMix(shares: [
        (.perform, 38), (.retry, 6), (.delete, 4), (.remember, 4), (.merge, 18), (.keep, 4), (.deliver, 5),
        (.event, 11), (.fold, 4), (.round, 1), (.restart, 1), (.rest, 4),
    ])
    /// Replicas hear little of each other, so that retried operations are applied twice.
    static let apart = StepMix(shares: [(.perform, 65), (.retry, 25), (.remember, 7), (.merge, 2), (.restart, 1)])
    /// They fold, while clients act on what they read before.
    static let folding = StepMix(
        shares: [
            (.perform, 12), (.delete, 8), (.remember, 1), (.merge, 42), (.event, 4), (.fold, 28), (.round, 1),
            (.restart, 1), (.rest, 3),
        ], isOnContexts: true)
    /// One replica folds without another, which still hears some of it.
    static let outage = StepMix(
        shares: [
            (.perform, 50), (.retry, 2), (.delete, 5), (.remember, 5), (.merge, 8), (.keep, 2), (.deliver, 2),
            (.fold, 2), (.outage, 22), (.restart, 1), (.rest, 1),
        ], isLopsided: true)

    func kind(at percent: Int) -> Kind {
        var left = percent
        for share in shares {
            left -= share.percent
            if left < 0 { return share.kind }
        }
        preconditionFailure("the shares make a hundred")
    }
}

/// A history while it is drawn.
private struct StepDraws<T: Lawful> {
    var random: SeededGenerator
    let replicas: [ReplicaID]
    private(set) var steps: [NumberedStep<T.Operation>] = []
    /// The steps that mint events, for those that refer to one.
    private var minting: [Int] = []
    private let orders: Bool

    init(seed: UInt64, orders: Bool) {
        self.orders = orders
        random = SeededGenerator(seed: seed)
        replicas = LawHistory.replicas(random.chance(1, in: 3) ? 2 : 3)
    }

    mutating func append(_ step: LawStep<T.Operation>) {
        switch step {
        case .perform, .retry, .delete: minting.append(steps.count)
        default: break
        }
        steps.append(NumberedStep(number: steps.count, step: step))
    }

    mutating func draw(_ count: Int, from mix: StepMix) {
        for _ in 0 ..< max(0, count) {
            if orders, random.chance(1, in: 3) {
                append(.order(at: random.below(replicas.count), random.chance(2, in: 3)))
            }
            append(next(from: mix))
        }
    }

    private mutating func next(from mix: StepMix) -> LawStep<T.Operation> {
        let isUsual = mix.isLopsided && random.chance(7, in: 8)
        let at = isUsual ? 0 : random.below(replicas.count)
        let other = (at + 1 + random.below(replicas.count - 1)) % replicas.count
        // One of the last four: what is long known is of little interest.
        let earlier = minting.isEmpty ? 0 : minting[max(0, minting.count - 1 - random.below(4))]
        return switch mix.kind(at: random.below(100)) {
        case .perform:
            .perform(
                at: at, T.randomOperation(using: &random, among: replicas),
                context: mix.isOnContexts || random.chance(1, in: 4) ? slot() : nil,
                isNamed: random.chance(2, in: mix.isLopsided ? 12 : 3), clock: random.below(7) * 1000)
        case .retry: .retry(at: at, of: earlier)
        case .delete:
            .delete(
                at: isUsual ? replicas.count - 1 : at,
                context: mix.isOnContexts || random.chance(1, in: 2) ? slot() : nil)
        case .remember: .remember(at: at, slot: slot())
        case .merge: .merge(from: at, to: other)
        case .keep: .keep(at: at, slot: slot())
        case .deliver: .deliver(slot: slot(), to: at)
        case .event: .event(of: earlier, to: at)
        case .fold: .fold(at: at)
        case .outage: .outage(at: at, absent: isUsual ? replicas.count - 1 : other)
        case .round: .round
        case .restart: .restart(at: at, loses: random.pick(Loss.allCases) ?? .nothing)
        case .rest: .rest(folds: random.chance(1, in: 2))
        }
    }

    private mutating func slot() -> Int { random.below(LawHistory.slots) }
}
