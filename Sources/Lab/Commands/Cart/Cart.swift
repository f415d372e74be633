// A shopping cart as a client program keeps it, in a map. Dynamo was made for such a thing (DeCandia et al., 2007, section 4.4): an
// item that was put in must never be refused and never be lost.
//
// Each addition is a counter of its own, a *lot*, in an inner map that has the item's name. A removal takes from the lots that it
// has read, and a lot below zero counts as empty. So overlapping removals cannot take an addition that neither has seen.
// The cart's page keeps the same fields (carts.js).
//
// Rejected: one counter for each item. Two overlapping removals of two units from three leave it at -1, which hides the next addition.

import CoterieClient
import CoterieDataCommands
import CoterieRing
import CoterieServer
import CoterieTypes
import CoterieWire
import NIOCore

/// One cart, in the bucket `carts` of a bucket type of maps.
struct Cart: Sendable {
    struct Item: Hashable, Sendable, Codable {
        let name: String
        let amount: Int64
    }

    /// What a removal did.
    struct Removal: Hashable, Sendable {
        /// The units that it took; 0 if it saw none.
        let amount: Int64
        /// See `Contents.isPartial`.
        let isPartial: Bool
    }

    static let bucket = "carts"
    static let bucketType = "maps"

    let name: String
    let map: TypedKey<ReplicatedMap>
    private let client: CoterieClient

    init(_ name: String, _ client: CoterieClient) {
        self.name = name
        self.client = client
        map = client.bucket(Self.bucket, type: Self.bucketType).map(name)
    }

    /// One replica is enough. For an addition a fallback will do, so none is refused while any node can be reached.
    private static let alwaysWritable = RequestOptions(w: .one, ordered: .off)
    private static let mostAttempts = 5
    /// Reads that include a majority of the owners, the most complete first. The timeouts bound the wait for silent owners.
    private static let majorityReads = [
        RequestOptions(r: .all, timeout: .seconds(2), sloppy: false, ordered: .off),
        RequestOptions(r: .quorum, timeout: .seconds(5), sloppy: false, ordered: .off),
    ]

    /// Puts an item in. After an unknown outcome the same operation is sent again: it counts once.
    func add(_ item: String, _ amount: Int64 = 1) async throws(CoterieError) {
        let id = client.newOperationID()
        for attempt in 1 ... Self.mostAttempts {
            do {
                try await map.update(Lot.adding(amount, of: item, as: id), id: id, options: Self.alwaysWritable)
                return
            } catch {
                if error.outcome == .unknown, attempt < Self.mostAttempts { continue }
                // A retry that is refused says nothing about the attempts before it.
                throw CoterieError(
                    error.code, error.message, outcome: attempt > 1 ? .unknown : error.outcome, receipt: error.receipt,
                    node: error.node)
            }
        }
    }

    /// Takes up to `amount` of the units that a read shows; nil takes all of them.
    func remove(_ item: String, _ amount: Int64? = nil) async throws(CoterieError) -> Removal {
        let contents = try await contents()
        let taken = min(amount ?? .max, contents.amount(of: item))
        if taken > 0 {
            let operation = Lot.taking(amount, from: contents.lots.filter { $0.item == item })
            try await map.update(operation, seen: contents.context, options: Self.alwaysWritable)
        }
        return Removal(amount: taken, isPartial: contents.isPartial)
    }

    /// The cart as all its owners have it, because an acknowledged addition may be on just one. Failing that, as a majority has
    /// it, and then as any replica has it.
    func contents() async throws(CoterieError) -> Contents {
        for options in Self.majorityReads {
            do {
                return try await contents(options: options)
            } catch {
                guard error.exitStatus == .quorumNotMet else { throw error }
            }
        }
        var contents = try await contents(options: RequestOptions(r: .one, ordered: .off))
        contents.isPartial = true
        return contents
    }

    func contents(options: RequestOptions) async throws(CoterieError) -> Contents {
        let read = try await map.read(options: options)
        do {
            return Contents(lots: try Lot.all(in: read.value), context: read.context, map: read.value)
        } catch {
            throw CoterieError(.unreadableContent, "the cart \(name): \(error)", receipt: read.receipt)
        }
    }
}

extension Cart {
    /// What is in a cart, as one read shows it.
    struct Contents: Hashable, Sendable {
        let lots: [Lot]
        /// What was seen: a removal takes away this and no more.
        let context: KeyContext
        /// All fields, also those of `Checkout`.
        let map: MapValue
        /// Whether no majority of the owners answered, so that changes through other nodes may be missing.
        var isPartial = false

        /// Ascending by name. Amounts are at least 1.
        var items: [Item] {
            let amounts = Dictionary(lots.filter { $0.amount > 0 }.map { ($0.item, $0.amount) }) {
                Int64(clamping: Int128($0) + Int128($1))
            }
            return amounts.map { Item(name: $0.key, amount: $0.value) }.sorted { $0.name < $1.name }
        }

        func amount(of name: String) -> Int64 { items.first { $0.name == name }?.amount ?? 0 }
    }
}
