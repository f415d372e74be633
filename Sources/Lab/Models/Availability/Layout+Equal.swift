// Layouts to reason about, where there is no cluster yet.

import CoteriePrimitives
import CoterieRing

extension Layout {
    /// The zone of the node at this index: z1, z2, … by turns.
    public static func zone(ofEqualNode index: Int, zones: Int) -> String { "z\(index % max(zones, 1) + 1)" }

    /// The first layout of so many equal members n1, n2, …, in zones z1, z2, … by turns.
    public static func ofEqualNodes(
        _ count: Int, zones: Int = 1, replicas: Int, partitions: Int = LayoutLimits.defaultPartitions
    ) throws(LayoutError) -> Layout {
        let members = (0 ..< count).map { index in
            Member(
                number: MemberNumber(UInt32(index + 1)), name: "n\(index + 1)",
                zone: zone(ofEqualNode: index, zones: zones),
                peer: Endpoint(host: "n\(index + 1)", port: 7_101), http: Endpoint(host: "n\(index + 1)", port: 8_101))
        }
        return try Layout(
            first: ClusterDefinition(name: "model", partitions: partitions, replicas: replicas, members: members))
    }
}
