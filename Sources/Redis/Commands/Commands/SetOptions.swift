// The options of SET and GETEX. An option may be repeated, and the last time counts.

import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import NIOCore

struct SetOptions {
    /// `XX` or `NX`.
    private(set) var mustExist: Bool?
    private(set) var returnsOld = false
    /// Where no time is given.
    private var untimed: RedisOperation.Lifetime
    private var time: (unit: TimeUnit, place: Int)?

    init(ofSet arguments: Arguments) throws(RESPError) { try self.init(arguments, isSet: true) }
    init(ofGetEx arguments: Arguments) throws(RESPError) { try self.init(arguments, isSet: false) }

    private init(_ arguments: Arguments, isSet: Bool) throws(RESPError) {
        untimed = isSet ? .forEver : .kept
        var reader = OptionReader(arguments, from: isSet ? 3 : 2)
        var ttlOption: Word?
        while let option = reader.next() {
            switch option {
            case "NX" where isSet && mustExist != true: mustExist = false
            case "XX" where isSet && mustExist != false: mustExist = true
            case "GET" where isSet: returnsOld = true
            case _ where option != ttlOption ?? option: throw .syntax
            case "KEEPTTL" where isSet: (ttlOption, untimed) = (option, .kept)
            case "PERSIST" where !isSet: (ttlOption, untimed) = (option, .forEver)
            default:
                guard let unit = TimeUnit(option) else { throw .syntax }
                (ttlOption, time) = (option, (unit, arguments.count - reader.remaining))
                _ = try reader.value()
            }
        }
    }

    /// Redis checks the time later than the syntax.
    func lifetime(_ keys: Keyspace, _ arguments: Arguments) throws(RESPError) -> RedisOperation.Lifetime {
        guard let time else { return untimed }
        return .until(try time.unit.deadline(positive: arguments, at: time.place, keys))
    }

    /// Whether a `SET` has no option but a time.
    static func areOnlyTTL(_ arguments: Arguments) -> Bool {
        arguments.count == 3 || arguments.count == 5 && TimeUnit(arguments.word(3)) != nil
    }

    /// Whether one of the options from this place on gives a time.
    static func giveTime(_ arguments: Arguments, from place: Int) -> Bool {
        arguments.dropFirst(place).contains { TimeUnit(Word($0)) != nil }
    }
}
