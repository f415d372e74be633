// The example cart on real processes.

import CoterieTestSupport
import CoterieClient
import CoterieRing
import CoterieTypes
import CoterieWire
import Foundation
import Testing

@testable import CoterieExperimentCommands
@testable import CoterieOperatingCommands

@Suite(.serialized) struct CartTests {
    /// Three nodes, and a client for each that asks no other node.
    private func withClients(_ body: (Scratch, [CoterieClient]) async throws -> Void) async throws {
        try await Scratch.withCluster(["--allow-faults"]) { scratch in
            let clients = try scratch.cluster().members.map { member in
                var configuration = CoterieClient.Configuration(seeds: [member.peer])
                configuration.settings.routing = .seeds
                return try CoterieClient(configuration: configuration)
            }
            var failure: (any Error)?
            do { try await body(scratch, clients) } catch { failure = error }
            for client in clients { await client.close(grace: .zero) }
            if let failure { throw failure }
        }
    }

    /// Returns when every owner has the item.
    private func add(_ item: String, to cart: Cart, id: OperationID? = nil) async throws {
        let id = id ?? OperationID(text: UUID().uuidString)
        try await cart.map.update(
            Lot.adding(1, of: item, as: try #require(id)), id: id, options: RequestOptions(w: .all))
    }

    private func buy(_ cart: Cart, id: String = UUID().uuidString) async throws -> [String] {
        try await Checkout(cart: cart, id: id).perform().map { CartText.text($0.amount, $0.name) }
    }

    @Test func simultaneousCheckoutsBuyEachItemOnceWhileMoreAreAdded() async throws {
        try await withClients { _, clients in
            let carts = clients.map { Cart("alice", $0) }
            let rounds = Int(Checkout.ordersKept) + 8
            var bought: [String] = []
            for round in 0 ..< rounds {
                try await add("early \(round)", to: carts[round % 3])
                bought += try await withThrowingTaskGroup(of: [String].self) { group in
                    for cart in carts { group.addTask { try await buy(cart) } }
                    try await add("late \(round)", to: carts[(round + 1) % 3])
                    return try await group.reduce(into: []) { $0 += $1 }
                }
            }
            bought += try await buy(carts[0])
            #expect(bought.sorted() == (0 ..< rounds).flatMap { ["early \($0)", "late \($0)"] }.sorted())
            let fields = try await carts[0].contents().map.entries
            #expect(fields.count == Checkout.ordersKept + 1, "the orders and the turn")
        }
    }

    @Test func retriesOfCheckoutsAndAdditionsBuyNothingTwice() async throws {
        try await withClients { _, clients in
            let carts = clients.map { Cart("alice", $0) }
            let addition = clients[0].newOperationID()
            try await add("milk", to: carts[0], id: addition)
            #expect(try await buy(carts[0], id: "first") == ["milk"])
            try await add("milk", to: carts[1], id: addition)
            try await add("tea", to: carts[1])
            #expect(try await buy(carts[1], id: "first") == ["milk"])
            #expect(try await buy(carts[2], id: "second") == ["tea"])
            #expect(try await buy(carts[2], id: "first") == ["milk"])

            // The store still remembers the ids of the deleted cart's two turns.
            try await carts[0].map.delete(options: RequestOptions(w: .all))
            try await add("jam", to: carts[0])
            #expect(try await buy(carts[1]) == ["jam"])
            #expect(try await buy(carts[2]) == [])
        }
    }

    /// The removals overlap because they are made on the two sides of a partition.
    @Test func overlappingRemovalsHideNoAddition() async throws {
        try await withClients { scratch, _ in
            @discardableResult func run(_ words: String, sourceLocation: SourceLocation = #_sourceLocation) async throws
                -> Ran
            {
                let ran = try await Binary.run(words.split(separator: " ").map(String.init), in: scratch)
                #expect(ran.status == 0, "\(words): \(ran)", sourceLocation: sourceLocation)
                return ran
            }
            func shows(_ rows: String) async -> Bool {
                await becomes(rows) {
                    let ran = try await Binary.run(["cart", "show", "ann", "--node", "n1"], in: scratch)
                    return (ran.errors + ran.output).split(whereSeparator: \.isWhitespace).joined(separator: " ")
                }
            }
            try await run("cart add ann milk --amount 3 --node n1")
            // A stored cart has one counter for each item, which may be below zero.
            try await run("map update carts ann tea_counter=3 jam_counter=-1 --w all --node n1")
            try await run("local fault partition n1 n2,n3 --break")
            for (node, isPartial) in [("n1", true), ("n2", false)] {
                for item in ["milk", "tea"] {
                    let removed = try await run("cart remove ann \(item) --amount 2 --node \(node)")
                    #expect(removed.output == "ann has taken out 2 \(item)\n")
                    #expect(removed.errors.contains("no majority of the cart's owners") == isPartial)
                }
            }
            try await run("cart add ann tea --node n1")
            #expect(try await run("cart show ann --json --node n1").output.contains("partial"))
            try await run("local fault heal")
            for item in ["milk", "jam", "milk"] { try await run("cart add ann \(item) --node n1") }
            #expect(await shows("amount item 1 jam 2 milk 1 tea"))

            #expect(try await run("cart remove ann milk --amount 5 --node n1").output == "ann has taken out 2 milk\n")
            for _ in 0 ..< 2 { try await run("cart add ann jam --amount 2 --node n1") }
            #expect(try await run("cart remove ann jam --amount 4 --node n1").output == "ann has taken out 4 jam\n")
            #expect(await shows("amount item 1 jam 1 tea"))
        }
    }

    @Test func aMinorityTakesItemsAndRefusesTheCheckout() async throws {
        try await withClients { scratch, clients in
            func run(_ words: String) async throws -> Ran {
                try await Binary.run(words.split(separator: " ").map(String.init), in: scratch)
            }
            try await add("milk", to: Cart("alice", clients[0]))
            #expect(try await run("local fault partition n1 n2,n3 --break").status == 0)
            #expect(try await run("cart add alice eggs --node n1").status == 0)
            let refused = try await run("cart checkout alice --node n1")
            #expect(refused.status != 0 && refused.output.isEmpty, "\(refused)")
            #expect(refused.errors.contains("checkout needs a majority of the cart's owners"), "\(refused)")
            #expect(refused.errors.contains("this attempt bought nothing"), "\(refused)")
            let bought = try await run("cart checkout alice --node n2 --operation-id order-1")
            #expect(bought.output == "alice has bought milk\n", "\(bought)")

            #expect(try await run("local fault heal").status == 0)
            let hasHealed = await eventually {
                let contents = try? await Cart("alice", clients[0]).contents(options: RequestOptions(r: .all))
                return contents?.items.map(\.name) == ["eggs"]
            }
            #expect(hasHealed)
            #expect(try await run("cart checkout alice --node n3 --operation-id order-1").output == bought.output)
            #expect(try await run("cart checkout alice --node n2").output == "alice has bought eggs\n")
            #expect(try await run("cart checkout alice --operation-id é").status == 64)
        }
    }
}
