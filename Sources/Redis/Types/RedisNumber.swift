// Numbers that are added to. Sums of binary fractions depend on their order, and replicas learn of additions in any; so
// numbers are kept in units of 10^-17, as many places as INCRBYFLOAT shows.

import CoteriePrimitives
import CoterieTypes
import NIOCore

/// A decimal number whose whole part fits 64 bits, exact to 17 places behind the point.
public struct RedisNumber: Canonical, Hashable, Sendable {
    /// In units of 10^-17.
    let units: Int128

    private static let one: Int128 = 100_000_000_000_000_000
    private static let places = 17
    static let zero = RedisNumber(0)

    public init(_ whole: Int64) { units = Int128(whole) * Self.one }

    /// Nil where the whole part does not fit.
    init?(units: Int128) {
        guard units >= Int128(Int64.min) * Self.one, units < (Int128(Int64.max) + 1) * Self.one else { return nil }
        self.units = units
    }

    /// For display only: concurrent additions may take a sum beyond 64 bits, and it is shown exactly. It cannot be encoded.
    init(sum units: Int128) { self.units = units }

    /// As clients write it: digits, perhaps with a sign, a point, an exponent. Places beyond the seventeenth are cut off. Nil
    /// where it is no such number, does not fit, or is longer than 1,024 bytes: a read of the key looks at it each time.
    public init?(_ text: ByteBuffer) {
        guard text.readableBytes <= 1_024 else { return nil }
        var scanner = NumberScanner(text)
        guard let (digits, exponent) = scanner.number(), let units = Self.scaled(digits, by: exponent + Self.places)
        else { return nil }
        self.init(units: units)
    }

    private static func scaled(_ digits: Int128, by exponent: Int) -> Int128? {
        var result = digits
        for _ in 0 ..< min(abs(exponent), 40) {
            if exponent < 0 {
                result /= 10
            } else {
                let (product, isTooLarge) = result.multipliedReportingOverflow(by: 10)
                if isTooLarge { return nil }
                result = product
            }
        }
        return result
    }

    /// Nil where the sum does not fit.
    public func adding(_ other: Self) -> Self? { Self(units: units + other.units) }

    /// Nil where there is something behind the point.
    public var whole: Int64? { units % Self.one == 0 ? Int64(exactly: units / Self.one) : nil }

    /// The nearest binary number.
    public var double: Double {
        // The quotient of two numbers that are exact is rounded rightly (Clinger, "How to read floating point numbers accurately", 1990).
        let (millionths, rest) = units.quotientAndRemainder(dividingBy: Self.one / 1_000_000)
        if rest == 0, millionths.magnitude < 1 << 53 { return Double(Int64(millionths)) / 1_000_000 }
        return whole.map { Double($0) } ?? Double(description) ?? 0
    }

    /// The whole part, rounded down, and what lies above it.
    public func append(to out: inout ByteBuffer) {
        var (whole, above) = units.quotientAndRemainder(dividingBy: Self.one)
        if above < 0 { (whole, above) = (whole - 1, above + Self.one) }
        out.writeSigned(Int64(whole))
        out.writeVarint(UInt64(above))
    }

    public init(from reader: inout TypeReader) throws(TypeFault) {
        let whole = try reader.signed("number")
        let above = try reader.varint("places behind the point")
        guard above < UInt64(Self.one) else { throw reader.fault("more than one behind the point") }
        units = Int128(whole) * Self.one + Int128(above)
    }

    /// The same where it lies; nil where it is none.
    @inline(__always)
    init?(in bytes: UnsafeRawBufferPointer, at place: inout Int) {
        guard let whole = bytes.shortestVarint(at: &place), let above = bytes.shortestVarint(at: &place),
            above < UInt64(Self.one)
        else { return nil }
        units = Int128(Int64(zigzag: whole)) * Self.one + Int128(above)
    }
}

