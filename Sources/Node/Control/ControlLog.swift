// Control's durable records. The replica owns the store, and writes them on control's behalf.
//
// A log takes rot in its last write for a write that never finished, and cuts it off silently (Alagappan et al., "Protocol-Aware
// Recovery for Consensus-Based Storage", 2018). A node must not forget its votes or its layout without knowing it. So such a record
// counts only when a second write, begun after the first was durable, is durable too.

import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore

/// What control needs of the local replica.
package protocol ControlStore: AnyObject {
    var service: Service { get }

    /// The store was opened with losses that name no keys.
    var isDoubtful: Bool { get }

    /// The disk has refused the record of `service`.
    var hasUnrecordedMark: Bool { get }
    var hintCount: Int { get }

    /// The oldest round of any hint that is kept here, or that a crash could bring back. Values of dropped bucket types count as
    /// older than every round.
    var oldestHintRound: UInt64? { get }

    /// Something is left of partitions that this node has lost.
    var hasLeftovers: Bool { get }

    /// A takeover can begin anew only under the next layout.
    var awaitsNextLayout: Bool { get }

    func metadata(_ name: String) -> ByteBuffer?

    /// Applies the records, all or none.
    func record(_ changes: [MetadataChange]) throws(StorageFailure)

    /// Asks for a durable barrier, behind which the token comes back.
    func whenDurable(_ token: WaitToken?)
}

extension ControlStore {
    package func number(_ name: String) -> UInt64? { metadata(name)?.getInteger(at: 0) }

    /// Applies the records, or logs why the store refuses them and returns false.
    @discardableResult
    package func record(_ changes: [MetadataChange], _ effects: inout Effects) -> Bool {
        do throws(StorageFailure) {
            try record(changes)
            return true
        } catch {
            effects.append(.note(.writesRefused(error)))
            return false
        }
    }
}

/// What control does once a record is durable.
enum ControlWait {
    /// Answers a member's introduction.
    case introduced(MemberNumber, knownBefore: Bool)
    case layout(Layout)
    /// Answers an operator.
    case change(ReplyToken)
    /// Answers an exchange of settings, which this node may have begun.
    case settings(UInt64, bucket: ByteBuffer?, askedBy: MemberNumber)
    /// Answers a proposer, which may be this node.
    case vote(Message, to: MemberNumber)
    case round(UInt64)
    /// Tells that the successor of this node's slot has everything.
    case handedOver(HandoverDone)
    /// Writes the record a second time first.
    indirect case writtenOnce(MetadataChange, then: ControlWait)
}

/// Control's records, and what waits for them.
final class ControlLog {
    let store: any ControlStore
    private var waiting = SlotTable<ControlWait>(life: 0)
    /// By name, the last record that was written a second time.
    private var writtenTwice: [String: ByteBuffer] = [:]

    init(_ store: any ControlStore) { self.store = store }
    func whenDurable(_ wait: ControlWait) { store.whenDurable(.control(waiting.insert(wait))) }

    /// Waits until a record that was just applied is durable twice.
    func whenDurableTwice(_ record: MetadataChange, _ wait: ControlWait) {
        whenDurable(.writtenOnce(record, then: wait))
    }

    /// Applies the record unless the store has it. A member that gets no answer asks again, and if each question were written, a
    /// slow disk would get more work the slower it is.
    func recordUnlessPresent(_ change: MetadataChange, _ effects: inout Effects) -> Bool {
        store.metadata(change.name) == change.value || store.record([change], &effects)
    }

    /// Takes a completed barrier. Returns what waited for it, or nil if that waits on.
    func completed(_ id: UInt64, _ failure: StorageFailure?, _ effects: inout Effects) -> (
        ControlWait, StorageFailure?
    )? {
        guard let wait = waiting.remove(id) else { return nil }
        guard case .writtenOnce(let record, let then) = wait else { return (wait, failure) }
        if let failure { return (then, failure) }
        do throws(StorageFailure) {
            // The record is written as it is by now, and once however many wait for it.
            if writtenTwice[record.name] != record.value {
                try store.record([MetadataChange(name: record.name, value: store.metadata(record.name) ?? record.value)]
                )
                writtenTwice[record.name] = record.value
            }
            whenDurable(then)
            return nil
        } catch {
            effects.append(.note(.writesRefused(error)))
            return (then, error)
        }
    }
}
