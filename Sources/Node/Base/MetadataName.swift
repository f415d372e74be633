// The metadata records of a store. The names are part of the stored format.

import CoteriePrimitives
import CoterieStorage
import NIOCore

/// Names of the metadata records.
package enum MetadataName {
    package static let layout = "layout"
    /// The nonce of the last start.
    package static let nonce = "start"
    /// The same, as releases that kept no index entries named it. It stays until all objects have their entries.
    package static let nonceBeforeIndexes = "nonce"
    /// How far those entries are built: the partition (2 bytes) and n (1 byte) of a group, then its next key.
    package static let indexing = "indexing"
    /// A `ServiceMark`.
    package static let service = "service"
    /// Present once the store was opened with lost records: its layout may have gone back then.
    package static let doubted = "doubted"
    /// The nonce of the store's first start, which names the store.
    package static let store = "store"
    /// The member that the store belongs to: its number (4 bytes), then its name.
    package static let member = "member"
    /// See `ClusterView.clusterID`.
    package static let cluster = "cluster"
    /// The round that this member has reached.
    package static let round = "round"
    package static let properties = "properties"
    /// What this member has promised and accepted for the next layout.
    package static let votes = "votes"
    /// What operators have staged.
    package static let staging = "staging"
    /// Names the state of the store that its clocks vouch for, unless that is the first state.
    package static let vouching = "vouching"

    /// The first store under which that member was met.
    package static func known(_ member: MemberNumber) -> String { "known/\(member.rawValue)" }

    /// The progress of this node's takeover of a slot.
    package static func takeover(_ partition: PartitionIndex) -> String { "takeover/\(partition.rawValue)" }

    /// The epoch and the attempt (8 bytes each) in which this owner's successor had everything.
    package static func handover(_ partition: PartitionIndex) -> String { "handover/\(partition.rawValue)" }

    /// An `AcceptorRecord`.
    package static func acceptor(_ group: Group) -> String { "acceptor/\(group.partition.rawValue)/\(group.n)" }

    /// The group of such a name; nil for any other name.
    package static func acceptorGroup(of name: String) -> Group? {
        let parts = name.split(separator: "/")
        guard parts.count == 3, parts[0] == "acceptor", let partition = UInt16(parts[1]), let n = UInt8(parts[2]) else {
            return nil
        }
        return Group(partition: PartitionIndex(partition), n: n)
    }
}

extension MetadataChange {
    /// A record of one number.
    package init(name: String, number: UInt64) { self.init(name: name, value: ByteBuffer(integer: number)) }
}
