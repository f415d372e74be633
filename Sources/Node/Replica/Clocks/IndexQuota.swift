// Bounds the dot indexes where forgetting cannot: an event that no other owner has must stay indexed (`GroupClocks.forgetEarly`).
//
// What must hold: a write is refused only if the indexes exceed their quota with nothing left to forget, and no other owner of its
// group has advertised anything for `patience` ticks. Owners that take writes advertise at each tick, so a cluster that is merely
// busy refuses nothing. Owners whose disks are full or hang are as silent as those that are away.

import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieWire

/// Says which groups take no new writes at this owner.
package final class IndexQuota: NodePart {
    package let view: ClusterView
    private let clocks: ReplicaClocks
    /// Empty within the quota. For groups with indexed events: the ticks since another owner has advertised.
    private var silentTicks: [Group: Int] = [:]
    private var refusingSince: Instant?

    /// Ticks are counted instead of time, so that a pause of this process is not taken for the others' silence.
    private static let patience = 10
    /// A lower setting asks for early forgetting, not for an owner that takes no write alone.
    private static let leastBytes = 1 << 20

    init(_ view: ClusterView, _ clocks: ReplicaClocks) {
        self.view = view
        self.clocks = clocks
    }

    private var bytes: Int { max(settings.maxIndexBytes, Self.leastBytes) }

    /// O(groups).
    package func tick(at now: Instant) {
        if clocks.indexBytes > bytes {
            counters.forgottenEarly += clocks.limitIndexes(to: settings.maxIndexBytes, others: view.otherOwners)
        }
        let groups = clocks.indexBytes > bytes ? clocks.indexedGroups.filter { $0.n > 1 && view.owns($0) } : []
        silentTicks = Dictionary(uniqueKeysWithValues: groups.map { ($0, silentTicks[$0, default: 0] + 1) })
        refusingSince = refusingGroups > 0 ? refusingSince ?? now : nil
    }

    /// The member has advertised.
    package func heard(from member: MemberNumber) {
        if !silentTicks.isEmpty { silentTicks = silentTicks.filter { !layout.isOwner(member, of: $0.key) } }
    }

    private var refusingGroups: Int { silentTicks.values.count { $0 > Self.patience } }

    private var reason: String {
        "\(view.name(of: me)) tracks more than \(bytes) bytes of writes that no other owner has (replication.maxIndexBytes)"
    }

    /// Why a new write of the group is refused; nil if it is not.
    @inline(__always)
    package func refusal(in group: Group) -> Failure? {
        guard !silentTicks.isEmpty, silentTicks[group, default: 0] > Self.patience else { return nil }
        return Failure(
            .insufficientReplicas,
            "nothing was written: \(reason); bring another owner back, or declare the others lost")
    }

    package func waiting(at now: Instant) -> [Waiting] {
        let count = refusingGroups
        return count > 0 ? [Waiting("writes to \(count) groups", why: reason, since: refusingSince, at: now)] : []
    }
}
