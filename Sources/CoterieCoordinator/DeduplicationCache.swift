// What this owner answered to the writes that came to it with a request id: one client write gets one dot, whatever
// is retried on the way (INV 5). Bounded in number and bytes; what falls out can no longer be retried here and its sender says `unknown`.
// A client tells which of its requests it waits for no more: those fall out at once, while their answers are still in the processor's caches.
// To know what has fallen out takes a number for each origin. An origin is forgotten once none of its requests is remembered, the
// deadlines of all have passed, so that it repeats none, and more than `originLimit` are known. Only a copy that the network has held
// back beyond all of that would be taken for a new request.

import CoterieCausality
import CoteriePrimitives
import CoterieWire
import DequeModule

/// The latest requests by id.
struct DeduplicationCache {
    enum Memory: Equatable {
        /// Under way, in this slot.
        case underWay(UInt64)
        case answered(ClientReply)
        /// It was answered with an object, for which there is no room any more.
        case forgotten
    }

    private struct Entry {
        /// In front, where `prefetchObject` looks for its answer.
        var memory: Memory
        let id: RequestID
    }

    let limit: Int
    /// A ring: who begins takes the place of the one that began `limit` requests before. In pieces, since a large array stops
    /// the event loop each time that it grows. Nil: it has fallen out before.
    private var pieces: [[Entry?]] = []

    private static let pieceCount = 256

    private var begun = 0
    /// Where the next answer is looked for first: most come in the order of their requests.
    private var behindAnswered = 0
    private var origins: [Origin] = []
    private var originIndexes: [UInt64: Int] = [:]
    /// Places in `origins` that are free.
    private var vacancies: [Int] = []
    /// All that are known, in the order in which they are considered for forgetting.
    private var originQueue: Deque<UInt64> = []
    private let originLimit: Int
    /// Of the last request. Mostly more of its origin follow, which is not hashed for them.
    private var lastOrigin: (name: UInt64, index: Int)?
    /// Those that were answered with an object, the oldest first, and how many more bytes they may take.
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

    /// A request has come. If it is a write, its sender may repeat it until its deadline.
    mutating func noteDeadline(of request: Request, at now: Instant, limits: Limits) {
        guard request.request.operation.isWrite else { return }
        if origin(of: request.id) == nil { forgetIdleOrigins(at: now) }
        let origin = makeOrigin(of: request.id)
        origins[origin].deadline = max(origins[origin].deadline, now + min(request.timeLeft, limits.maxTimeout))
    }

    /// Looks at a few for each new one, so that the table shrinks to its limit again after a burst.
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

    /// Its place in `origins`, where it is added if it is new.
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

    /// Remembers a request that begins. Amortised O(1) where its origin's requests come nearly in order.
    mutating func begin(_ id: RequestID, slot: UInt64) { remember(id, .underWay(slot)) }

    /// Remembers the answer of a request that was refused at once.
    mutating func remember(_ id: RequestID, _ reply: ClientReply) { remember(id, .answered(reply)) }

    /// Remembers its answer, if the request itself still is remembered. A refusal too: whoever hears that nothing was
    /// applied believes it, and a copy of the request that is still on its way must not be carried then.
    mutating func finish(_ id: RequestID, with reply: ClientReply) {
        replace(id, by: .answered(reply))
        guard let bytes = reply.returnedBytes else { return }
        objects.append((id, bytes))
        room -= bytes
        while room < 0 || objects.count > limit, let oldest = objects.popFirst() {
            room += oldest.bytes
            replace(oldest.id, by: .forgotten)
        }
    }

    /// Lets the requests of this one's origin fall out that have a lower sequence than `bound`. O(their number).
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

    /// The place for one more; who has it is forgotten.
    private mutating func nextPlace(for id: RequestID) -> Int {
        let place = begun % limit
        let (piece, index) = (place / Self.pieceCount, place % Self.pieceCount)
        if begun >= limit {
            // Those that go next have long left the processor's caches.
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

    /// Whether a request that is not remembered may have been carried and fallen out since: then it must not be carried
    /// again. An origin counts its requests upwards, so what is above all that fell out has not been here.
    func mayHaveForgotten(_ id: RequestID) -> Bool {
        origin(of: id).flatMap { origins[$0].forgotten }.map { id.sequence <= $0 } ?? false
    }
}

/// Where the requests of one sender are in the ring. They come nearly in order, are answered soon and leave in order: so all
/// happens at the ends of a sorted queue, which are in the processor's caches. A hash table's places are not.
private struct Origin {
    private var requests: Deque<(sequence: UInt64, place: Int)> = []
    /// For how many the queue has had to have room.
    private var most = 0
    /// No higher sequence was ever here.
    private var highest: UInt64 = 0
    /// The highest sequence that fell out.
    private(set) var forgotten: UInt64?
    /// The latest of its writes' deadlines.
    var deadline = Instant(nanoseconds: 0)

    /// That with the lowest sequence.
    var first: (sequence: UInt64, place: Int)? { requests.first }

    func place(of sequence: UInt64) -> Int? {
        guard sequence <= highest else { return nil }
        let index = index(of: sequence)
        return index < requests.count && requests[index].sequence == sequence ? requests[index].place : nil
    }

    /// One that is not there.
    mutating func add(_ sequence: UInt64, at place: Int) {
        if sequence > highest {
            highest = sequence
            requests.append((sequence, place))
        } else {
            requests.insert((sequence, place), at: index(of: sequence))
        }
        most = max(most, requests.count)
    }

    /// One that is there.
    mutating func forget(_ sequence: UInt64) {
        if requests[0].sequence == sequence { requests.removeFirst() } else { requests.remove(at: index(of: sequence)) }
        forgotten = max(forgotten ?? 0, sequence)
    }

    /// That which a burst has needed. Not while its client goes on: a pipeline fills it again at once.
    mutating func giveRoomBack() {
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

extension ClientReply {
    /// The memory of the object that a write's answer brings along; nil where there is none.
    fileprivate var returnedBytes: Int? {
        switch result {
        case .stored(_, nil), .object, .failed: nil
        case .stored(_, let object?): object.memory
        }
    }
}
