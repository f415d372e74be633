// The steps of all groups that leave at the end of a tick, in one message for each peer.

import CoterieNodeBase
import CoteriePrimitives
import CoterieWire

/// Collects steps by their receiver.
final class StepOutbox {
    private struct Open {
        let member: MemberNumber
        var items: [Ordering.Item] = []
        var bytes = 0
    }

    private var open: [Open] = []
    var repeats = RepeatFilter()

    /// A message is closed when its steps have about so many bytes.
    private static let mostBytes = 1 << 20
    private static let bytesOfEachStep = 256

    var isEmpty: Bool { open.isEmpty }

    func add(_ item: Ordering.Item, for member: MemberNumber) {
        var place = open.lastIndex { $0.member == member } ?? open.count
        if place < open.count, open[place].bytes >= Self.mostBytes { place = open.count }
        if place == open.count { open.append(Open(member: member)) }
        open[place].bytes += Self.bytesOfEachStep + item.step.payloadBytes
        open[place].items.append(item)
    }

    func send(under epoch: Epoch, at now: Instant, _ effects: inout Effects) {
        for place in open.indices {
            let member = open[place].member
            var items = exchange(&open[place].items, with: [])
            items.removeAll { !repeats.admits($0, for: member, at: now) }
            if !items.isEmpty { effects.append(.send(.ordering(Ordering(epoch: epoch, items: items)), to: member)) }
        }
        removeAll()
    }

    func removeAll() { open.removeAll(keepingCapacity: true) }
}
