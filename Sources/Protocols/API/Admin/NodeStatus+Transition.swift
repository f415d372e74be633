// How far a change of the members is, as one node sees it.

extension NodeStatus {
    /// Slots that change their owners. Counts, rate and times left go back to when this process first saw slots move.
    public struct Transition: Codable, Hashable, Sendable {
        /// So many slots, of which so many have not changed their owner yet.
        public struct Progress: Codable, Hashable, Sendable {
            public var slots: Int
            public var left: Int
            /// At the pace so far; absent until a first slot has changed its owner.
            public var millisecondsLeft: Int64?

            public init(slots: Int, left: Int, millisecondsLeft: Int64?) {
                self.slots = slots
                self.left = left
                self.millisecondsLeft = millisecondsLeft
            }
        }

        /// One slot on its way to this node.
        public struct Takeover: Codable, Hashable, Sendable {
            public var partition: Int
            public var slot: Int
            /// By name: its owner; where that is lost for good, the partition's other owners.
            public var sources: [String]
            /// Keys that have come, of so many that the sources have told of, and their bytes; also before a restart.
            public var keys: Int
            public var of: Int
            public var bytes: Int
            /// What holds it up; absent while it is coming.
            public var waitsFor: String?

            public init(partition: Int, slot: Int, sources: [String], keys: Int, of: Int, bytes: Int, waitsFor: String?)
            {
                self.partition = partition
                self.slot = slot
                self.sources = sources
                self.keys = keys
                self.of = of
                self.bytes = bytes
                self.waitsFor = waitsFor
            }
        }

        /// All slots that move, and those that come to this node.
        public var cluster: Progress
        public var arriving: Progress
        /// What has come to this node, and in each second on average.
        public var bytes: Int
        public var bytesPerSecond: Int
        /// Those of the arriving slots that are under way now.
        public var takeovers: [Takeover]

        public init(cluster: Progress, arriving: Progress, bytes: Int, bytesPerSecond: Int, takeovers: [Takeover]) {
            self.cluster = cluster
            self.arriving = arriving
            self.bytes = bytes
            self.bytesPerSecond = bytesPerSecond
            self.takeovers = takeovers
        }
    }
}
