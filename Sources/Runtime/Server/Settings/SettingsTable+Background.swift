// The rows of section `background`: what all background work may cost, and how far it yields to requests.

import CoteriePrimitives
import CoterieNodeMachine

extension SettingsTable {
    static let background: [Setting] = [
        .count(
            "background.operationsPerSecond", \.replication.background.operationsPerSecond, 1 ... 10_000_000,
            "Records per second for hints, repairs, anti-entropy, rebuilds and the scrub together."),
        .size(
            "background.bytesPerSecond", \.replication.background.bytesPerSecond, 1 << 10 ... 1 << 40,
            "Bytes per second for hints, repairs, anti-entropy, rebuilds and the scrub together."),
        .span(
            "background.burst", \.replication.background.burst, .milliseconds(1) ... .seconds(10),
            "How much unused budget may accumulate, as a time."),
        .count(
            "background.leastPercent", \.replication.background.leastPercent, 1 ... 100,
            "The share of the budget that remains while requests are slow; 100: never yield."),
        .count(
            "background.slowPercent", \.replication.background.slowPercent, 100 ... 100_000,
            "Requests count as slow at this percentage of their baseline latency."),
    ]
}
