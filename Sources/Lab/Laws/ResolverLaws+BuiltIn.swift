// The types that come with Coterie, as they are checked.

import CoterieRedisTypes
import CoterieTypes

/// A type to be checked, without its static type.
public struct LawfulType: Sendable {
    public let name: String
    private let type: any Lawful.Type
    private let steps: Int

    /// - Parameter steps: the most that a history has; what folds needs many.
    public init(_ type: any Lawful.Type, steps: Int = 24) {
        name = type.name
        self.type = type
        self.steps = steps
    }

    /// See `ResolverLaws.check`.
    public func check(histories: Int, seed: UInt64 = 1) throws(LawBreach) -> LawReport {
        try type.check(histories: histories, seed: seed, steps: steps)
    }
}

extension Lawful {
    /// Asked at run time, so that the check is compiled once and not for each type.
    fileprivate static func check(histories: Int, seed: UInt64, steps: Int) throws(LawBreach) -> LawReport {
        try ResolverLaws.check(self, histories: histories, seed: seed, steps: steps)
    }
}

extension ResolverLaws {
    /// All of `TypeRegistry.standard`.
    public static let builtIn = [
        LawfulType(ReplicatedSiblings.self), LawfulType(LastWriterWins.self), LawfulType(ReplicatedRegister.self),
        LawfulType(ReplicatedFlag.self), LawfulType(ReplicatedCounter.self, steps: 60),
        LawfulType(BoundedCounter.self), LawfulType(ReplicatedSet.self), LawfulType(GrowOnlySet.self),
        LawfulType(ReplicatedMap.self), LawfulType(ReplicatedMaximum.self, steps: 48),
        LawfulType(ReplicatedMinimum.self, steps: 48),
        LawfulType(DistinctCount.self, steps: 48), LawfulType(RedisUnion.self, steps: 48),
    ]
}
