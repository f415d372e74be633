// Gets and puts of random keys, mixed as in YCSB's workloads. Values are random bytes, and are not checked.

import CoterieCausality
import CoterieLab
import CoteriePrimitives
import CoterieWire
import NIOCore

package final class MixWorkload: LoadWorkload {
    /// Loads on several threads share one plan.
    package struct Plan: Sendable {
        package let mix: RequestMix
        package let keys: KeySpace
        package var valueSizes = 100 ... 100
        package var options = RequestOptions()
        /// Whether puts go without a context. Otherwise a put replaces what the workload last saw of its key.
        package var isBlind = true
        fileprivate let chooser: KeyChooser

        package init(_ mix: RequestMix, keys: KeySpace, theta: Double = 0.99) {
            (self.mix, self.keys) = (mix, keys)
            chooser = KeyChooser(mix.popularity, keys: keys.count, theta: theta)
        }

        package var reads: Bool { mix.read + mix.readModifyWrite > 0 }
    }

    /// What was last seen of each key. Empty if the plan is blind.
    package var contexts: [VersionVector]
    private let plan: Plan
    private var draws: SeededGenerator
    /// Values are slices of one random pool, so that they differ and cost nothing to make.
    private var pool = ByteBuffer()
    private var asked: [(key: Int, operation: RequestMix.Operation)] = []
    /// Keys whose insertion has begun. Their numbers follow those of the plan's keys.
    private var added: [ObjectKey] = []
    /// The numbers of those that are stored, the newest last. Only these are drawn.
    private var inserted: [Int] = []
    /// Names the inserted keys. It does not come from the seed, or a second run would find them there.
    private let origin = String(UInt64.random(in: 0 ..< 1 << 40), radix: 36)

    package init(_ plan: Plan, seed: UInt64 = 1) {
        self.plan = plan
        draws = SeededGenerator(seed: seed)
        contexts = Array(repeating: VersionVector(), count: plan.isBlind ? 0 : plan.keys.count)
        for _ in 0 ... (plan.valueSizes.upperBound + 65_536) / 8 { pool.writeInteger(draws.next()) }
    }

    /// Prepares these keys, so that each has one value if the mix reads, and later puts replace what is there. A blind plan writes
    /// every key without a look.
    package func preloading(_ keys: some Sequence<Int>) -> SequenceWorkload {
        SequenceWorkload(keys, retries: 1_000) { [self] key, session in
            request(plan.isBlind ? .update : .read, key, in: session)
        } answered: { [self] reply, session in
            let (key, operation) = asked[session]
            learn(reply, of: key)
            let needsValue = operation == .read && plan.reads && reply.failure == nil && reply.found != 1
            return needsValue ? request(.update, key, in: session) : nil
        }
    }

    package func next(in session: Int, due: Instant) -> LoadStep {
        let (operation, count) = (plan.mix.operation(for: draws.unit()), plan.keys.count)
        guard operation == .insert else {
            let drawn = plan.chooser.draw(among: count + inserted.count, &draws)
            return .send(request(operation, drawn < count ? drawn : inserted[drawn - count], in: session))
        }
        added.append(plan.keys.key(named: "i\(origin)-\(added.count)"))
        if !plan.isBlind { contexts.append(VersionVector()) }
        return .send(request(.insert, count + added.count - 1, in: session))
    }

    package func answered(_ reply: LoadReply, in session: Int, due: Instant, at now: Instant) -> LoadStep {
        guard reply.failure == nil else { return .done }
        let (key, operation) = asked[session]
        learn(reply, of: key)
        if operation == .insert { inserted.append(key) }
        return operation == .readModifyWrite ? .send(request(.update, key, in: session)) : .done
    }

    private func learn(_ reply: LoadReply, of key: Int) {
        if !plan.isBlind, let context = reply.context { contexts[key] = context }
    }

    private func request(_ operation: RequestMix.Operation, _ number: Int, in session: Int) -> LoadRequest {
        asked.set((number, operation), ofSession: session)
        let key = number < plan.keys.count ? plan.keys[number] : added[number - plan.keys.count]
        if operation == .read || operation == .readModifyWrite { return .get(key, plan.options) }
        let length = plan.valueSizes.lowerBound + draws.below(plan.valueSizes.count)
        let value = pool.getSlice(at: draws.below(65_536), length: length) ?? ByteBuffer()
        return .put(key, value, context: plan.isBlind ? nil : contexts[number], plan.options)
    }
}
