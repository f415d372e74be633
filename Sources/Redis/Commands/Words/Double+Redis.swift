// Scores as text, both ways. Redis 7.0 reads them with `strtod` and prints them with `%.17g`.

import CoterieRedisTypes
import NIOCore

extension Double {
    private static let significantDigits = 17

    /// As `%.17g` prints it, so 0.1 is `0.10000000000000001`.
    package var redisText: String {
        if isNaN { return "nan" }
        if sign == .minus { return "-" + magnitude.redisText }
        if isInfinite { return "inf" }
        if self < 1e17, let whole = Int64(exactly: self) { return "\(whole)" }
        var (digits, exponent) = exactDigits
        if Self.round(&digits) { exponent += 1 }
        while digits.last == 0 { digits.removeLast() }
        func text(_ digits: some Collection<UInt8>) -> String {
            String(decoding: digits.map { $0 + UInt8(ascii: "0") }, as: UTF8.self)
        }
        func text(pointAfter count: Int) -> String {
            text(digits.prefix(count)) + (digits.count > count ? "." + text(digits.dropFirst(count)) : "")
        }
        switch exponent {
        case -4 ..< 0: return "0." + String(repeating: "0", count: -exponent - 1) + text(digits)
        case 0 ..< Self.significantDigits: return text(pointAfter: exponent + 1)
        default:
            return text(pointAfter: 1) + (exponent < 0 ? "e-" : "e+") + (abs(exponent) < 10 ? "0" : "")
                + "\(abs(exponent))"
        }
    }

    /// All decimal digits of a positive number, and the power of ten of the first. m / 2^k has the digits of m × 5^k.
    private var exactDigits: (digits: [UInt8], exponent: Int) {
        let base: UInt64 = 1_000_000_000
        let mantissa = significandBitPattern | (isNormal ? 1 << 52 : 0)
        let power = Int(max(1, exponentBitPattern)) - 1_075
        var limbs = [mantissa % base, mantissa / base]
        for done in stride(from: 0, to: abs(power), by: 12) {
            var (factor, carry): (UInt64, UInt64) = (1, 0)
            for _ in 0 ..< min(12, abs(power) - done) { factor *= power < 0 ? 5 : 2 }
            for place in limbs.indices {
                (carry, limbs[place]) = (limbs[place] * factor + carry).quotientAndRemainder(dividingBy: base)
            }
            if carry > 0 { limbs.append(carry) }
        }
        var digits: [UInt8] = []
        digits.reserveCapacity(9 * limbs.count)
        for var limb in limbs {
            for _ in 0 ..< 9 {
                digits.append(UInt8(limb % 10))
                limb /= 10
            }
        }
        while digits.last == 0 { digits.removeLast() }
        return (digits.reversed(), digits.count - 1 + min(0, power))
    }

    /// Keeps the significant digits; a tie goes to the even one. Returns whether all were nines, and have become a 1.
    private static func round(_ digits: inout [UInt8]) -> Bool {
        let kept = significantDigits
        guard digits.count > kept else { return false }
        let isTie = digits[kept] == 5 && digits[(kept + 1)...].allSatisfy { $0 == 0 }
        let goesUp = isTie ? digits[kept - 1] % 2 == 1 : digits[kept] >= 5
        digits.removeSubrange(kept...)
        guard goesUp else { return false }
        while digits.last == 9 { digits.removeLast() }
        guard let last = digits.indices.last else {
            digits = [1]
            return true
        }
        digits[last] += 1
        return false
    }

    /// Nil for what is no number. A number that is too great or too small for a double counts only if it may be `rounded`.
    init?(redisText word: ByteBuffer, rounded: Bool = false) {
        if let whole = word.wholeNumber {
            self.init(whole)
            return
        }
        guard !word.readableBytesView.contains(0), let number = Double(String(buffer: word)), !number.isNaN else {
            return nil
        }
        if !rounded, number == 0 || number.isInfinite {
            let letters = word.readableBytesView.map { $0 | 0x20 }
            let exponentMark = letters.contains(UInt8(ascii: "x")) ? UInt8(ascii: "p") : UInt8(ascii: "e")
            let mantissa = letters.prefix { $0 != exponentMark }
            guard letters.contains(UInt8(ascii: "i")) || mantissa.allSatisfy("+-.0x".utf8.contains) else { return nil }
        }
        self = number
    }
}
