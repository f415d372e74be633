// Stores and fetches for one peer leave together. A single write or read is a batch of one, and travels as the bare message.
//
// What must hold: the writes leave before the node handles anything but another request. So every later message to a peer arrives
// behind the writes that were minted before it, which listings rely on.

import CoterieCausality
import CoterieNodeBase
import CoteriePrimitives
import CoterieStorage
import CoterieWire
import NIOCore

/// The stores and fetches that have not left yet.
struct Outbox {
    private struct Batch<Item> {
        let peer: MemberNumber
        let epoch: Epoch
        var items: [Item] = []
        var bytes = 0
        /// No item has to leave at once.
        var mayWait = true
    }

    private var writes: [Batch<Store>] = []
    private var reads: [Batch<Fetch>] = []
    /// The size of the last batch of each kind, which the next one is likely to reach.
    private var lastCounts = (writes: 1, reads: 1)

    /// A batch of so many bytes still fits into any frame (`Limits.maxFrameBytes`). A larger item travels alone.
    private static let mostBytes = 32 << 10
    private static let bytesBesideContent = 96

    var hasWrites: Bool { !writes.isEmpty }
    var hasReads: Bool { !reads.isEmpty }

    /// - Parameter mayWait: the store may leave with the next message to that peer.
    mutating func add(_ store: consuming Store, for peer: MemberNumber, mayWait: Bool) {
        let bytes = store.key.bytes.readableBytes + store.object.readableBytes
        let place = Self.place(in: &writes, for: peer, store.epoch, adding: bytes, expecting: lastCounts.writes)
        if !mayWait { writes[place].mayWait = false }
        writes[place].items.append(store)
    }

    mutating func add(_ fetch: consuming Fetch, for peer: MemberNumber) {
        let bytes =
            fetch.key.bytes.readableBytes + (fetch.abridgement?.mostBytes ?? 0) + fetch.floor.count
            * ByteWriter.mostDotSize
        let place = Self.place(in: &reads, for: peer, fetch.epoch, adding: bytes, expecting: lastCounts.reads)
        reads[place].items.append(fetch)
    }

    @inline(__always)
    private static func place<Item>(
        in batches: inout [Batch<Item>], for peer: MemberNumber, _ epoch: Epoch, adding bytes: Int, expecting count: Int
    ) -> Int {
        let bytes = bytes + bytesBesideContent
        var place = batches.indices.last { batches[$0].peer == peer } ?? batches.count
        if place == batches.count || batches[place].epoch != epoch || batches[place].bytes + bytes > mostBytes {
            place = batches.count
            batches.append(Batch(peer: peer, epoch: epoch))
            batches[place].items.reserveCapacity(count)
        }
        batches[place].bytes += bytes
        return place
    }

    /// Whether the peer is asked something in this tick anyway.
    func isAsked(_ peer: MemberNumber) -> Bool { reads.indices.contains { reads[$0].peer == peer } }
    func hasRead(of key: ObjectKey) -> Bool { reads.contains { $0.items.contains { $0.key == key } } }

    /// Returns how many stores have left with others.
    mutating func sendWrites(_ effects: inout Effects) -> Int {
        var batched = 0
        // Where owners share processors, the owner that is woken first has one. So the owners that are counted on come first.
        for place in writes.indices
        where !writes[place].mayWait
            && !writes[..<place].contains(where: { $0.peer == writes[place].peer && !$0.items.isEmpty })
        {
            batched += send(place, &effects)
        }
        for place in writes.indices where !writes[place].items.isEmpty { batched += send(place, &effects) }
        writes.removeAll(keepingCapacity: true)
        return batched
    }

    private mutating func send(_ place: Int, _ effects: inout Effects) -> Int {
        var stores = exchange(&writes[place].items, with: [])
        let count = stores.count
        lastCounts.writes = count
        // Under such load an fsync of their own would hold up one that somebody waits for.
        if count > 1 {
            for index in stores.indices where stores[index].isPatient { stores[index].mayPutOffFsync = true }
        }
        let message = count > 1 ? Message.storeBatch(StoreBatch(stores: stores)) : .store(stores[0])
        effects.append(
            writes[place].mayWait
                ? .sendPatiently(message, to: writes[place].peer) : .send(message, to: writes[place].peer))
        return count > 1 ? count : 0
    }

    mutating func sendReads(_ effects: inout Effects) {
        for batch in reads {
            lastCounts.reads = batch.items.count
            effects.append(
                .send(
                    batch.items.count > 1 ? .fetchBatch(FetchBatch(fetches: batch.items)) : .fetch(batch.items[0]),
                    to: batch.peer))
        }
        reads.removeAll(keepingCapacity: true)
    }
}
