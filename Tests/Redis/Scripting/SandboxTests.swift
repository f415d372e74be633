// A script reaches nothing outside its run, and leaves nothing for the next one.

import CoterieRedisCommands
import CoterieScripting
import Testing

@Suite struct SandboxTests {
    private let engine = LuaEngine()

    @Test func whatReachesOutsideDoesNotExist() throws {
        for name in "os io package require debug print dofile loadfile getfenv setfenv newproxy".split(separator: " ") {
            #expect(try engine.eval("return \(name)").errorText.contains("nonexistent global variable '\(name)'"))
        }
        #expect(try engine.eval("return {type(string.dump), type(('').dump)}") == .strings(["nil", "nil"]))
        #expect(try engine.eval("return cmsgpack.pack(1)").errorText.contains("do not have the library 'cmsgpack'"))
    }

    @Test func onlyTextIsLoaded() throws {
        let pieces = "return load(function() return table.remove(ARGV, 1) end)"
        #expect(try engine.eval(pieces + "()", arguments: ["return ", "7"]) == .integer(7))
        #expect(try engine.eval(pieces, arguments: ["\u{1B}", "Lua"]) == .null)
        #expect(try engine.eval("return select(2, loadstring('\\27Lua'))") == .string("bytecode is not accepted"))
        #expect(try engine.eval("\u{1B}Lua").errorText.hasSuffix("bytecode is not accepted"))
    }

    @Test(arguments: [
        "_G", "redis", "string", "table", "math", "bit", "cjson", "coroutine", "getmetatable('')",
        "getmetatable('').__index", "rawget(_G, 'string')", "loadstring('return _G')()",
    ])
    func aSharedTableIsReadOnly(_ table: String) throws {
        for write in ["t.call = 1", "rawset(t, 'a', 1)", "table.insert(t, 1)", "setmetatable(t, {})"] {
            #expect(try engine.eval("local t = \(table) \(write)").errorText.contains("readonly table"), "\(write)")
        }
        #expect(try engine.eval("return getmetatable(\(table))") == .null)
    }

    @Test(arguments: [
        ("cjson.encode_number_precision(2)", "cjson.encode(1/3)"), ("redis.setresp(3)", "false"),
        ("math.randomseed(5)", "math.random(1e9)"),
        ("KEYS[1] = 'a' setmetatable(ARGV, {})", "{KEYS, getmetatable(ARGV)}"),
        ("collectgarbage('setpause', 1)", "collectgarbage('setpause', 2)"),
    ])
    func aChangeEndsWithItsScript(_ change: String, _ probe: String) throws {
        let before = try engine.eval("return " + probe)
        #expect(try engine.eval(change) == .null)
        #expect(try engine.eval("return " + probe) == before)
    }

    @Test func randomNumbersFollowTheSeed() throws {
        let answers = try [1, 1, 2].map { try engine.eval("return {math.random(1e9), math.random(5, 9)}", seed: $0) }
        #expect(answers[0] == answers[1] && answers[0] != answers[2])
    }

    @Test func moreScriptsThanTheCacheHoldsKeepTheirOwnCode() throws {
        let numbers = (0 ..< 2500).map { $0 % 1200 }
        #expect(try numbers.map { try engine.eval("return \($0)") } == numbers.map(RESPValue.count))
    }
}
