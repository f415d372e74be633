// What a node is created with.

import CoterieNodeBase
import CoterieOrdering
import CoteriePrimitives
import CoterieRedisCommands
import CoterieReplica
import CoterieRing
import CoterieTypes
import CoterieWire

extension NodeMachine {
    /// A node's identity and settings, and what was found when its store was opened.
    public struct Configuration {
        public var member: MemberNumber
        /// Random and never used before. It is made durable before anything is minted under it, and seeds what the node itself draws.
        public var nonce: UInt64
        /// The newest layout that is known to be durable here, or the cluster's first one.
        public var layout: Layout
        public var settings: ReplicationSettings
        public var limits: Limits
        /// The types that keys may have beside `redis`. The layout must name no other (`TypeRegistry.objection(to:)`).
        public var types: TypeRegistry
        /// Opening the store met losses that name no keys, so its content vouches for nothing.
        public var storeIsDoubtful: Bool
        /// What the store's records say of the handled events (`ReplicaClocks.replay`).
        public var clocks: ReplicaClocks
        /// Periodic work is first done earlier by so many thousandths of its interval, 0 to 999. Otherwise nodes that start together
        /// would fsync and scrub at the same moments for ever, and every quorum would include a busy node.
        public var phase: Int
        /// How long the shell lets a patient message wait. The fsync of an update that does not count on this node waits half as long.
        public var linger: TimeSpan
        /// Where the node listens. If the layout has other addresses for it, the node has them changed. Nil: where the layout says.
        public var addresses: Member.Addresses?
        /// Nil: the node runs no scripts.
        package var scripts: (any ScriptEngine)?
        /// Nil: Redis' commands take as long as they do.
        package var pace: (any ProcedurePace)?
        /// How ordered writes get their positions. Members may differ in this.
        package var positions = PositionRule.counting

        public init(
            member: MemberNumber, nonce: UInt64, layout: Layout, settings: ReplicationSettings = ReplicationSettings(),
            limits: Limits = Limits(), types: TypeRegistry = .builtIn, storeIsDoubtful: Bool = false,
            clocks: ReplicaClocks = ReplicaClocks(), phase: Int = 0, linger: TimeSpan = .zero,
            addresses: Member.Addresses? = nil
        ) {
            self.member = member
            self.nonce = nonce
            self.layout = layout
            self.settings = settings
            self.limits = limits
            self.types = types
            self.storeIsDoubtful = storeIsDoubtful
            self.clocks = clocks
            self.phase = phase
            self.linger = linger
            self.addresses = addresses
        }

        /// A phase far from those of members with nearby numbers, however many there are: multiples of the golden ratio (Knuth, The Art
        /// of Computer Programming 3, section 6.4).
        public static func phase(of member: MemberNumber) -> Int { Int(member.rawValue) * 618 % 1_000 }
    }
}
