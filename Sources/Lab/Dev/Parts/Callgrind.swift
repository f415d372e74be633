// Tells callgrind what to count. Without callgrind the bodies just run.

import CCoterieCounting

/// Expects `--instr-atstart=no --collect-atstart=no`.
enum Callgrind {
    /// Writes what is `counted` within the body to a profile with this name.
    static func profile(_ name: String, _ body: () throws -> Void) rethrows {
        coterie_instrument(true)
        defer { coterie_instrument(false) }
        try body()
        coterie_dump_counts(name)
    }

    static func counted<Result>(_ body: () throws -> Result) rethrows -> Result {
        let former = coterie_count(true)
        defer { coterie_count(former) }
        return try body()
    }

    /// For what stands in for the kernel.
    static func uncounted<Result, Failure>(_ body: () throws(Failure) -> Result) throws(Failure) -> Result {
        let former = coterie_count(false)
        defer { coterie_count(former) }
        return try body()
    }
}
