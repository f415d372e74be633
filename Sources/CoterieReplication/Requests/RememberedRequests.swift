// What this owner answered to the writes that came to it with a request id: one client write gets one dot, whatever
// is retried on the way (INV 5). Bounded in number and bytes; what falls out can no longer be retried here and its sender says `unknown`.

import CoterieCausality
import CoteriePrimitives
import CoterieWire
import DequeModule

/// The latest requests by id.
struct RememberedRequests {
    enum Memory: Equatable {
        /// Under way, in this slot.
        case underWay(UInt64)
        case answered(ClientReply)
        /// It was answered with an object, for which there is no room any more.
        case forgotten
    }

    private struct Entry {
        let id: RequestID
        var memory: Memory
    }

    let limit: Int
    /// A ring: who begins takes the place of the one that began `limit` requests before. In pieces, since a large array stops
    /// the event loop each time that it grows.
    private var pieces: [[Entry]] = []
    private static let pieceCount = 256
    private var begun = 0
    private var origins: [UInt64: Origin] = [:]
    /// Those that were answered with an object, the oldest first, and how many more bytes they may take.
    private var objects: Deque<(id: RequestID, bytes: Int)> = []
    private var room: Int

    init(limit: Int, bytes: Int) {
        precondition(limit > 0, "\(limit) requests cannot be remembered")
        self.limit = limit
        room = bytes
    }

    subscript(id: RequestID) -> Memory? {
        place(of: id).map { pieces[$0 / Self.pieceCount][$0 % Self.pieceCount].memory }
    }

    private func place(of id: RequestID) -> Int? { origins[id.origin]?.place(of: id.sequence) }

    /// Remembers a request that begins. Amortised O(1) where its origin's requests come nearly in order.
    mutating func begin(_ id: RequestID, slot: UInt64) { remember(id, .underWay(slot)) }

    /// Remembers the answer of a request that was refused at once.
    mutating func remember(_ id: RequestID, _ reply: ClientReply) { remember(id, .answered(reply)) }

    /// Remembers its answer, if the request itself still is remembered. A refusal too: whoever hears that nothing was
    /// applied believes it, and a copy of the request that is still on its way must not be carried then.
    mutating func finish(_ id: RequestID, with reply: ClientReply) {
        replace(id, by: .answered(reply))
        guard case .stored(_, let object?) = reply.result else { return }
        let bytes = object.memory
        objects.append((id, bytes))
        room -= bytes
        while room < 0 || objects.count > limit, let oldest = objects.popFirst() {
            room += oldest.bytes
            replace(oldest.id, by: .forgotten)
        }
    }

    private mutating func replace(_ id: RequestID, by memory: Memory) {
        guard let place = place(of: id) else { return }
        pieces[place / Self.pieceCount][place % Self.pieceCount].memory = memory
    }

    private mutating func remember(_ id: RequestID, _ memory: Memory) {
        let place = place(of: id) ?? nextPlace(for: id)
        let (piece, index) = (place / Self.pieceCount, place % Self.pieceCount)
        if index < pieces[piece].count {
            pieces[piece][index] = Entry(id: id, memory: memory)
        } else {
            pieces[piece].append(Entry(id: id, memory: memory))
        }
    }

    /// The place for one more; who has it is forgotten.
    private mutating func nextPlace(for id: RequestID) -> Int {
        let place = begun % limit
        let (piece, index) = (place / Self.pieceCount, place % Self.pieceCount)
        if begun >= limit {
            let oldest = pieces[piece][index].id
            origins[oldest.origin]?.forget(oldest.sequence)
        } else if index == 0 {
            pieces.append([])
            pieces[piece].reserveCapacity(min(Self.pieceCount, limit))
        }
        begun += 1
        origins[id.origin, default: Origin()].add(id.sequence, at: place)
        return place
    }

    /// Whether a request that is not remembered may have been carried and fallen out since: then it must not be carried
    /// again. An origin counts its requests upwards, so what is above all that fell out has not been here.
    func mayHaveForgotten(_ id: RequestID) -> Bool {
        origins[id.origin]?.forgotten.map { id.sequence <= $0 } ?? false
    }
}

/// Where the requests of one sender are in the ring. They come nearly in order, are answered soon and leave in order: so all
/// happens at the ends of a sorted queue, which are in the processor's caches. A hash table's places are not.
private struct Origin {
    private var requests: Deque<(sequence: UInt64, place: Int)> = []
    /// For how many the queue has had to have room.
    private var most = 0
    /// The highest sequence that fell out.
    private(set) var forgotten: UInt64?

    func place(of sequence: UInt64) -> Int? {
        let index = index(of: sequence)
        return index < requests.count && requests[index].sequence == sequence ? requests[index].place : nil
    }

    /// One that is not there.
    mutating func add(_ sequence: UInt64, at place: Int) {
        requests.insert((sequence, place), at: index(of: sequence))
        most = max(most, requests.count)
    }

    /// One that is there.
    mutating func forget(_ sequence: UInt64) {
        requests.remove(at: requests.first?.sequence == sequence ? 0 : index(of: sequence))
        forgotten = max(forgotten ?? 0, sequence)
        // The room that a burst has needed is given back.
        if 4 * requests.count < most { (requests, most) = (Deque(Array(requests)), requests.count) }
    }

    /// Of the first that is not below the sequence. O(log of its distance from the end): exponential search.
    private func index(of sequence: UInt64) -> Int {
        var (end, step) = (requests.count, 1)
        while step <= end, requests[end - step].sequence >= sequence {
            end -= step
            step *= 2
        }
        return (max(0, end - step + 1) ..< end).partitionPoint { requests[$0].sequence < sequence }
    }
}
