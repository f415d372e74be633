// What this owner answered to the writes that came to it with a request id: one client write gets one dot, whatever
// is retried on the way (INV 5). Bounded; what falls out can no longer be retried here and its sender says `unknown`.

import CoteriePrimitives
import CoterieWire

/// The latest requests by id.
struct RememberedRequests {
    enum Memory: Equatable {
        /// Under way, in this slot.
        case underWay(UInt64)
        case answered(ClientReply)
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
    /// Where a request is in the ring; in many small tables for the same reason.
    private var places = [[RequestID: Int32]](repeating: [:], count: tableCount)
    /// A prime: the sequences of a client go in steps.
    private static let tableCount = 61
    private var begun = 0
    /// By origin, the highest sequence that fell out.
    private var forgotten: [UInt64: UInt64] = [:]

    init(limit: Int) {
        precondition(limit > 0 && limit < Int32.max, "\(limit) requests cannot be remembered")
        self.limit = limit
    }

    subscript(id: RequestID) -> Memory? {
        place(of: id).map { pieces[$0 / Self.pieceCount][$0 % Self.pieceCount].memory }
    }

    private func place(of id: RequestID) -> Int? { places[Self.table(of: id)][id].map { Int($0) } }

    private static func table(of id: RequestID) -> Int { Int(id.sequence % UInt64(tableCount)) }

    /// Remembers a request that begins. Amortised O(1).
    mutating func begin(_ id: RequestID, slot: UInt64) { remember(id, .underWay(slot)) }

    /// Remembers the answer of a request that was refused at once.
    mutating func remember(_ id: RequestID, _ reply: ClientReply) { remember(id, .answered(reply)) }

    /// Remembers its answer, if the request itself still is remembered. A refusal too: whoever hears that nothing was
    /// applied believes it, and a copy of the request that is still on its way must not be carried then.
    mutating func finish(_ id: RequestID, with reply: ClientReply) {
        guard let place = place(of: id) else { return }
        pieces[place / Self.pieceCount][place % Self.pieceCount].memory = .answered(reply)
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
            places[Self.table(of: oldest)][oldest] = nil
            forgotten[oldest.origin] = max(forgotten[oldest.origin] ?? 0, oldest.sequence)
        } else if index == 0 {
            pieces.append([])
            pieces[piece].reserveCapacity(min(Self.pieceCount, limit))
        }
        begun += 1
        places[Self.table(of: id)][id] = Int32(place)
        return place
    }

    /// Whether a request that is not remembered may have been carried and fallen out since: then it must not be carried
    /// again. An origin counts its requests upwards, so what is above all that fell out has not been here.
    func mayHaveForgotten(_ id: RequestID) -> Bool { forgotten[id.origin].map { id.sequence <= $0 } ?? false }
}
