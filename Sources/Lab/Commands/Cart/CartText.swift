// Carts for people.

import CoterieCommandSupport

/// Lines about carts.
enum CartText {
    /// Says on the standard error that an answer rests on a minority of the cart's owners, if it does.
    static func warn(ifPartial isPartial: Bool) {
        guard isPartial else { return }
        Output.error.line("no majority of the cart's owners answered: changes through other nodes may be missing")
    }

    /// The items with their amounts in columns; a sentence where there are none.
    static func lines(_ items: [Cart.Item], of cart: String, on output: Output) -> [String] {
        guard !items.isEmpty else { return ["the cart of \(cart.printable) is empty"] }
        var columns = Columns([("amount", .right), ("item", .left)])
        for item in items { columns.add(["\(item.amount)", item.name.printable]) }
        return columns.lines(on: output)
    }

    /// "2 milk".
    static func text(_ amount: Int64, _ item: String) -> String {
        (amount == 1 ? "" : "\(amount) ") + item.printable
    }

    /// "milk, 2 bread"; "nothing".
    static func text(_ items: [Cart.Item]) -> String {
        items.isEmpty ? "nothing" : items.map { text($0.amount, $0.name) }.joined(separator: ", ")
    }
}

/// A cart as JSON.
struct CartReport: Encodable {
    let cart: String
    let items: [Cart.Item]
    /// Of a check-out: these were taken.
    var checkedOut: Bool?
    /// True if no majority of the cart's owners answered; otherwise absent.
    var partial: Bool?
}
