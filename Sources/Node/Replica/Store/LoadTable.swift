// Disk reads of the local store, and who waits for them.
//
// A key may be written while it is being read. A write over the stale result would lose that other write. So the table marks such reads,
// and they are repeated (rule 2).

import CoterieNodeBase
import CoteriePrimitives
import CoterieStorage
import CoterieWire
import NIOCore

/// Who waits for a record.
enum AwaitedLoad {
    case store(Store, from: MemberNumber)
    case fetch(Fetch, from: MemberNumber)
    case inspect(ReplyToken)
    /// See `LocalStore.removeEmptyPages`.
    case emptyPages
    /// Another machine waits, and holds this many bytes meanwhile.
    case token(WaitToken, bytes: Int)

    /// About how much memory the wait takes, here and in the engine.
    fileprivate var bytes: Int {
        switch self {
        case .store(let store, _): LoadTable.bytesOfEach + store.object.readableBytes
        case .token(_, let bytes): LoadTable.bytesOfEach + bytes
        case .fetch, .inspect, .emptyPages: LoadTable.bytesOfEach
        }
    }
}

/// The reads under way.
struct LoadTable {
    struct Entry {
        let awaited: AwaitedLoad
        let group: Group
        let key: ObjectKey
        /// The epoch in which the wait began.
        let epoch: Epoch
        /// The key has not been written since the read began.
        var isCurrent = true
    }

    /// About how much memory a read takes while it waits, without an object that waits with it.
    static let bytesOfEach = 1_024

    private var entries: [LoadTicket: Entry] = [:]
    private var tickets: [ObjectKey: [LoadTicket]] = [:]
    /// About how much memory all waiting reads take.
    private(set) var bytes = 0

    mutating func insert(_ entry: Entry, _ ticket: LoadTicket) {
        entries[ticket] = entry
        tickets[entry.key, default: []].append(ticket)
        bytes += entry.awaited.bytes
    }

    /// Whether an object that no coordinator waits for is still to be merged into this group.
    func hasRepair(in group: Group) -> Bool {
        entries.values.contains { entry in
            if case .store(let store, _) = entry.awaited { entry.group == group && store.exchange == 0 } else { false }
        }
    }

    /// The key was written. O(1) if no read is in progress.
    mutating func changed(_ key: ObjectKey) {
        guard !entries.isEmpty, let tickets = tickets[key] else { return }
        for ticket in tickets { entries[ticket]?.isCurrent = false }
    }

    mutating func remove(_ ticket: LoadTicket) -> Entry? {
        guard let entry = entries.removeValue(forKey: ticket) else { return nil }
        bytes -= entry.awaited.bytes
        if var others = tickets.removeValue(forKey: entry.key), others.count > 1 {
            others.removeAll { $0 == ticket }
            tickets[entry.key] = others
        }
        return entry
    }
}
