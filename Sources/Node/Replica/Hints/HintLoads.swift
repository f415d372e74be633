// Disk reads of hints, and what continues when each completes.

import CoterieCausality
import CoterieNodeBase
import CoteriePrimitives
import CoterieStorage
import CoterieWire
import NIOCore

/// Why a hint is read.
enum HintPurpose {
    /// An object is to be merged into the hint.
    case keep(Store, from: MemberNumber)
    /// All hints of the key are being merged.
    case collect(HintCollection)
    /// The hint is to be sent to its target.
    case deliver

    /// About how much memory the waiting read takes.
    fileprivate var bytes: Int {
        guard case .keep(let store, _) = self else { return LoadTable.bytesOfEach }
        return LoadTable.bytesOfEach + store.object.readableBytes
    }
}

/// The progress of merging all hints that this node keeps for one key.
struct HintCollection {
    enum Reader {
        /// A read or a write that this node coordinates.
        case token(WaitToken)
        case fetch(Fetch, from: MemberNumber)
        case inspect(ReplyToken)
    }

    let reader: Reader
    let group: Group
    let key: ObjectKey
    /// The targets whose hints have not been read, the next one first.
    var left: ArraySlice<MemberNumber>
    /// The next target's last hint that was read.
    var last: HintKey?
    var found = HintContent()
}

/// What one or more hints of a key hold, merged.
package struct HintContent {
    package var object: CausalObject?
    /// The oldest round and epoch of the content; nil without content.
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
    /// About how much memory the waiting reads take.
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

    /// A hint of the key was overwritten or removed. O(reads in progress).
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
