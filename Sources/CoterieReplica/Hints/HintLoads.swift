// Reads of hints that go through the disk, and what goes on when they have come.

import CoterieCausality
import CoterieNodeBase
import CoteriePrimitives
import CoterieStorage
import CoterieWire
import NIOCore

/// What goes on with a hint that was read.
enum HintPurpose {
    /// An object is merged into it.
    case keep(Store, from: MemberNumber)
    /// It is one of those of its key that are being merged.
    case collect(HintCollection)
    /// It is sent to its target.
    case deliver

    /// About what it takes in memory while it waits.
    fileprivate var bytes: Int {
        guard case .keep(let store, _) = self else { return LoadTable.bytesOfEach }
        return LoadTable.bytesOfEach + store.object.readableBytes
    }
}

/// All hints of one key that this node keeps, on the way to being merged.
struct HintCollection {
    enum Reader {
        /// A read or a write that this node coordinates.
        case token(WaitToken)
        case fetch(Fetch, from: MemberNumber)
    }

    let reader: Reader
    let group: Group
    let key: ObjectKey
    /// The targets whose hints have not been looked at, the next one first.
    var left: ArraySlice<MemberNumber>
    /// The last hint that was looked at of the next target.
    var last: HintKey?
    var found = HintContent()
}

/// What one or more hints of a key hold, merged.
package struct HintContent {
    package var object: CausalObject?
    /// The oldest round and epoch of any of it; nil where there is nothing.
    package var round: UInt64?
    package var epoch: Epoch?
}

/// The reads under way.
struct HintLoads {
    struct Entry {
        let purpose: HintPurpose
        let partition: PartitionIndex
        let name: HintKey
        /// No hint of the key was changed since the read began.
        var isCurrent = true
    }

    private var entries: [LoadTicket: Entry] = [:]
    /// About how much memory waits for them.
    private(set) var bytes = 0

    mutating func insert(
        _ purpose: HintPurpose, _ partition: PartitionIndex, _ name: HintKey, _ ticket: LoadTicket
    ) {
        entries[ticket] = Entry(purpose: purpose, partition: partition, name: name)
        bytes += purpose.bytes
    }

    mutating func remove(_ ticket: LoadTicket) -> Entry? {
        guard !entries.isEmpty, let entry = entries.removeValue(forKey: ticket) else { return nil }
        bytes -= entry.purpose.bytes
        return entry
    }

    /// A hint of the key was stored over or removed. O(reads under way).
    mutating func changed(_ key: ObjectKey) {
        for (ticket, entry) in entries where entry.name.key == key { entries[ticket]?.isCurrent = false }
    }
}

extension HintContent {
    package mutating func add(_ hint: HeldHint, _ moreRound: UInt64) {
        if object == nil { object = hint.object } else { object?.merge(hint.object) }
        round = min(round ?? moreRound, moreRound)
        epoch = min(epoch ?? hint.epoch, hint.epoch)
    }
}
