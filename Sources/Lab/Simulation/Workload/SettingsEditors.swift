// The operators of a `SettingsRun`. They set and remove two properties of one bucket, and stage and withdraw two fields of one node.
// Nothing else uses that bucket or that node.

import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieWire
import NIOCore

/// Records each edit with its outcome, and holds the members' final settings against them.
final class SettingsEditors {
    private enum Field: CaseIterable {
        case timeout, ttl, zone, replaces
    }

    private struct Edit {
        let fields: [Field]
        /// No other edit sets this value. Nil removes.
        let value: String?
        let began: Int64
        var acknowledged: Int64?
        var isRefused = false
    }

    private static let bucket = ObjectKey(type: "default", bucket: "edited", key: "k").prefixes.bucket
    private static let node = "edited"

    private let world: World
    private let calls: AsideCalls
    private var draws: SeededGenerator
    private var edits: [Edit] = []
    private var nextLook: Int64 = 0

    init(in world: World, _ draws: SeededGenerator) {
        (self.world, self.draws) = (world, draws)
        calls = AsideCalls(in: world, self.draws.split())
    }

    var acknowledged: Int { edits.count { $0.acknowledged != nil } }

    func tend() {
        guard world.stage != .bootstrap, calls.hasReplies || world.now >= nextLook else { return }
        calls.deliver()
        guard world.now >= nextLook else { return }
        nextLook = world.now + World.phaseStep
        // Often several at once, so that they are concurrent.
        if world.stage == .safety, draws.chance(1, in: 8) { for _ in 0 ... draws.below(3) { edit() } }
    }

    var violations: [String] {
        let machines = world.members.filter { $0.state == .up && !$0.isGivenUp }.compactMap(\.machine)
        return Field.allCases.compactMap { field in
            let values = machines.map { Self.value(of: field, at: $0) }
            guard let value = values.first, values.allSatisfy({ $0 == value }) else {
                return "the members differ in \(field): \(values)"
            }
            return mayBeLast(value, of: field) ? nil : "\(field) is \(value ?? "absent"), which a later edit replaced"
        }
    }

    /// An edit whose outcome is unknown may take effect at any later time.
    private func mayBeLast(_ value: String?, of field: Field) -> Bool {
        let edits = edits.filter { $0.fields.contains(field) && !$0.isRefused }
        guard let lastBegan = edits.filter({ $0.acknowledged != nil }).map(\.began).max() else {
            return value == nil || edits.contains { $0.value == value }
        }
        return edits.contains { $0.value == value && $0.acknowledged ?? .max >= lastBegan }
    }

    private func edit() {
        let (number, removes) = (edits.count, draws.chance(1, in: 5))
        guard let field = draws.pick(Field.allCases) else { return }
        let span = TimeSpan.milliseconds(Int64(number + 1))
        let value = removes ? nil : field == .timeout ? "\(span)" : field == .ttl ? "\(TTL.after(span))" : "z\(number)"
        let withdraws = removes && (field == .zone || field == .replaces)
        edits.append(Edit(fields: withdraws ? [.zone, .replaces] : [field], value: value, began: world.now))
        calls.ask { token, _ in
            switch field {
            case .timeout, .ttl:
                let values = removes ? BucketProperties() : BucketProperties(timeout: span, ttl: .after(span))
                let patch = PropertiesPatch([field == .ttl ? .ttl : .timeout], of: values)
                return .setProperties(token, PropertiesChange(bucket: Self.bucket, patch: patch))
            case _ where withdraws: return .stage(token, .clear(Self.node))
            case .zone: return .stage(token, .stage(StagedChange(node: Self.node, zone: value)))
            case .replaces: return .stage(token, .stage(StagedChange(node: Self.node, replaces: value)))
            }
        } then: { [unowned self] reply in
            guard let reply else { return }
            if reply.result.failure == nil { edits[number].acknowledged = world.now }
            edits[number].isRefused = reply.result.failure?.outcome == .notApplied
        }
    }

    private static func value(of field: Field, at machine: NodeMachine) -> String? {
        let (properties, staged) = (machine.overriddenProperties(bucket: bucket), machine.stagedChanges)
        return switch field {
        case .timeout: properties.timeout.map { "\($0)" }
        case .ttl: properties.ttl.map { "\($0)" }
        case .zone: staged.first { $0.node == node }?.zone
        case .replaces: staged.first { $0.node == node }?.replaces
        }
    }
}
