// Which member a store belongs to.
//
// What must hold: **a node serves only from its own store.** On another member's store it would answer "not found" for every key
// that only its own store holds, and that answer counts towards a quorum.
//
// A store records its member at its first start. Stores of earlier versions have no such record, and are judged by their content.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import NIOCore

/// Tells whose store a replica has opened.
package struct StoreOwner {
    private let view: ClusterView
    private let store: LocalStore
    private let isDoubtful: Bool

    package init(of replica: Replica) { (view, store, isDoubtful) = (replica.view, replica.store, replica.isDoubtful) }

    /// The record that names this node as the store's member.
    static func record(in view: ClusterView) -> MetadataChange {
        var value = ByteBuffer(integer: view.node.me.rawValue)
        value.writeString(view.name(of: view.node.me))
        return MetadataChange(name: MetadataName.member, value: value)
    }

    /// The owner's name, if the store is not this member's.
    package var foreignName: String? {
        if var record = store.engine.metadata(MetadataName.member), let number: UInt32 = record.readInteger() {
            return MemberNumber(number) == store.me ? nil : String(buffer: record)
        }
        let owners = possibleOwners
        if owners.contains(store.me) { return nil }
        // A store has met all members but its own, and that one may have left the layout.
        return owners.isEmpty ? "a former member" : view.names(of: owners, separator: " or ")
    }

    /// The members that a store without the record may belong to, by the strongest evidence that it holds.
    private var possibleOwners: [MemberNumber] {
        let layout = view.layout
        if let first = minter(underNonceIn: MetadataName.store) { return [first] }
        let unmet = layout.members.map(\.number).filter { store.engine.metadata(MetadataName.known($0)) == nil }
        if let last = minter(underNonceIn: MetadataName.nonceBeforeIndexes), unmet.contains(last) { return [last] }
        // Under later layouts a store may hold what its member has handed over, and a damaged store may have lost its layout.
        guard layout.isFirst, !isDoubtful, store.engine.metadata(MetadataName.doubted) == nil else { return unmet }
        let held = layout.groups.filter { store.count(in: $0) > 0 }
        let owning = unmet.filter { member in held.allSatisfy { layout.isOwner(member, of: $0) } }
        return owning.isEmpty ? unmet : owning
    }

    /// The member that minted dots under the start nonce in this metadata record.
    private func minter(underNonceIn record: String) -> MemberNumber? {
        guard let nonce: UInt64 = store.engine.metadata(record)?.getInteger(at: 0) else { return nil }
        return store.clocks.known.lazy.flatMap { store.clocks.clock(of: $0).replicas }.first {
            $0.incarnation.nonce == nonce
        }?.member
    }
}
