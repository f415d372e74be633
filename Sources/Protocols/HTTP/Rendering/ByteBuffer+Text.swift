// Every answer has a receipt and a date, made of many short pieces. Joining strings costs several times as much as writing their bytes.

import NIOCore

extension ByteBuffer {
    /// Writes a number with at least so many digits.
    mutating func writeDecimal(_ number: some FixedWidthInteger, digits least: Int = 1) {
        if number < 0 { writeStaticString("-") }
        var (rest, count) = (UInt64(number.magnitude), 1)
        var higher = rest / 10
        while higher > 0 { (higher, count) = (higher / 10, count + 1) }
        count = max(count, least)
        writeWithUnsafeMutableBytes(minimumWritableBytes: count) { out in
            for place in (0 ..< count).reversed() {
                out[place] = UInt8(ascii: "0") + UInt8(truncatingIfNeeded: rest % 10)
                rest /= 10
            }
            return count
        }
    }

    /// Writes a label and the number behind it.
    mutating func write(_ label: StaticString, _ number: some FixedWidthInteger, digits: Int = 1) {
        writeStaticString(label)
        writeDecimal(number, digits: digits)
    }

    /// Writes a label and the text behind it.
    mutating func write(_ label: StaticString, _ text: String) {
        writeStaticString(label)
        writeString(text)
    }
}
