// BITFIELD: integers of any width at any bit of a string.

import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

enum BitFields {
    static let commands: [DataCommand] = [
        .onKeys(
            "BITFIELD",
            "key [GET type offset|SET type offset value|INCRBY type offset increment|OVERFLOW WRAP|SAT|FAIL ...]",
            .bitmap, .writes, "Reads and changes integers within a string"
        ) { (keys, arguments) throws(RESPError) in try perform(steps(arguments), on: arguments[1], keys) },
        .onKeys("BITFIELD_RO", "key [GET type offset ...]", .bitmap, .reads, "Reads integers within a string") {
            (keys, arguments) throws(RESPError) in
            let steps = try steps(arguments)
            guard steps.allSatisfy({ $0.action == .get }) else {
                throw .bad("BITFIELD_RO only supports the GET subcommand")
            }
            return try perform(steps, on: arguments[1], keys)
        },
    ]

    private enum Overflow { case wrap, saturate, fail }

    private enum Action: Equatable {
        case get
        case set(Int64)
        case add(Int64)
    }

    private typealias Step = (field: Field, action: Action, overflow: Overflow)

    private struct Field {
        let isSigned: Bool
        let bits: Range<Int>

        init(type: ByteBuffer, offset: ByteBuffer) throws(RESPError) {
            isSigned = type.readableBytesView.first == UInt8(ascii: "i")
            guard let width = type.dropping(isSigned ? "i" : "u")?.wholeNumber.map(Int.init),
                (1 ... (isSigned ? 64 : 63)).contains(width)
            else {
                throw .bad(
                    "Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is.")
            }
            let index = offset.dropping("#")
            let start = try Bitmaps.offset((index ?? offset).wholeNumber, times: index == nil ? 1 : width)
            bits = start ..< start + width
        }

        private var values: ClosedRange<Int128> {
            let count = Int128(1) << bits.count
            return isSigned ? -count / 2 ... count / 2 - 1 : 0 ... count - 1
        }

        private func wrapped(_ value: Int128) -> Int64 {
            let low = value & (Int128(1) << bits.count - 1)
            return Int64(low > values.upperBound ? low - Int128(1) << bits.count : low)
        }

        func read(_ text: ByteBuffer) -> Int64 { wrapped(bits.reduce(0) { $0 << 1 | (text[bit: $1] ? 1 : 0) }) }

        /// Returns what is stored; nil if the value does not fit and is not to be made to.
        func write(_ value: Int128, _ overflow: Overflow, into text: inout ByteBuffer) -> Int64? {
            if overflow == .fail, !values.contains(value) { return nil }
            let stored = wrapped(overflow == .saturate ? min(max(value, values.lowerBound), values.upperBound) : value)
            for (shift, offset) in bits.reversed().enumerated() { text[bit: offset] = stored >> shift & 1 == 1 }
            return stored
        }
    }

    private static func steps(_ arguments: Arguments) throws(RESPError) -> [Step] {
        var (steps, overflow) = ([Step](), Overflow.wrap)
        var reader = OptionReader(arguments, from: 2)
        func field() throws(RESPError) -> Field { try Field(type: reader.value(), offset: reader.value()) }
        while let option = reader.next() {
            switch option {
            case "GET": steps.append((try field(), .get, overflow))
            case "SET" where reader.remaining >= 3: steps.append((try field(), .set(try reader.whole()), overflow))
            case "INCRBY" where reader.remaining >= 3: steps.append((try field(), .add(try reader.whole()), overflow))
            case "OVERFLOW":
                switch Word(try reader.value()) {
                case "WRAP": overflow = .wrap
                case "SAT": overflow = .saturate
                case "FAIL": overflow = .fail
                default: throw .bad("Invalid OVERFLOW type specified")
                }
            default: throw .syntax
            }
        }
        return steps
    }

    /// As in Redis, the string grows also for a write that fails.
    private static func perform(_ steps: [Step], on name: ByteBuffer, _ keys: Keyspace) throws(RESPError) -> RESPValue {
        let old = try keys.string(name) ?? ByteBuffer()
        let end = steps.filter { $0.action != .get }.map(\.field.bits.upperBound).max() ?? 0
        var text = try keys.padded(old, toHold: (end + 7) / 8, at: 0)
        let answers = steps.map { field, action, overflow -> Int64? in
            let value = field.read(text)
            switch action {
            case .get: return value
            case .add(let amount): return field.write(Int128(value) + Int128(amount), overflow, into: &text)
            case .set(let new):
                // To an unsigned field a negative number is a very large one.
                let new = field.isSigned ? Int128(new) : Int128(UInt64(bitPattern: new))
                return field.write(new, overflow, into: &text) == nil ? nil : value
            }
        }
        if end > 0, text != old { try keys.assign(text, to: name, .kept) }
        return .array(answers.map { $0.map(RESPValue.integer) ?? .null })
    }
}
