// `coterie cart`: a shopping cart, as a program that uses the store.

import ArgumentParser
import CoterieClient
import CoterieCommandSupport
import CoterieDataCommands
import CoterieHTTP
import CoterieServer
import CoterieTypes

struct CartCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "cart", abstract: "Use an example shopping cart that stays writable in a network partition.",
        discussion: """
            A cart is a map with a counter for each addition, in the bucket carts of the bucket type maps. Any node \
            accepts an item, and carts that diverged merge automatically. A checkout needs a majority of the cart's \
            owners. Without a subcommand, it reads commands from the terminal until checkout or Ctrl-D.

            Examples:
              coterie cart add alice milk
              coterie cart add alice bread --amount 2
              coterie cart remove alice milk
              coterie cart show alice
              coterie cart checkout alice
              coterie cart                        by hand, the cart of guest
              coterie cart alice                  by hand, that of alice
              coterie cart demo                   what a partition makes of it
            """,
        subcommands: [Shop.self, Add.self, Remove.self, Show.self, CheckOut.self, CartDemoCommand.self],
        defaultSubcommand: Shop.self)

    /// Which cart.
    struct Arguments: ParsableArguments {
        @OptionGroup var cluster: ClusterOptions
        @Argument(help: "The cart's owner.") var cart: String
    }

    static func amount(_ amount: Int64?) throws {
        if let amount, !(1 ... 1_000_000).contains(amount) {
            throw ValidationError("--amount \(amount): allowed are 1 to 1000000")
        }
    }

    /// Does something with a cart; errors are told as every command that talks to the cluster tells them.
    static func with(_ arguments: Arguments, _ body: (Cart) async throws -> Void) async throws {
        try await DataSession.run(arguments.cluster, RequestFlags.parse([]), isWrite: true) { session in
            try await body(Cart(arguments.cart, session.client))
        }
    }

    struct Add: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "add", abstract: "Put an item into a cart.",
            discussion: """
                Examples:
                  coterie cart add alice milk
                  coterie cart add alice bread --amount 2
                """)

        @OptionGroup var arguments: Arguments
        @Argument(help: "The item.") var item: String
        @Option(help: ArgumentHelp("How many.", valueName: "count")) var amount: Int64 = 1

        func validate() throws { try CartCommand.amount(amount) }

        func run() async throws {
            try await CartCommand.with(arguments) { cart in
                try await cart.add(item, amount)
                Output.standard.line("\(cart.name.printable) has put in \(CartText.text(amount, item))")
            }
        }
    }

    struct Remove: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "remove", abstract: "Remove an item from a cart; exits with 3 if it is not there.",
            discussion: """
                Removes at most the visible amount, and prints how many that were. An addition that it has not seen \
                stays. One reachable owner of the cart is enough.

                Examples:
                  coterie cart remove alice milk
                  coterie cart remove alice bread --amount 1
                """)

        @OptionGroup var arguments: Arguments
        @Argument(help: "The item.") var item: String
        @Option(help: ArgumentHelp("How many (default: all).", valueName: "count")) var amount: Int64?

        func validate() throws { try CartCommand.amount(amount) }

        func run() async throws {
            try await CartCommand.with(arguments) { cart in
                let removal = try await cart.remove(item, amount)
                CartText.warn(ifPartial: removal.isPartial)
                guard removal.amount > 0 else {
                    throw CommandFailure(
                        .notFound, "there is no \(item.printable) in the cart of \(cart.name.printable)")
                }
                Output.standard.line("\(cart.name.printable) has taken out \(CartText.text(removal.amount, item))")
            }
        }
    }

    struct Show: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "show", abstract: "Show what is in a cart.",
            discussion: """
                Examples:
                  coterie cart show alice
                  coterie cart show alice --json
                """)

        @OptionGroup var arguments: Arguments
        @Flag(help: "Print one JSON object.") var json = false

        func run() async throws {
            try await CartCommand.with(arguments) { cart in
                let contents = try await cart.contents()
                let items = contents.items
                CartText.warn(ifPartial: contents.isPartial)
                if json {
                    let report = CartReport(cart: cart.name, items: items, partial: contents.isPartial ? true : nil)
                    Output.standard.line(try JSONText.of(report))
                } else {
                    for line in CartText.lines(items, of: cart.name, on: .standard) { Output.standard.line(line) }
                }
            }
        }
    }

    struct CheckOut: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "checkout", abstract: "Buy the items in a cart, each exactly once.",
            discussion: """
                Needs a majority of the cart's owners. Of two simultaneous checkouts only one buys an item, and a \
                concurrent addition stays in the cart. Exits with 3 if the cart is empty.

                Repeating a checkout with its --operation-id buys nothing more and prints the same items, unless \
                \(Checkout.ordersKept) other checkouts of the cart came in between.

                Examples:
                  coterie cart checkout alice
                  coterie cart checkout alice --operation-id order-4711
                """)

        @OptionGroup var arguments: Arguments
        @Option(help: ArgumentHelp("Names this checkout, so that it can be retried.", valueName: "id"))
        var operationId: String?
        @Flag(help: "Print one JSON object.") var json = false

        func validate() throws {
            guard let operationId, OperationID(text: operationId) == nil else { return }
            throw ValidationError("--operation-id: \(OperationID.allowedText), not \"\(operationId.printable)\"")
        }

        private func buy(_ cart: Cart) async throws(CoterieError) -> [Cart.Item] {
            let checkout = operationId.map { Checkout(cart: cart, id: $0) } ?? Checkout(cart: cart)
            do {
                return try await checkout.perform()
            } catch {
                guard error.outcome == .unknown else { throw error }
                let advice = "; to learn what was bought, repeat with --operation-id \(checkout.id.shellQuoted)"
                throw CoterieError(error.code, error.message + advice, outcome: .unknown, receipt: error.receipt)
            }
        }

        func run() async throws {
            try await CartCommand.with(arguments) { cart in
                let items = try await buy(cart)
                guard !items.isEmpty else {
                    throw CommandFailure(.notFound, "the cart of \(cart.name.printable) is empty")
                }
                if json {
                    let report = CartReport(cart: cart.name, items: items, checkedOut: true)
                    Output.standard.line(try JSONText.of(report))
                } else {
                    Output.standard.line("\(cart.name.printable) has bought \(CartText.text(items))")
                }
            }
        }
    }

    struct Shop: AsyncParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "shop", abstract: "Shop by hand: what to do is read from the terminal.", shouldDisplay: false)

        @OptionGroup var cluster: ClusterOptions
        @Argument(help: "The cart's owner.") var cart = "guest"

        func run() async throws {
            var arguments = Arguments()
            arguments.cluster = cluster
            arguments.cart = cart
            try await CartCommand.with(arguments) { try await CartShop($0).run() }
        }
    }
}
