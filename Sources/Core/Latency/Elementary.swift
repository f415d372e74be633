// Logarithm and exponential, from their series: the standard library has neither, and the system's differ in their last
// digits from one machine to the next, which would make a seed mean something else on each.

/// Elementary functions for drawing latencies. Relative errors are below 1e-12.
package enum Elementary {
    private static let ln2 = 0.693_147_180_559_945_3
    private static let log2e = 1.442_695_040_888_963_4

    /// The natural logarithm of a positive, normal number.
    ///
    /// With x = m · 2^e and m near 1, ln m = 2 artanh((m − 1) / (m + 1)), whose argument is at most 0.172.
    @inline(__always)
    package static func ln(_ x: Double) -> Double {
        let bits = x.bitPattern
        var exponent = Double(Int(truncatingIfNeeded: bits >> 52) - 1023)
        var m = Double(bitPattern: bits & 0x000F_FFFF_FFFF_FFFF | 0x3FF0_0000_0000_0000)
        if m > 1.414_213_562_373_095 {
            m *= 0.5
            exponent += 1
        }
        let s = (m - 1) / (m + 1)
        let z = s * s
        let low = 1 + z * (1.0 / 3 + z * (1.0 / 5 + z * (1.0 / 7)))
        let high = 1.0 / 9 + z * (1.0 / 11 + z * (1.0 / 13 + z * (1.0 / 15)))
        let z2 = z * z
        return exponent * ln2 + 2 * s * (low + z2 * z2 * high)
    }

    /// e to the power of x; for x outside of ±700 that of ±700, so that the result is always finite and normal.
    ///
    /// e^x = 2^k · e^y with |y| ≤ ln 2 / 2.
    @inline(__always)
    package static func exp(_ x: Double) -> Double {
        let x = min(max(x, -700), 700)
        // Adding and taking away 1.5 · 2^52 rounds to a whole number, without a call of the C library.
        let k = (x * log2e + 0x1.8p52) - 0x1.8p52
        let y = x - k * ln2
        let y2 = y * y
        let y4 = y2 * y2
        let a = 1 + y + y2 * (1.0 / 2 + y * (1.0 / 6))
        let b = 1.0 / 24 + y * (1.0 / 120) + y2 * (1.0 / 720 + y * (1.0 / 5_040))
        let c = 1.0 / 40_320 + y * (1.0 / 362_880) + y2 * (1.0 / 3_628_800 + y * (1.0 / 39_916_800))
        let power = Double(bitPattern: UInt64(bitPattern: Int64(k) + 1023) << 52)
        return power * (a + y4 * (b + y4 * c))
    }
}
