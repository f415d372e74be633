// Strings as rows of bits. Bit 0 is the highest of the first byte, and all bits behind the end are 0.

import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

enum Bitmaps {
    static let commands: [DataCommand] = [
        .onKeys("SETBIT", "key offset value", .bitmap, .writes, "Assigns a bit and returns the old one", setbit),
        .onKeys("GETBIT", "key offset", .bitmap, .reads, "One bit", getbit),
        .onKeys("BITCOUNT", "key [start end [BYTE|BIT]]", .bitmap, .reads, "How many bits are set", bitcount),
        .onKeys(
            "BITPOS", "key bit [start [end [BYTE|BIT]]]", .bitmap, .reads, "The position of the first 0 or 1", bitpos),
        .onKeys(
            "BITOP", "AND|OR|XOR|NOT destination key ...", .bitmap, .writes, keys: KeyPlaces(first: 2, last: -1),
            destination: 2, acrossSlots: .gathered, "Combines strings bit by bit", bitop),
    ]

    /// Redis' strings have at most 512 MiB.
    static func offset(_ number: Int64?, times width: Int = 1) throws(RESPError) -> Int {
        guard let number, (0 ..< 1 << 32).contains(number), Int(number) * width < 1 << 32 else {
            throw .bad("bit offset is not an integer or out of range")
        }
        return Int(number) * width
    }

    private static func setbit(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        let offset = try offset(arguments[2].wholeNumber)
        guard let bit = arguments[3].wholeNumber, bit == 0 || bit == 1 else {
            throw .bad("bit is not an integer or out of range")
        }
        let old = try keys.string(arguments[1])
        var text = try keys.padded(old, toHold: 1, at: offset / 8)
        let wasSet = text[bit: offset]
        text[bit: offset] = bit == 1
        if text != old { try keys.assign(text, to: arguments[1], .kept) }
        return .flag(wasSet)
    }

    private static func getbit(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        let offset = try offset(arguments[2].wholeNumber)
        return .flag(try keys.string(arguments[1])?[bit: offset] ?? false)
    }

    private static func bitcount(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        guard let text = try keys.string(arguments[1]) else { return .count(0) }
        guard [2, 4, 5].contains(arguments.count) else { throw .syntax }
        let (start, end) = arguments.count == 2 ? (0, -1) : (try arguments.index(2), try arguments.index(3))
        if start < 0, start > end { return .count(0) }
        let bits = bits(from: start, through: end, in: try unit(arguments, at: 4), of: text)
        var count = 0
        forEachByte(of: text, within: bits) { _, byte, mask in
            count += (byte & mask).nonzeroBitCount
            return true
        }
        return .count(count)
    }

    private static func bitpos(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        let bit = try arguments.whole(2)
        guard bit == 0 || bit == 1 else { throw .bad("The bit argument must be 1 or 0.") }
        guard let text = try keys.string(arguments[1]) else { return .integer(-bit) }
        guard arguments.count <= 6 else { throw .syntax }
        let (start, unit) = (arguments.count > 3 ? try arguments.index(3) : 0, try unit(arguments, at: 5))
        let end = arguments.count > 4 ? try arguments.index(4) : nil
        let bits = bits(from: start, through: end ?? -1, in: unit, of: text)
        var position = bit == 0 && end == nil && !bits.isEmpty ? bits.upperBound : -1
        forEachByte(of: text, within: bits) { place, byte, mask in
            let found = (bit == 1 ? byte : ~byte) & mask
            if found != 0 { position = 8 * place + found.leadingZeroBitCount }
            return found == 0
        }
        return .count(position)
    }

    /// In bits.
    private static func unit(_ arguments: Arguments, at place: Int) throws(RESPError) -> Int {
        guard place < arguments.count, arguments.word(place) != "BYTE" else { return 8 }
        guard arguments.word(place) == "BIT" else { throw .syntax }
        return 1
    }

    private static func bits(from start: Int, through end: Int, in unit: Int, of text: ByteBuffer) -> Range<Int> {
        let range = Range(inStringFrom: start, through: end, of: text.readableBytes * 8 / unit)
        return range.lowerBound * unit ..< range.upperBound * unit
    }

    /// Goes on while `body` answers true. The mask has those bits of the byte that lie in the range.
    @inline(__always)
    private static func forEachByte(
        of text: ByteBuffer, within bits: Range<Int>, _ body: (_ place: Int, _ byte: UInt8, _ mask: UInt8) -> Bool
    ) {
        if bits.isEmpty { return }
        let (first, last) = (bits.lowerBound / 8, (bits.upperBound - 1) / 8)
        text.withUnsafeReadableBytes { bytes in
            for place in first ... last {
                var mask = UInt8.max
                if place == first { mask >>= bits.lowerBound % 8 }
                if place == last { mask &= UInt8.max << (7 - (bits.upperBound - 1) % 8) }
                guard body(place, bytes[place], mask) else { return }
            }
        }
    }

    private static func bitop(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RESPValue {
        let operation = arguments.word(1)
        guard ["AND", "OR", "XOR", "NOT"].contains(operation) else { throw .syntax }
        if operation == "NOT", arguments.count > 4 { throw .bad("BITOP NOT must be called with a single source key.") }
        var allowance = Allowance(keys)
        let sources = try arguments.dropFirst(3).map { (name) throws(RESPError) -> ByteBuffer in
            let text = try keys.string(name) ?? ByteBuffer()
            try allowance.spend(text.readableBytes)
            return text
        }
        let lengths = sources.map(\.readableBytes)
        var result = [UInt8](repeating: 0, count: lengths.max() ?? 0)
        func combine(_ combined: (UInt8, UInt8) -> UInt8) {
            for source in sources {
                source.withUnsafeReadableBytes {
                    for place in $0.indices { result[place] = combined(result[place], $0[place]) }
                }
            }
        }
        switch operation {
        case "AND":
            // Behind the end of the shortest string all stays 0.
            for place in 0 ..< (lengths.min() ?? 0) { result[place] = .max }
            combine(&)
        case "OR": combine(|)
        case "XOR": combine(^)
        default: combine { ~$1 }
        }
        try keys.store(RedisValue(result.isEmpty ? .nothing : .string(ByteBuffer(bytes: result))), as: arguments[2])
        return .count(result.count)
    }
}

extension ByteBuffer {
    /// Only a bit within the string may be assigned.
    subscript(bit offset: Int) -> Bool {
        get { (getInteger(at: readerIndex + offset / 8, as: UInt8.self) ?? 0) & (0x80 >> (offset % 8)) != 0 }
        set {
            let (place, mask) = (readerIndex + offset / 8, UInt8(0x80) >> (offset % 8))
            let byte: UInt8 = getInteger(at: place) ?? 0
            setInteger(newValue ? byte | mask : byte & ~mask, at: place)
        }
    }
}
