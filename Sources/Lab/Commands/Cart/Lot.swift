// The counters of a cart's map, and the operations that change them. Cart.swift says why each addition has its own.

import CoterieTypes
import NIOCore

/// What is left of one addition to a cart.
struct Lot: Hashable, Sendable {
    /// The item's inner map. Nil for a counter directly in the cart, which has the item's name: stored carts have those.
    private let parent: Field?
    private let counter: Field
    /// Below zero after overlapping removals.
    let amount: Int64

    var item: String { String(buffer: (parent ?? counter).name) }

    /// A reset keeps the id of the addition, so that a late retry does not bring the units back. That takes an entry for each lot,
    /// and an update has at most 1,000. Further lots are removed instead.
    private static let mostResets = 900

    /// In the map's order, which is the same for every reader.
    static func all(in cart: MapValue) throws(TypeFault) -> [Lot] {
        var lots = try counters(in: cart, parent: nil)
        for entry in cart.entries where entry.field.type == ReplicatedMap.name {
            let inner = try MapValue(decoding: entry.value, as: "the lots of \(entry.field)")
            lots += try counters(in: inner, parent: entry.field)
        }
        return lots
    }

    private static func counters(in map: MapValue, parent: Field?) throws(TypeFault) -> [Lot] {
        try map.entries.filter { $0.field.type == ReplicatedCounter.name }.map { (entry) throws(TypeFault) in
            let amount = try Int64(decoding: entry.value, as: "the amount of \(entry.field)")
            return Lot(parent: parent, counter: entry.field, amount: amount)
        }
    }

    /// Makes a new lot. The operation's id names it, so a retry finds the same one.
    static func adding(_ amount: Int64, of item: String, as id: OperationID) -> MapOperation {
        .update(item, ReplicatedMap.self, .update("\(id)", ReplicatedCounter.self, .add(amount)))
    }

    /// Takes `amount` units from the lots in their order; nil takes all. Lots that are left without units are cleared.
    static func taking(_ amount: Int64?, from lots: [Lot]) -> MapOperation {
        var (wanted, resets) = (amount, 0)
        var parts: [MapOperation] = []
        for lot in lots {
            if let rest = wanted, rest < lot.amount {
                if rest > 0 { parts.append(lot.updating(.add(-rest))) }
                wanted = 0
            } else {
                parts.append(resets < mostResets ? lot.updating(.reset) : lot.nested(.init(removes: [lot.counter])))
                resets += 1
                wanted? -= max(lot.amount, 0)
            }
        }
        return MapOperation(removes: parts.flatMap(\.removes), updates: parts.flatMap(\.updates))
    }

    private func updating(_ operation: CounterOperation) -> MapOperation {
        nested(MapOperation(updates: [MapOperation.Update(counter, operation.canonicalBytes())]))
    }

    /// Makes an operation on the lot's map one on the cart.
    private func nested(_ operation: MapOperation) -> MapOperation {
        parent.map { MapOperation(updates: [MapOperation.Update($0, operation.canonicalBytes())]) } ?? operation
    }
}
