// Work that steps do not measure ends by the limit on CPU time.

import CoteriePrimitives
import CoterieRedisCommands
import CoterieScripting
import Foundation
import NIOCore
import Testing

@Suite struct TimeTests {
    private let engine = LuaEngine(limits: .init(steps: 1 << 50, time: .milliseconds(100)))

    private static func cpuSeconds() -> Double {
        var time = timespec()
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time)
        return Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
    }

    private static let large = "a = ('\\0'):rep(1024):rep(12288) b = a .. 'x'"

    @Test(arguments: [
        "local a, b \(large) while a < b do end",
        "local a, b local f = coroutine.wrap(function() while a < b do end end) \(large) f()",
        "local a, b local c = coroutine.create(function() while a < b do end end) \(large) coroutine.resume(c)",
        "local s = ('0'):rep(1e6) while true do local _ = s + 1 end",
        "loadstring('if x then ' .. ('elseif x then '):rep(2e5) .. 'end')",
        // Lua hashes only every fourth byte of these strings.
        "local t = {} for i = 1, 1e5 do t[i] = string.format('%03dx%03dx', i / 1000, i % 1000) end "
            + "cjson.decode('[\"' .. table.concat(t, ('x'):rep(92) .. '\",\"') .. '\"]') while true do end",
        "while true do pcall(string.find, ('a'):rep(40), ('a*'):rep(20) .. 'b') end",
    ])
    func slowWorkIsStoppedSoon(_ work: String) throws {
        let began = Self.cpuSeconds()
        let error = try #require(throws: RESPError.self) { try engine.eval(work) }
        #expect(error.isFatal && error.description.contains("scripts.maxTime"))
        #expect(Self.cpuSeconds() - began < 1)
        #expect(try engine.eval("return 1") == .integer(1))
    }

    /// The text is made outside of the script, so that the time ends within cjson however fast the machine is.
    @Test(arguments: ["x", #"\u0078"#]) func collidingStringsInJSONAreStoppedSoon(_ letter: String) throws {
        let strings = (0 ..< 60_000).map { number in
            "\"\(100 + number / 900)x\(100 + number % 900)\(letter)\(String(repeating: "x", count: 92))\""
        }
        let text = ByteBuffer(string: "[\(strings.joined(separator: ","))]")
        let began = Self.cpuSeconds()
        let error = try #require(throws: RESPError.self) {
            try engine.eval("return #cjson.decode(redis.call('x'))") { _ in .bulk(text) }
        }
        #expect(error.isFatal && error.description.contains("scripts.maxTime"))
        #expect(Self.cpuSeconds() - began < 1)
    }

    @Test func aLongTextKeepsItsEscapesAndErrors() throws {
        let start = #"local text = '[' .. ('"a","\\u0062\\"",'):rep(50) "#
        #expect(try engine.eval(start + #"return cjson.decode(text .. '1]')[100]"#) == .bulk(ByteBuffer(string: "b\"")))
        for end in [#""\\q"]"#, #""open"#, #""\\"#] {
            #expect(
                try engine.eval(start + "return cjson.decode(text .. '\(end)')").errorText.contains("Expected")
            )
        }
    }

    @Test func waitingIsNoCPUTime() throws {
        let answer = try engine.eval("redis.call('x') for i = 1, 1000 do end return 1") { _ in
            Thread.sleep(forTimeInterval: 0.15)
            return .ok
        }
        #expect(answer == .integer(1))
    }

    @Test func aLongSourceIsRefused() throws {
        let longest = String(repeating: " ", count: LuaEngine.longestSource - 8) + "return 1"
        #expect(try engine.eval(longest) == .integer(1))
        #expect(try engine.eval(longest + " ").errorText == "ERR a script has at most 1048576 bytes")
        #expect(throws: RESPError.self) { try engine.check(ByteBuffer(string: longest + " ")) }
    }
}