extension RedisNumber: CustomStringConvertible {
    /// Without zeros at the end, and without a point where nothing follows it.
    public var description: String {
        if let whole { return "\(whole)" }
        if units % Self.one == 0 { return "\(units / Self.one)" }
        let (whole, behind) = units.magnitude.quotientAndRemainder(dividingBy: Self.one.magnitude)
        let digits = "\(behind)"
        var places = String(repeating: "0", count: Self.places - digits.utf8.count) + digits
        while places.hasSuffix("0") { places.removeLast() }
        return (units < 0 ? "-" : "") + "\(whole).\(places)"
    }
}

extension ByteBuffer {
    /// The whole number that these bytes are in its one usual form, without a plus or zeros before it; else nil.
    public var wholeNumber: Int64? {
        withUnsafeReadableBytes { bytes in
            let isNegative = bytes.first == UInt8(ascii: "-")
            let digits = bytes.dropFirst(isNegative ? 1 : 0)
            guard let first = digits.first, digits.count <= 19 else { return nil }
            if first == UInt8(ascii: "0") { return digits.count == 1 && !isNegative ? 0 : nil }
            var value: Int64 = 0
            for byte in digits {
                guard byte >= UInt8(ascii: "0"), byte <= UInt8(ascii: "9") else { return nil }
                let digit = Int64(byte - UInt8(ascii: "0"))
                let (tens, isTooLarge) = value.multipliedReportingOverflow(by: 10)
                // Downwards, as there is one more number there.
                let (next, isBeyond) = tens.subtractingReportingOverflow(digit)
                if isTooLarge || isBeyond { return nil }
                value = next
            }
            if isNegative { return value }
            return value == .min ? nil : -value
        }
    }
}

/// Reads the digits of a number.
private struct NumberScanner {
    private var bytes: ByteBufferView

    init(_ text: ByteBuffer) { bytes = text.readableBytesView }

    /// The digits as one whole number, and the power of ten that it is to be multiplied by; nil where there is anything else.
    mutating func number() -> (digits: Int128, exponent: Int)? {
        let isNegative = sign()
        var (digits, exponent, count) = (Int128(0), 0, 0)
        var isBehindPoint = false
        while let byte = bytes.first {
            if byte == UInt8(ascii: "."), !isBehindPoint {
                isBehindPoint = true
            } else if byte >= UInt8(ascii: "0"), byte <= UInt8(ascii: "9") {
                count += 1
                // What comes behind 36 digits is below the last place, or the number does not fit.
                let isKept = digits < 1_000_000_000_000_000_000_000_000_000_000_000_000
                if isKept { digits = digits * 10 + Int128(byte - UInt8(ascii: "0")) }
                if isBehindPoint == isKept { exponent += isKept ? -1 : 1 }
            } else {
                break
            }
            bytes = bytes.dropFirst()
        }
        guard count > 0 else { return nil }
        if let byte = bytes.first {
            guard byte | 0x20 == UInt8(ascii: "e") else { return nil }
            bytes = bytes.dropFirst()
            guard let more = power() else { return nil }
            exponent += more
        }
        return bytes.isEmpty ? (isNegative ? -digits : digits, digits == 0 ? 0 : exponent) : nil
    }

    private mutating func sign() -> Bool {
        guard let byte = bytes.first, byte == UInt8(ascii: "-") || byte == UInt8(ascii: "+") else { return false }
        bytes = bytes.dropFirst()
        return byte == UInt8(ascii: "-")
    }

    /// At most a thousand of either sign: more is all the same.
    private mutating func power() -> Int? {
        let isNegative = sign()
        guard !bytes.isEmpty else { return nil }
        var power = 0
        while let byte = bytes.first {
            guard byte >= UInt8(ascii: "0"), byte <= UInt8(ascii: "9") else { return nil }
            power = min(1_000, power * 10 + Int(byte - UInt8(ascii: "0")))
            bytes = bytes.dropFirst()
        }
        return isNegative ? -power : power
    }
}
