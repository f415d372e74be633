// Writes that ask a node for a local quorum. A history does not record who was asked, so its checkers take a receipt's zone on trust.
//
// What must hold:
//   - **A forwarded write is counted in its asker's zone**, whichever zone mints it (INV 42).
//   - **In a healthy cluster a write succeeds, and stays in its asker's zone** if that zone has an owner of the key.

import CoterieHistory
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// The workload `zones`.
final class LocalWrites: Workload {
    private unowned let world: World
    private let pacer: Pacer
    private let keys: [ObjectKey]
    private var violations: [Violation] = []

    init(in world: World) {
        (self.world, pacer) = (world, Pacer(.zones, in: world))
        let types = world.plan.definition.bucketTypes.filter(\.kind.holdsContents)
        keys = (0 ..< world.plan.sides[.zones, default: 0]).map {
            ObjectKey(type: types[$0 % types.count].name, bucket: "local", key: "k\($0)")
        }
        for key in keys { world.keys.add(key) }
    }

    var isDone: Bool { pacer.isDone }

    func start() {
        var keys = keys
        pacer.start { [self] in
            guard let node = pacer.pickNode(), let key = keys.popLast() else { return }
            var request = ClientRequest(key: key, operation: .put(Content(key.key), context: nil, condition: nil))
            request.options.w = .localQuorum
            node.ask(request) { [self] answer in
                guard let fault = fault(in: answer, asking: node) else { return }
                violations.append(Violation(.zones, key: key, "a write at \(node.number) \(fault)"))
            }
        }
    }

    private func fault(in answer: Answer, asking node: SimulatedNode) -> String? {
        guard answer.failure == nil, let receipt = answer.reply?.receipt, let zone = receipt.zone else {
            return world.plan.isHealthy ? "has met no local quorum: \(answer.line)" : nil
        }
        world.probes.reach(.localWrite)
        guard zone.name == node.member.zone else { return "was counted in the zone \(zone.name)" }
        let isMintedNear = world.node(receipt.coordinator)?.member.zone == zone.name
        return isMintedNear || zone.owners == 0 || !world.plan.isHealthy
            ? nil : "left its zone for \(receipt.coordinator)"
    }

    func check() -> [Violation] { violations }
}
