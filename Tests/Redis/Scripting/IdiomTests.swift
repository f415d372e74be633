// Scripts in the manner of client libraries: redis-py's `Lock`, the moving window of `limits`, and RQ's queues.

import CoterieRedisCommands
import CoterieScripting
import Testing

@Suite struct IdiomTests {
    private let engine = LuaEngine()

    /// The script's answer and its commands, given the replies to them in order.
    private func run(_ source: String, _ arguments: [String], replies: [RESPValue]) throws -> (RESPValue, [String]) {
        var (commands, replies) = ([String](), replies[...])
        let answer = try engine.eval(source, keys: ["k"], arguments: arguments) { words in
            commands.append(words.joined(separator: " "))
            return replies.popFirst() ?? .ok
        }
        return (answer, commands)
    }

    @Test func onlyItsHolderExtendsALock() throws {
        let source = """
            local holder = redis.call('get', KEYS[1])
            if not holder or holder ~= ARGV[1] then return 0 end
            redis.call('pexpire', KEYS[1], ARGV[2] + redis.call('pttl', KEYS[1]))
            return 1
            """
        #expect(try run(source, ["me", "500"], replies: [.null]) == (.integer(0), ["get k"]))
        #expect(try run(source, ["me", "500"], replies: [.string("you")]) == (.integer(0), ["get k"]))
        let extended = try run(source, ["me", "500"], replies: [.string("me"), .integer(250)])
        #expect(extended == (.integer(1), ["get k", "pttl k", "pexpire k 750"]))
    }

    @Test func aMovingWindowKeepsTheDigitsOfItsTimestamps() throws {
        let source = """
            local now, limit = tonumber(ARGV[1]), tonumber(ARGV[2])
            local oldest = redis.call('lindex', KEYS[1], limit - 1)
            if oldest and tonumber(oldest) >= now - 60 then return false end
            redis.call('lpush', KEYS[1], unpack({now, now}))
            return true
            """
        let arguments = ["1700000000.03125", "10"]
        #expect(try run(source, arguments, replies: [.string("1699999990.5")]) == (.null, ["lindex k 9"]))
        let admitted = try run(source, arguments, replies: [.null])
        #expect(admitted == (.integer(1), ["lindex k 9", "lpush k 1700000000.03125 1700000000.03125"]))
    }

    @Test func aQueueIsEmptiedUntilAPopFindsNothing() throws {
        let source = """
            local removed = 0
            while true do
                local id = redis.call("lpop", KEYS[1])
                if id == false then break end
                redis.call("del", "job:" .. id)
                removed = removed + 1
            end
            return removed
            """
        let emptied = try run(source, [], replies: [.string("a"), .integer(1), .null])
        #expect(emptied == (.integer(1), ["lpop k", "del job:a", "lpop k"]))
    }
}
