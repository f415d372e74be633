// An answer that is most of a hash or a set is written straight from its table: a `RESPValue` for each part would take longer than all else.

import CoterieRedisTypes
import CoterieTypes
import NIOCore

/// Fields or members of a table, as one aggregate of bulk strings.
struct TableAnswer: Sendable {
    /// What is told of each, and in which aggregate.
    enum Form {
        /// Arrays.
        case names, texts, pairs
        /// Of names.
        case set
        /// From names to texts.
        case map
    }

    let table: RedisTable
    let form: Form
    /// In the order of the answer.
    let numbers: [Int]

    private var aggregate: RESPAggregate {
        switch form {
        case .names, .texts, .pairs: .array
        case .set: .set
        case .map: .map
        }
    }

    private var tellsNames: Bool { form != .texts }
    private var tellsTexts: Bool { form != .names && form != .set }

    /// Its bytes when it is written, or a few more. O(parts).
    var length: Int {
        numbers.reduce(RESPValue.framing) { length, number in
            length + (tellsNames ? table.lengthOfName(number) + RESPValue.framing : 0)
                + (tellsTexts ? table.texts[number].readableBytes + RESPValue.framing : 0)
        }
    }

    func write(to out: inout ByteBuffer, _ version: RESPVersion) {
        out.writeHead(of: aggregate, parts: tellsNames && tellsTexts ? 2 * numbers.count : numbers.count, version)
        for number in numbers {
            if tellsNames { table.withName(number) { out.writeBulk($0) } }
            if tellsTexts { table.texts[number].withUnsafeReadableBytes { out.writeBulk($0) } }
        }
    }
}
