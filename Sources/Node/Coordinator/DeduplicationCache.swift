// This owner's answers to writes that came with a request id. One client write gets one dot, whatever is retried (INV 5).
//
// The cache is bounded in entries and bytes. A retry of an evicted request is answered with `unknown`. A client says which requests it no
// longer waits for, and those are evicted at once, while their answers are still in the CPU's caches.
//
// Recognising an evicted request takes one number for each origin (sender). An origin is forgotten when none of its requests is cached, all
// its deadlines have passed, and more than `originLimit` origins are known. Only a copy that the network has delayed beyond all of that
// would be taken for a new request.

import CoterieCausality
import CoteriePrimitives
import CoterieWire
import DequeModule
import NIOCore

/// The latest requests by id.
struct DeduplicationCache {
    enum Memory: Equatable {
        /// The write is in progress, under this local request id.
        case underWay(UInt64)
        case answered(ClientReply)
        /// The answer had an object, which was evicted for lack of room.
        case forgotten
    }

    private struct Entry {
        /// The first field, so that `prefetchObject` finds the answer.
        var memory: Memory
        let id: RequestID
    }

    let limit: Int
    /// A ring buffer: a new request replaces the one that began `limit` requests earlier. It is split into pieces because growing one large
    /// array stalls the event loop. Nil marks an entry that was evicted early.
    private var pieces: [[Entry?]] = []

    private static let pieceCount = 256

    private var begun = 0
    /// Where to look first for the next request that finishes: most finish in the order of their arrival.
    private var behindAnswered = 0
    private var origins: [Origin] = []
    private var originIndexes: [UInt64: Int] = [:]
    /// Free indexes of `origins`.
    private var vacancies: [Int] = []
    /// All known origins, in the order in which they are considered for forgetting.
    private var originQueue: Deque<UInt64> = []
    private let originLimit: Int
    /// The last request's origin. More requests of that origin usually follow, and need no hash lookup.
    private var lastOrigin: (name: UInt64, index: Int)?
    /// Requests whose answer has an object, the oldest first. `room` is how many more bytes such objects may take.
    private var objects: Deque<(id: RequestID, bytes: Int)> = []
    private var room: Int

    init(limit: Int, bytes: Int, originLimit: Int = 65_536) {
        precondition(limit > 0, "\(limit) requests cannot be remembered")
        self.limit = limit
        self.originLimit = originLimit
        room = bytes
    }

    /// How many senders are known.
    var originCount: Int { originIndexes.count }

    /// Records the deadline of a write, because its sender may retry until then.
    mutating func noteDeadline(of request: Request, at now: Instant, limits: Limits) {
        guard request.request.operation.isWrite else { return }
        if origin(of: request.id) == nil { forgetIdleOrigins(at: now) }
        let origin = makeOrigin(of: request.id)
        origins[origin].deadline = max(origins[origin].deadline, now + min(request.timeLeft, limits.maxTimeout))
    }

    /// Checks a few origins for each new one, so that the table shrinks to its limit again after a burst.
    private mutating func forgetIdleOrigins(at now: Instant) {
        for _ in 0 ..< 4 where originCount >= originLimit {
            guard let name = originQueue.popFirst(), let index = originIndexes[name] else { return }
            guard origins[index].first == nil, origins[index].deadline < now else {
                originQueue.append(name)
                continue
            }
            origins[index] = Origin()
            originIndexes[name] = nil
            vacancies.append(index)
            lastOrigin = nil
        }
    }

    /// Returns the origin's index in `origins`, and adds the origin if it is new.
    private mutating func makeOrigin(of id: RequestID) -> Int {
        let known = origin(of: id)
        let index = known ?? vacancies.popLast() ?? origins.count
        if known == nil {
            if index == origins.count { origins.append(Origin()) }
            originIndexes[id.origin] = index
            originQueue.append(id.origin)
        }
        lastOrigin = (id.origin, index)
        return index
    }

    subscript(id: RequestID) -> Memory? {
        place(of: id).flatMap { pieces[$0 / Self.pieceCount][$0 % Self.pieceCount]?.memory }
    }

    private func place(of id: RequestID) -> Int? { origin(of: id).flatMap { origins[$0].place(of: id.sequence) } }

    private func origin(of id: RequestID) -> Int? {
        lastOrigin?.name == id.origin ? lastOrigin?.index : originIndexes[id.origin]
    }

    private func has(_ id: RequestID, at place: Int) -> Bool {
        place < min(begun, limit) && pieces[place / Self.pieceCount][place % Self.pieceCount]?.id == id
    }

    /// Records a request that begins. Amortised O(1) if its origin's requests arrive nearly in order.
    mutating func begin(_ id: RequestID, slot: UInt64) { remember(id, .underWay(slot)) }

    /// Remembers the answer of a request that was refused at once.
    mutating func remember(_ id: RequestID, _ reply: ClientReply) { remember(id, .answered(reply)) }

    /// Records the answer, unless the request was evicted. Refusals are recorded too: the sender believes that nothing was applied, so a
    /// late copy of the request must not be applied either.
    mutating func finish(_ id: RequestID, with reply: ClientReply) {
        guard let bytes = reply.returnedBytes else { return replace(id, by: .answered(reply)) }
        replace(id, by: .answered(reply.detached))
        objects.append((id, bytes))
        room -= bytes
        while room < 0 || objects.count > limit, let oldest = objects.popFirst() {
            room += oldest.bytes
            replace(oldest.id, by: .forgotten)
        }
    }

