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
    private struct Batch<Rows: Batching> {
        let peer: MemberNumber
        let epoch: Epoch
        /// The first item is written as a row only when a second one comes.
        var lone: Rows.Item?
        var rows: Rows?
        var bytes = 0
        /// No item has to leave at once.
        var mayWait = true

        var isEmpty: Bool { bytes == 0 }

        @inline(__always)
        mutating func add(_ item: Rows.Item, expecting capacity: Int) {
            if rows?.add(item) != nil { return }
            guard let first = lone.take() else { return lone = item }
            rows = Rows(epoch: epoch, capacity: capacity)
            rows?.add(first)
            rows?.add(item)
        }
    }

    private var writes: [Batch<StoreBatch>] = []
    private var reads: [Batch<FetchBatch>] = []
    /// The bytes of the last batch of each kind, which the next one is likely to reach.
    private var lastBytes = (writes: 0, reads: 0)

    /// A batch of so many bytes still fits into any frame (`Limits.maxFrameBytes`). A larger item travels alone.
    private static let mostBytes = 32 << 10
    private static let bytesBesideContent = 96

    var hasWrites: Bool { !writes.isEmpty }
    var hasReads: Bool { !reads.isEmpty }

    /// - Parameter mayWait: the store may leave with the next message to that peer.
    mutating func add(_ store: Store, for peer: MemberNumber, mayWait: Bool) {
        let bytes = store.key.bytes.readableBytes + store.object.readableBytes
        let place = Self.place(in: &writes, for: peer, store.epoch, adding: bytes)
        if !mayWait { writes[place].mayWait = false }
        writes[place].add(store, expecting: lastBytes.writes)
    }

    mutating func add(_ fetch: Fetch, for peer: MemberNumber) {
        let bytes = fetch.key.bytes.readableBytes + fetch.mostDetailBytes
        reads[Self.place(in: &reads, for: peer, fetch.epoch, adding: bytes)].add(fetch, expecting: lastBytes.reads)
    }

    @inline(__always)
    private static func place<Rows>(
        in batches: inout [Batch<Rows>], for peer: MemberNumber, _ epoch: Epoch, adding bytes: Int
    ) -> Int {
        let bytes = bytes + bytesBesideContent
        var place = batches.count - 1
        while place >= 0, batches[place].peer != peer { place -= 1 }
        if place < 0 || batches[place].epoch != epoch || batches[place].bytes + bytes > mostBytes {
            place = batches.count
            batches.append(Batch(peer: peer, epoch: epoch))
        }
        batches[place].bytes += bytes
        return place
    }

    /// Whether the peer is asked something in this tick anyway.
    func isAsked(_ peer: MemberNumber) -> Bool { reads.indices.contains { reads[$0].peer == peer } }

    func hasRead(of key: ObjectKey) -> Bool {
        reads.contains { batch in
            batch.lone?.key == key
                || batch.rows.map { all in all.rows.contains { all.rows.key(of: $0) == key } } == true
        }
    }

    /// Returns how many stores have left with others.
    mutating func sendWrites(_ effects: inout Effects) -> Int {
        var batched = 0
        // Where owners share processors, the owner that is woken first has one. So the owners that are counted on come first.
        for place in writes.indices
        where !writes[place].mayWait
            && !(0 ..< place).contains(where: { writes[$0].peer == writes[place].peer && !writes[$0].isEmpty })
        {
            batched += send(place, &effects)
        }
        for place in writes.indices where !writes[place].isEmpty { batched += send(place, &effects) }
        writes.removeAll(keepingCapacity: true)
        return batched
    }

    private mutating func send(_ place: Int, _ effects: inout Effects) -> Int {
        let (peer, bytes) = (writes[place].peer, exchange(&writes[place].bytes, with: 0))
        let batch = writes[place].rows.take()
        guard let message = batch.map(Message.storeBatch) ?? writes[place].lone.take().map(Message.store) else {
            return 0
        }
        if batch != nil { lastBytes.writes = bytes }
        effects.append(writes[place].mayWait ? .sendPatiently(message, to: peer) : .send(message, to: peer))
        return batch?.rows.count ?? 0
    }

    mutating func sendReads(_ effects: inout Effects) {
        for place in reads.indices {
            if let batch = reads[place].rows.take() {
                lastBytes.reads = batch.rows.bytes.readableBytes + Self.bytesBesideContent
                effects.append(.send(.fetchBatch(batch), to: reads[place].peer))
            } else if let fetch = reads[place].lone.take() {
                effects.append(.send(.fetch(fetch), to: reads[place].peer))
            }
        }
        reads.removeAll(keepingCapacity: true)
    }
}

private protocol Batching {
    associatedtype Item
    init(epoch: Epoch, capacity: Int)
    mutating func add(_ item: Item)
}

extension StoreBatch: Batching {
    /// Under such load a spared owner's own fsync would hold up one that somebody waits for.
    fileprivate mutating func add(_ store: Store) { append(store, putsOffFsync: store.isPatient) }
}

extension FetchBatch: Batching {
    fileprivate mutating func add(_ fetch: Fetch) { append(fetch) }
}
