// Operators who set and remove two properties of one bucket, and stage and withdraw two fields of one node, at any member.
//
// What must hold:
//   - **All members end with the same settings.**
//   - **No acknowledged change is lost** while a majority of the voters keeps its disks. Only a later or a concurrent change replaces it.
//   - **A refused change never shows.**

import CoterieHistory
import CoterieNodeMachine
import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore

/// The workload `settings`.
final class SettingsEditors: Workload {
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

    private unowned let world: World
    private let pacer: Pacer
    private var edits: [Edit] = []
    private var isSettling = false

    init(in world: World) { (self.world, pacer) = (world, Pacer(.settings, in: world)) }

    var isDone: Bool { pacer.isDone }

    func start() { pacer.start { [self] in edit() } }

    private func edit() {
        let (number, removes) = (edits.count, pacer.draws.chance(1, in: 5))
        guard let field = pacer.draws.pick(Field.allCases), let node = pacer.pickNode() else { return }
        let span = TimeSpan.milliseconds(Int64(number + 1))
        let value = removes ? nil : field == .timeout ? "\(span)" : field == .ttl ? "\(TTL.after(span))" : "z\(number)"
        let withdraws = removes && (field == .zone || field == .replaces)
        edits.append(Edit(fields: withdraws ? [.zone, .replaces] : [field], value: value, began: world.now))
        node.call { token in
            switch field {
            case .timeout, .ttl:
                let values = removes ? BucketProperties() : BucketProperties(timeout: span, ttl: .after(span))
                let patch = PropertiesPatch([field == .ttl ? .ttl : .timeout], of: values)
                return .setProperties(token, PropertiesChange(bucket: Self.bucket, patch: patch))
            case _ where withdraws: return .stage(token, .clear(Self.node))
            case .zone: return .stage(token, .stage(StagedChange(node: Self.node, zone: value)))
            case .replaces: return .stage(token, .stage(StagedChange(node: Self.node, replaces: value)))
            }
        } then: { [self] answer in
            edits[number].isRefused = answer.failure?.outcome == .notApplied
            guard answer.failure == nil else { return }
            edits[number].acknowledged = world.now
            world.probes.reach(.settingAcknowledged)
        }
    }

    func settle() -> Bool {
        isSettling = true
        return pending.isEmpty
    }

    var pending: [Pending] {
        guard isSettling, !world.layouts.votersWaitForEachOther else { return [] }
        return Field.allCases.compactMap { field in
            let values = values(of: field)
            return Set(values).count > 1 ? (.unshared, "the members differ in \(field): \(values)") : nil
        }
    }

    func check() -> [Violation] {
        guard world.settling.isEqual, !world.layouts.votersWaitForEachOther else { return [] }
        return Field.allCases.compactMap { field in
            guard let value = values(of: field).first, !mayBeLast(value, of: field) else { return nil }
            return Violation(
                .settings, "\(field) is \(value ?? "absent"), which was refused or which a later edit replaced")
        }
    }

    /// An edit whose outcome is unknown may take effect at any later time.
    private func mayBeLast(_ value: String?, of field: Field) -> Bool {
        let edits = edits.filter { $0.fields.contains(field) && !$0.isRefused }
        let fewestVoters = world.layouts.versions.map(\.voters.count).min() ?? 0
        guard !world.plan.transitions.hasDisasters, 2 * world.promise.lostDisks < fewestVoters,
            let lastBegan = edits.filter({ $0.acknowledged != nil }).map(\.began).max()
        else { return value == nil || edits.contains { $0.value == value } }
        return edits.contains { $0.value == value && $0.acknowledged ?? .max >= lastBegan }
    }

    private func values(of field: Field) -> [String?] {
        world.members.compactMap(\.machine).map { Self.value(of: field, at: $0) }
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
