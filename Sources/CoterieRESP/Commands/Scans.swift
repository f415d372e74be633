// SSCAN, HSCAN and ZSCAN: a collection lies in one object, so that one call tells all of it.

import CoteriePrimitives
import CoterieTypes
import CoterieWire
import NIOCore

extension RESPClient {
    func sscan(_ arguments: Arguments) throws(RESPError) -> Step { try scan(arguments, .set, as: .names) }
    func hscan(_ arguments: Arguments) throws(RESPError) -> Step { try scan(arguments, .hash, as: .pairs) }

    func zscan(_ arguments: Arguments) throws(RESPError) -> Step {
        try scan(arguments, .sortedSet) { table, pattern in
            let all = RedisRanking(table).page(offset: 0, limit: .max, isReversed: false)
            let fitting = all.filter { pattern?.matches($0.member) ?? true }
            return .array(fitting.flatMap { [.bulk($0.member), .string($0.score.redisText)] })
        }
    }

    private func scan(
        _ arguments: Arguments, _ family: RedisFamily, as form: TableAnswer.Form
    ) throws(RESPError) -> Step {
        try scan(arguments, family) { table, pattern in
            let fitting = table.numbers { pattern?.matches($0) ?? true }
            return .table(TableAnswer(table: table, form: form, numbers: table.ascending(fitting)))
        }
    }

    private func scan(
        _ arguments: Arguments, _ family: RedisFamily, _ parts: @escaping @Sendable (RedisTable, Pattern?) -> RESPValue
    ) throws(RESPError) -> Step {
        guard let cursor = arguments[2].wholeNumber, cursor >= 0 else { throw .bad("invalid cursor") }
        var pattern: Pattern?
        var reader = OptionReader(arguments, from: 3)
        while let option = reader.next() {
            switch option {
            case "MATCH": pattern = Pattern(try reader.value())
            case "COUNT": guard try reader.whole() > 0 else { throw .syntax }
            default: throw .syntax
            }
        }
        return read(arguments[1], .undecoded) { [pattern] (found) throws(RESPError) in
            let table = try found.table(of: family)
            return .answer(.array([.string("0"), cursor == 0 ? parts(table, pattern) : .array([])]))
        }
    }
}