    /// Evicts the requests of this id's origin whose sequence is below `bound`. O(evicted requests).
    mutating func forget(before bound: UInt64, of id: RequestID) {
        guard bound > 0, let origin = origin(of: id) else { return }
        while let (sequence, place) = origins[origin].first, sequence < bound {
            origins[origin].forget(sequence)
            pieces[place / Self.pieceCount][place % Self.pieceCount] = nil
        }
    }

    private mutating func replace(_ id: RequestID, by memory: Memory) {
        guard let place = has(id, at: behindAnswered) ? behindAnswered : place(of: id) else { return }
        behindAnswered = place + 1
        pieces[place / Self.pieceCount][place % Self.pieceCount]?.memory = memory
    }

    private mutating func remember(_ id: RequestID, _ memory: Memory) {
        let place = place(of: id) ?? nextPlace(for: id)
        let (piece, index) = (place / Self.pieceCount, place % Self.pieceCount)
        if index < pieces[piece].count {
            pieces[piece][index] = Entry(memory: memory, id: id)
        } else {
            pieces[piece].append(Entry(memory: memory, id: id))
        }
    }

    /// Returns the ring's next index, and evicts the request that has it.
    private mutating func nextPlace(for id: RequestID) -> Int {
        let place = begun % limit
        let (piece, index) = (place / Self.pieceCount, place % Self.pieceCount)
        if begun >= limit {
            // The entries that are evicted next have long left the CPU's caches.
            pieces[piece].prefetch(element: index + 12)
            if let oldest = pieces[piece][index]?.id, let origin = origin(of: oldest) {
                origins[origin].forget(oldest.sequence)
                origins[origin].giveRoomBack()
                if index + 4 < pieces[piece].count { prefetchObject(of: pieces[piece][index + 4], bytes: 320) }
            }
        } else if index == 0 {
            pieces.append([])
            pieces[piece].reserveCapacity(min(Self.pieceCount, limit))
        }
        begun += 1
        let origin = makeOrigin(of: id)
        origins[origin].add(id.sequence, at: place)
        return place
    }

    /// Whether an uncached request may have been applied and evicted, so that it must not be applied again. An origin numbers its requests
    /// upwards, so a sequence above all evicted ones is new.
    func mayHaveForgotten(_ id: RequestID) -> Bool {
        origin(of: id).flatMap { origins[$0].forgotten }.map { id.sequence <= $0 } ?? false
    }
}

/// The ring indexes of one sender's requests. Requests arrive nearly in order, finish soon and are evicted in order. So a sorted queue is
/// touched only at its ends, which stay in the CPU's caches; a hash table's buckets would not.
private struct Origin {
    private var requests: Deque<(sequence: UInt64, place: Int)> = []
    /// The queue's peak length.
    private var most = 0
    /// The highest sequence ever added.
    private var highest: UInt64 = 0
    /// The highest sequence that was evicted.
    private(set) var forgotten: UInt64?
    /// The latest deadline of the origin's writes.
    var deadline = Instant(nanoseconds: 0)

    /// The request with the lowest sequence.
    var first: (sequence: UInt64, place: Int)? { requests.first }

    func place(of sequence: UInt64) -> Int? {
        guard sequence <= highest else { return nil }
        let index = index(of: sequence)
        return index < requests.count && requests[index].sequence == sequence ? requests[index].place : nil
    }

    /// The sequence must not be in the queue.
    mutating func add(_ sequence: UInt64, at place: Int) {
        if sequence > highest {
            highest = sequence
            requests.append((sequence, place))
        } else {
            requests.insert((sequence, place), at: index(of: sequence))
        }
        most = max(most, requests.count)
    }

    /// The sequence must be in the queue.
    mutating func forget(_ sequence: UInt64) {
        if requests[0].sequence == sequence { requests.removeFirst() } else { requests.remove(at: index(of: sequence)) }
        forgotten = max(forgotten ?? 0, sequence)
    }

    /// Frees the capacity that a burst needed. `forget` does not do so, because an active pipeline would fill the queue again at once.
    mutating func giveRoomBack() {
        if 4 * requests.count < most { (requests, most) = (Deque(Array(requests)), requests.count) }
    }

    /// The index of the first request at or above the sequence. Exponential search: O(log of its distance from the end).
    private func index(of sequence: UInt64) -> Int {
        var (end, step) = (requests.count, 1)
        while step <= end, requests[end - step].sequence >= sequence {
            end -= step
            step *= 2
        }
        return (max(0, end - step + 1) ..< end).partitionPoint { requests[$0].sequence < sequence }
    }
}

extension ClientReply {
    /// The memory of the object in a write's answer; nil if the answer has none.
    fileprivate var returnedBytes: Int? {
        switch result {
        case .stored(_, nil), .object, .failed: answer?.storageCapacity
        case .stored(_, let object?): object.memory
        }
    }

    /// The payloads of a small object may be slices of far larger buffers, which `returnedBytes` does not count.
    fileprivate var detached: ClientReply {
        guard case .stored(let context, let object?) = result, !object.isExcerpt, !object.isLarger(than: 8 << 10),
            let copy = try? CausalObject(decoding: object.encoded())
        else { return self }
        return ClientReply(result: .stored(context: context, object: copy), receipt: receipt, answer: answer)
    }
}
