// A script that exceeds a limit, or meets a fatal error, ends at once and cannot catch that.

import CoterieRedisCommands
import CoterieScripting
import Testing

@Suite struct LimitTests {
    private let engine = LuaEngine(limits: .init(steps: 1_000_000, bytes: 1 << 20))
    private let outOfSteps = RESPError(
        "ERR the script exceeded its limit of 1000000 steps (scripts.maxSteps); nothing was applied", isFatal: true)
    private let outOfMemory = RESPError(
        "ERR the script exceeded its limit of 1048576 bytes of memory (scripts.maxBytes); nothing was applied",
        isFatal: true)

    @Test(arguments: [
        "while true do end", "while true do redis.call('x') end", "string.rep('', 2^31 - 1)",
        "table.insert({}, -2^31, 1)", "local _ = ('a'):rep(40):find(('a*'):rep(20) .. 'b')",
        "local _ = ('a'):rep(40):match(('a?'):rep(40) .. ('a'):rep(40))", "local _ = ('a'):rep(1e5):gsub('.-b', '')",
        "for _ in ('('):rep(1e5):gmatch('%b()') do end",
        "local _ = ('a'):rep(2e5):find(('a'):rep(1e5) .. 'b', 1, true)",
        "local s = ('a'):rep(1e5) for i = 1, 1000 do s:upper() end",
        "local t = {} for i = 1, 1e4 do t[i] = i end for i = 1, 100 do table.sort(t) end",
        "local t = {} for i = 1, 1e4 do t[i] = '' end for i = 1, 1000 do table.concat(t) end",
    ])
    func longWorkIsStopped(_ work: String) throws {
        #expect(throws: outOfSteps) { try engine.eval(work) }
        #expect(try engine.eval("return 1") == .integer(1))
    }

    @Test(arguments: [
        "local s = 'a' while true do s = s .. s end", "local t = {} while true do t = {t} end", "string.rep('a', 2e6)",
        "local t = ('a'):rep(1e4) for i = 1, 60 do t = {t, t} end return t",
        "local t = ('a'):rep(1e4) for i = 1, 60 do t = {t, t} end cjson.encode(t)",
        "cjson.decode('[' .. ('{},'):rep(5e4) .. '{}]')",
    ])
    func largeValuesAreStopped(_ work: String) throws {
        #expect(throws: outOfMemory) { try engine.eval(work) }
        #expect(try engine.eval("return 1") == .integer(1))
    }

    @Test func aLargeReplyOrArgumentIsStopped() {
        let large = String(repeating: "a", count: 2 << 20)
        #expect(throws: outOfMemory) { try engine.eval("redis.pcall('x')") { _ in .strings(["a", large]) } }
        #expect(throws: outOfMemory) { try engine.eval("return 1", arguments: [large]) }
    }

    @Test func garbageIsCollected() throws {
        let source = "collectgarbage('stop') local s = ('a'):rep(1e5) for i = 1, 50 do local t = s .. i end return 1"
        #expect(try engine.eval(source) == .integer(1))
    }

    @Test(arguments: [
        "pcall(f)", "xpcall(f, function() while true do end end)", "xpcall(error, f)",
        "coroutine.resume(coroutine.create(f))", "pcall(coroutine.wrap(f))", "pcall(load, f)",
        "pcall(string.gsub, 'a', 'a', f)",
    ])
    func aStopCannotBeCaught(_ catcher: String) {
        let fatal = RESPError("CROSSSLOT no", isFatal: true)
        let stops = [
            ("while true do end", outOfSteps), ("local s = 'a' while true do s = s .. s end", outOfMemory),
            ("redis.pcall('fatal')", fatal),
        ]
        for (work, error) in stops {
            var commands: [String] = []
            #expect(throws: error) {
                try engine.eval("local function f() \(work) end \(catcher) redis.call('after')") {
                    (words) throws(RESPError) in
                    commands += words
                    throw fatal
                }
            }
            #expect(!commands.contains("after"))
        }
    }

    @Test(arguments: [
        ("local function f() return 1 + f() end f()", "stack overflow"),
        ("local function f() string.gsub('a', 'a', f) end f()", "stack overflow"),
        ("local _ = ('a'):rep(1e5):find(('a?'):rep(1e5))", "pattern too complex"),
        ("local t = {} t[1] = t cjson.encode(t)", "excessive nesting"),
        ("cjson.decode(('['):rep(1e4))", "too many nested"), ("unpack({}, -2^31, 2^31 - 1)", "too many results"),
    ])
    func deepRecursionIsAnOrdinaryError(_ source: String, _ text: String) throws {
        #expect(try LuaEngine().eval(source).errorText.contains(text))
    }

    @Test func ordinaryPatternsAreCheap() throws {
        let source = """
            local line, words = ('abc,'):rep(2000), 0
            for _ in line:gmatch('[^,]+') do words = words + 1 end
            return {words, select(2, line:gsub('%f[%a]%a', '')), (line:match('^(.-),(.-),(.-),(.-),(.-),(.*)$'))}
            """
        #expect(try engine.eval(source) == .array([.integer(2000), .integer(2000), .string("abc")]))
    }
}
