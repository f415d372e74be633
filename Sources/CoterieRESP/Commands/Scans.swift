// SSCAN, HSCAN and ZSCAN: a collection lies in one object, so that one call tells all of it.

import CoterieGateway
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import CoterieWire
import NIOCore

extension RESPClient {
    func sscan(_ arguments: Arguments) throws(RESPError) -> Step { try scan(arguments, .set, as: .names) }
    func hscan(_ arguments: Arguments) throws(RESPError) -> Step { try scan(arguments, .hash, as: .pairs) }

    func zscan(_ arguments: Arguments) throws(RESPError) -> Step {
        let scan = try Scan(arguments, node.limits)
        return readRanking(arguments[1]) { ranking in
            scan.answer {
                let all = ranking.page(offset: 0, limit: .max, isReversed: false)
                let fitting = all.filter { scan.pattern?.matches($0.member) ?? true }
                return .array(fitting.flatMap { [.bulk($0.member), .string($0.score.redisText)] })
            }
        }
    }

    private func scan(
        _ arguments: Arguments, _ family: RedisFamily, as form: TableAnswer.Form
    ) throws(RESPError) -> Step {
        let scan = try Scan(arguments, node.limits)
        return read(arguments[1], .undecoded) { (found) throws(RESPError) in
            let table = try found.table(of: family)
            let answer = scan.answer {
                let fitting = table.numbers { scan.pattern?.matches($0) ?? true }
                return .table(TableAnswer(table: table, form: form, numbers: table.ascending(fitting)))
            }
            return .answer(answer)
        }
    }
}

/// The cursor and the options.
private struct Scan {
    private let isFirst: Bool
    private(set) var pattern: Pattern?

    init(_ arguments: Arguments, _ limits: Limits) throws(RESPError) {
        guard let cursor = arguments[2].wholeNumber, cursor >= 0 else { throw .bad("invalid cursor") }
        isFirst = cursor == 0
        var reader = OptionReader(arguments, from: 3)
        while let option = reader.next() {
            switch option {
            case "MATCH": pattern = try Pattern(reader.value(), limits)
            case "COUNT": guard try reader.whole() > 0 else { throw .syntax }
            default: throw .syntax
            }
        }
    }

    func answer(_ parts: () -> RESPValue) -> RESPValue { .array([.string("0"), isFirst ? parts() : .array([])]) }
}
