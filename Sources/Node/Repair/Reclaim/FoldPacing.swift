// A look for a fold decodes all entries of an object, and a counter that remembers many ids gains nothing from most looks. So a large
// object rests after each look, until time or its own growth has paid for the next one.

import CoterieNodeBase

/// The large objects that rest.
struct FoldPacing {
    /// Each until so many more ticks have passed, or it has so many entries.
    private var rests: [KeptKey: (ticks: Int, entries: Int)] = [:]

    /// A tick pays for a look at so many entries of each object, and a new entry for a look at so many.
    private static let price = (tick: 4_096, entry: 8)

    mutating func tick() { rests = rests.compactMapValues { $0.ticks > 1 ? ($0.ticks - 1, $0.entries) : nil } }

    /// Whether the object is looked at now.
    mutating func admits(_ key: KeptKey, entries: Int) -> Bool {
        let ticks = entries / Self.price.tick
        guard ticks > 1 else { return true }
        if let rest = rests[key], entries < rest.entries { return false }
        rests[key] = (ticks, entries + entries / Self.price.entry)
        return true
    }
}
