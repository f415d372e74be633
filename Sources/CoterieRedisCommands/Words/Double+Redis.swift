// Scores as text.

extension Double {
    /// As Redis writes numbers: whole ones without a point.
    package var redisText: String {
        if isInfinite { return self < 0 ? "-inf" : "inf" }
        if let whole = Int64(exactly: self), abs(self) < 0x1p53 { return "\(whole)" }
        return "\(self)"
    }
}
