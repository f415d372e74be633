// Numbers on the command line have limits, so that none overflows or takes all memory.

import ArgumentParser

extension ParsableArguments {
    /// Refuses the value of `--name` where it is given and out of range.
    package func require<Number: BinaryInteger>(_ name: String, _ value: Number?, in allowed: ClosedRange<Number>)
        throws
    {
        guard let value, !allowed.contains(value) else { return }
        throw ValidationError("--\(name) \(value): allowed are \(allowed.lowerBound) to \(allowed.upperBound)")
    }

    package func require<Number: BinaryInteger>(_ name: String, _ value: Number?, atLeast least: Number) throws {
        guard let value, value < least else { return }
        throw ValidationError("--\(name) \(value): at least \(least)")
    }
}
