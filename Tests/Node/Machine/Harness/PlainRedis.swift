// For tests of the plain write path that use Redis' operations, which are ordered by default.

import CoterieRing

extension BucketType {
    /// The bucket type `redis` with `ordered=off`.
    static func plainRedis(n: Int = 3) -> BucketType {
        BucketType(
            name: "redis", n: n, kind: .redis, properties: .standard.merging(overrides: BucketProperties(ordered: .off))
        )
    }
}
