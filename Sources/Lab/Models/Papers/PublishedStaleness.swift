// What Bailis et al. printed ("Probabilistically Bounded Staleness for Practical Partial Quorums", VLDB 2012, table 4 and
// section 5.6), to hold the model against: N = 3, the 99.9th percentiles of latencies, and after which time 99.9 % of
// reads are fresh.

import CoterieLatency

/// One row of one profile in the paper's table, in milliseconds.
public struct PublishedStaleness: Hashable, Sendable {
    public let profile: LatencyProfile
    public let r: Int
    public let w: Int
    public let read: Double
    public let write: Double
    /// The first point of a grid of times at which a noisy estimate reached 99.9 %: below the true quantile, by up to an
    /// eighth.
    public let visibility: Double

    private static let quorums = [(1, 1), (1, 2), (2, 1), (2, 2), (3, 1), (1, 3)]
    private static let table: [(LatencyProfile, [(Double, Double, Double)])] = [
        (
            .lnkdSSD,
            [
                (0.66, 0.66, 1.85), (0.66, 1.63, 1.79), (1.63, 0.65, 0), (1.62, 1.64, 0), (4.14, 0.65, 0),
                (0.65, 4.09, 0),
            ]
        ),
        (
            .lnkdDisk,
            [
                (0.66, 10.99, 45.5), (0.65, 20.97, 43.3), (1.63, 10.9, 13.6), (1.64, 20.96, 0), (4.12, 10.89, 0),
                (0.65, 112.65, 0),
            ]
        ),
        (
            .ymmr,
            [
                (5.58, 10.83, 1364), (5.61, 427.12, 1352), (32.6, 10.73, 202), (33.18, 428.11, 0), (219.27, 10.79, 0),
                (5.63, 1870.86, 0),
            ]
        ),
        (
            .wan,
            [
                (3.4, 55.12, 113), (3.4, 167.64, 0), (151.3, 56.36, 30.2), (151.31, 167.72, 0), (153.86, 55.19, 0),
                (3.44, 241.55, 0),
            ]
        ),
    ]

    /// All rows, profile by profile.
    public static let all: [PublishedStaleness] = table.flatMap { profile, rows in
        zip(quorums, rows).map { quorum, row in
            PublishedStaleness(
                profile: profile, r: quorum.0, w: quorum.1, read: row.0, write: row.1, visibility: row.2)
        }
    }

    /// The probability that a read at R = W = 1 sees a write that was acknowledged that very moment, by profile, and what it
    /// was rounded to.
    public static let freshAtOnce: [(profile: LatencyProfile, share: Double, unit: Double)] = [
        (.lnkdSSD, 0.974, 0.001), (.lnkdDisk, 0.439, 0.001), (.ymmr, 0.893, 0.001), (.wan, 0.33, 0.01),
    ]
}
