// A plan in figures and names: what an operator reads before committing it, and scripts read as JSON.

import CoteriePrimitives

/// What a transition moves, and how the load and the safety of the partitions change with it.
public struct PlanReport: Codable, Hashable, Sendable {
    public var cluster: String
    /// Of the present layout; the plan's is the next.
    public var epoch: UInt64
    /// All slots, of partitions × replicas.
    public var slots: Int
    public var moves: Int
    /// The fewest possible, proved apart from the moves.
    public var leastMoves: Int
    /// Versions in which slots are handed over, one of each partition at a time.
    public var steps: Int
    /// What is sent in all, and how long that takes; estimates. Absent where sizes are not known.
    public var bytes: Int?
    public var milliseconds: Int?
    /// Before and after, by rising number.
    public var members: [Member]
    /// By who hands over, then who takes over.
    public var transfers: [Transfer]
    public var zones: [Zone]
    /// What weights, hosts, zones and lost members do not allow, in words.
    public var notes: [String]

    public struct Member: Codable, Hashable, Sendable {
        public enum Change: String, Codable, Sendable { case stays, joins, leaves, lost }

        public var name: String
        public var change: Change
        public var zone: String
        public var weight: Int
        public var slotsBefore: Int
        public var slotsAfter: Int
        /// Its weight's share of the slots.
        public var share: Double
        /// Partitions whose requests turn to it first.
        public var firstBefore: Int
        public var firstAfter: Int
        /// Slots that it takes over, and hands over.
        public var takes: Int
        public var gives: Int
    }

    /// The slots that one member hands over to another.
    public struct Transfer: Codable, Hashable, Sendable {
        public var from: String
        public var to: String
        public var slots: Int
        /// The former owner is lost: the others of each partition send what it had.
        public var isRebuild: Bool
        public var bytes: Int?
    }

    /// How many partitions have no majority of slots left that can acknowledge a write, if the whole zone fails.
    public struct Zone: Codable, Hashable, Sendable {
        public var name: String
        public var before: Int
        /// At the worst moment of the transition: a slot that is handed over needs both members.
        public var during: Int
        public var after: Int
    }
}

/// What a plan's estimates rest on.
public struct PlanSizes: Hashable, Sendable {
    /// What a member stores for each slot that it owns, on average.
    public var bytesPerSlot: Int
    /// How fast a member sends and receives slots that are handed over.
    public var bytesPerSecond: Int

    public init(bytesPerSlot: Int, bytesPerSecond: Int) {
        self.bytesPerSlot = bytesPerSlot
        self.bytesPerSecond = bytesPerSecond
    }
}
