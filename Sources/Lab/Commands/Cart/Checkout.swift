// Buys the contents of a cart exactly once. The cart's page does the same over HTTP (carts.js).
//
// The cart's map also holds the number of the next checkout, its *turn*, and the latest orders. One update empties what a read saw,
// records that as an order and advances the turn. Its operation id is made from the turn, so it is an ordered command, and of all
// checkouts that read the same turn the store applies one. The recorded order tells each of them whether it was that one.
//
// Rejected: a delete on the condition that the cart is unchanged. Every concurrent addition would fail it, and the items would be
// gone without a record if the answer were lost.

import CoterieClient
import CoterieCommandSupport
import CoterieHTTP
import CoterieRing
import CoterieTypes
import CoterieWire
import Foundation
import NIOCore

/// One checkout. It may be performed again, by any process, until it has an answer.
struct Checkout: Sendable {
    private struct Order: Codable {
        let id: String
        let items: [Cart.Item]
    }

    /// A retry finds its order among the last so many of the cart.
    static let ordersKept: Int64 = 32
    private static let turnField = "checkouts"
    private static let ordered = RequestOptions(timeout: .seconds(5), ordered: .all)
    private static let mostFailures = 3

    let cart: Cart
    /// Unique to this checkout.
    var id = UUID().uuidString.lowercased()

    /// Returns what this checkout has bought, now or in an earlier attempt; nothing if the cart is empty.
    func perform() async throws(CoterieError) -> [Cart.Item] {
        var answeredTurn: Int64?
        var (failures, mayHaveBought) = (0, false)
        while true {
            do throws(CoterieError) {
                let contents = try await cart.contents(options: Self.ordered)
                if let order = order(in: contents.map) { return order.items }
                guard !contents.items.isEmpty else { return [] }
                let turn = (try? contents.map.value(Self.turnField, ReplicatedMaximum.self)).flatMap(\.self) ?? 0
                guard turn != answeredTurn else {
                    // The turn's id is spent although the turn stands: its update was refused, or the cart was deleted since.
                    try await cart.map.update(MapOperation(updates: [Self.advance(turn)]), options: Self.ordered)
                    continue
                }
                do throws(CoterieError) {
                    if let map = try await buy(contents, in: turn), let order = order(in: map) { return order.items }
                } catch {
                    mayHaveBought = mayHaveBought || error.outcome == .unknown
                    failures += 1
                    guard failures < Self.mostFailures else { throw error }
                    if error.outcome == .unknown { continue }
                    guard Self.isRemembered(error) else { throw error }
                }
                (answeredTurn, mayHaveBought) = (turn, false)
            } catch {
                throw explained(error, mayHaveBought: mayHaveBought)
            }
        }
    }

    /// Returns the cart as it is afterwards, whichever checkout had the turn.
    private func buy(_ contents: Cart.Contents, in turn: Int64) async throws(CoterieError) -> MapValue? {
        let emptying = Lot.taking(nil, from: contents.lots)
        guard let text = try? JSONText.of(Order(id: id, items: contents.items)) else {
            preconditionFailure("strings and integers can be encoded")
        }
        let record = MapOperation.Update(
            Field("order-\(turn % Self.ordersKept)", ReplicatedRegister.self),
            ByteBuffer(string: text).canonicalBytes())
        var options = Self.ordered
        options.returnBody = true
        let operation = MapOperation(
            removes: emptying.removes, updates: emptying.updates + [record, Self.advance(turn)])
        let turnID = OperationID(text: "checkout-\(turn)")
        return try await cart.map.update(operation, seen: contents.context, id: turnID, options: options).value
    }

    private static func advance(_ turn: Int64) -> MapOperation.Update {
        MapOperation.Update(Field(turnField, ReplicatedMaximum.self), (turn &+ 1).canonicalBytes())
    }

    private func order(in map: MapValue) -> Order? {
        for entry in map.entries where entry.field.type == ReplicatedRegister.name {
            guard let text = try? ReplicatedRegister.Value(decoding: entry.value, as: "an order"),
                let order = try? JSONDecoder().decode(Order.self, from: Data(text.readableBytesView))
            else { continue }
            if order.id == id { return order }
        }
        return nil
    }

    /// Whether the store gives this refusal to every update with the same id. Only then is it safe to skip the turn.
    private static func isRemembered(_ error: CoterieError) -> Bool {
        [.operationRefused, .valueTooLarge, .tooManySiblings].contains(error.code) && error.receipt?.isOrdered == true
    }

    private func explained(_ error: CoterieError, mayHaveBought: Bool) -> CoterieError {
        let lacksMajority = [.insufficientReplicas, .timeout].contains(error.code)
        let reason = lacksMajority ? "checkout needs a majority of the cart's owners (\(error.message))" : error.message
        return CoterieError(
            error.code, reason + (mayHaveBought ? "" : "; this attempt bought nothing"),
            outcome: mayHaveBought ? .unknown : .notApplied, receipt: error.receipt, node: error.node)
    }
}
