// Replies and headers are made of many short pieces. Joining strings costs several times as much as writing their bytes.

extension ByteWriter {
    /// The most bytes that `decimal` writes for a number of 64 bits.
    @inlinable public static var mostDigits: Int { 20 }

    /// A number with at least so many digits.
    @inlinable public mutating func decimal(_ number: some FixedWidthInteger, digits least: Int = 1) {
        if number < 0 { byte(UInt8(ascii: "-")) }
        var (rest, count) = (UInt64(number.magnitude), 1)
        var higher = rest / 10
        while higher > 0 { (higher, count) = (higher / 10, count + 1) }
        let digits = room(max(count, least))
        for place in digits.indices.reversed() {
            digits[place] = UInt8(ascii: "0") &+ UInt8(truncatingIfNeeded: rest % 10)
            rest /= 10
        }
    }

    @inlinable @inline(__always)
    public mutating func literal(_ text: StaticString) {
        raw(UnsafeRawBufferPointer(start: text.utf8Start, count: text.utf8CodeUnitCount))
    }

    /// Its UTF-8.
    public mutating func text(_ text: String) {
        var text = text
        text.withUTF8 { raw(UnsafeRawBufferPointer($0)) }
    }

    /// A label and the number behind it.
    @inlinable @inline(__always)
    public mutating func literal(_ label: StaticString, _ number: some FixedWidthInteger, digits: Int = 1) {
        literal(label)
        decimal(number, digits: digits)
    }

    /// What is written so far.
    @inlinable public var written: UnsafeRawBufferPointer { UnsafeRawBufferPointer(rebasing: bytes[..<position]) }
}

extension String {
    /// What `body` writes, which is at most so many bytes of UTF-8.
    public init(atMost size: Int, _ body: (inout ByteWriter) -> Void) {
        self.init(unsafeUninitializedCapacity: size) {
            var writer = ByteWriter(UnsafeMutableRawBufferPointer($0))
            body(&writer)
            return writer.count
        }
    }
}
