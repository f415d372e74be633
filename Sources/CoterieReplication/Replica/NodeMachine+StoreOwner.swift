// Which member, and which cluster, a store belongs to.
//
// What must hold: **a node serves only from its own store.** On another member's it would answer "not found" for every key that only
// its own holds, and that answer counts towards a quorum.
//
// A store records its member at its first start. Stores of earlier versions have no such record, and are judged by what they hold.
//
// Two clusters that were created from one definition have equal layouts, so a random id tells them apart. The member with the lowest
// number draws it once all others have reported that they have none; it spreads with the reports of rounds, and the handshake refuses
// a member that has another.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import NIOCore

extension NodeMachine {
    /// Whose store this is, by name, where it is not this member's. Such a machine must not be started.
    public var foreignStoreOwner: String? {
        guard !settings.omitted.contains(.storeOwner) else { return nil }
        if var record = engine.metadata(MetadataName.member), let number: UInt32 = record.readInteger() {
            return MemberNumber(number) == me ? nil : String(buffer: record)
        }
        let owners = possibleOwners
        if owners.contains(me) { return nil }
        // Only its own member is missing from the members that a store has met; that one may have left the layout.
        return owners.isEmpty ? "a former member" : owners.map(name(of:)).joined(separator: " or ")
    }

    /// The record that names the store's member.
    var memberRecord: MetadataChange {
        var value = ByteBuffer(integer: me.rawValue)
        value.writeString(name(of: me))
        return MetadataChange(name: MetadataName.member, value: value)
    }

    /// The members that a store without that record may belong to, by the strongest evidence that it holds.
    private var possibleOwners: [MemberNumber] {
        if let first = minter(inLifeOf: MetadataName.store) { return [first] }
        let unmet = layout.members.map(\.number).filter { engine.metadata(MetadataName.known($0)) == nil }
        if let last = minter(inLifeOf: MetadataName.nonce), unmet.contains(last) { return [last] }
        // Under later layouts a store may hold what its member has handed over, and a damaged one may have lost its layout.
        guard layout.isFirst, !storeIsDoubtful, engine.metadata(MetadataName.doubted) == nil else { return unmet }
        let held = layout.groups.filter { engine.count(in: $0) > 0 }
        let owning = unmet.filter { member in held.allSatisfy { layout.isOwner(member, of: $0) } }
        return owning.isEmpty ? unmet : owning
    }

    /// The member that minted dots under the start nonce in this metadata record.
    private func minter(inLifeOf record: String) -> MemberNumber? {
        guard let nonce: UInt64 = engine.metadata(record)?.getInteger(at: 0) else { return nil }
        for group in knowledge.known {
            let replicas = knowledge.clock(of: group).replicas
            if let replica = replicas.first(where: { $0.incarnation.nonce == nonce }) { return replica.member }
        }
        return nil
    }

    /// The random id that all members of this cluster share; 0 until this node has learnt it.
    public var clusterID: UInt64 {
        guard rounds.clusterID != 0 else { return recordedClusterID }
        // Founders that were all wiped take themselves for a new cluster and draw an id, until they hear of a later layout.
        return rounds.isClusterIDOfFounders && transition.hasMissedFirstChange ? 0 : rounds.clusterID
    }

    private var recordedClusterID: UInt64 { engine.metadata(MetadataName.cluster)?.getInteger(at: 0) ?? 0 }

    /// Takes the cluster's id from a member's report (0: it has none), or draws it; and records it.
    func settleClusterID(reported: UInt64 = 0, _ effects: inout Effects) {
        if clusterID == 0 {
            guard reported != 0 || mayDrawClusterID else { return }
            rounds.clusterID = reported != 0 ? reported : nonce
            rounds.isClusterIDOfFounders = layout.isFirst
            if reported == 0 { reportRound(&effects) }
        }
        guard service != .starting, recordedClusterID != clusterID else { return }
        let record = MetadataChange(name: MetadataName.cluster, value: ByteBuffer(integer: clusterID))
        // A full disk: it is tried again at the next tick.
        guard (try? engine.apply(Batch(metadata: [record]))) != nil else { return }
        barriers.await(.told, .durable)
    }

    private var mayDrawClusterID: Bool {
        rounds.current > 0 && witnesses.allSatisfy { me < $0 && isConnected($0) && rounds.heard[$0] != nil }
    }
}
