// Values cross between commands, Lua and the answer as they do in Redis 7.0.

import CoterieRedisCommands
import CoterieScripting
import NIOCore
import Testing

@Suite struct ConversionTests {
    private let engine = LuaEngine()

    private static let answers: [(String, RESPValue)] = [
        ("", .null), ("return false", .null), ("return type", .null), ("return true", .integer(1)),
        ("return -1.9", .integer(-1)), ("return 1e30", .integer(.min)), ("return 0/0", .integer(.min)),
        ("return 'a\\0b'", .string("a\0b")), ("return {1, {}, nil, 2}", .array([.integer(1), .array([])])),
        ("return {ok = 'OK'}", .ok), ("return redis.status_reply('a\\nb')", .simple("a b")),
        ("return {err = 'a\\r\\nb'}", .error(RESPError("a  b"))), ("return redis.error_reply('x')", .error(.bad("x"))),
        ("return redis.error_reply('-MY x\\r\\n')", .error(RESPError("MY x"))),
        ("return redis.error_reply()", .error(.bad("wrong number or type of arguments"))),
        ("return {double = 1.5}", .double(1.5)), ("return {big_number = '12'}", .bigNumber("12")),
        ("return {map = {a = 1}}", .map([.string("a"), .integer(1)])), ("return {set = {a = 1}}", .set([.string("a")])),
        ("return {verbatim_string = {format = 'txt', string = 'x'}}", .text("x")),
        ("redis.setresp(3) return false", .boolean(false)),
        ("return redis.sha1hex('')", .string("da39a3ee5e6b4b0d3255bfef95601890afd80709")),
        (
            "redis.log(redis.LOG_NOTICE, 'x') redis.set_repl(redis.REPL_ALL) return redis.replicate_commands()",
            .integer(1)
        ),
        ("return cjson.encode(cjson.decode('[1,null,{\"a\":\"/\"}]'))", .string(#"[1,null,{"a":"\/"}]"#)),
        ("return {bit.bxor(5, 3), bit.tohex(255, -2^31)}", .array([.integer(6), .string("000000FF")])),
        (
            "return redis.call(0.1, 1e15, 1e17, 1/0)",
            .strings(["0.10000000000000001", "1000000000000000", "1e+17", "inf"])
        ),
    ]

    @Test(arguments: answers)
    func aScriptsValueBecomesAnAnswer(_ source: String, _ answer: RESPValue) throws {
        #expect(try engine.eval(source) == answer)
    }

    @Test func keysAndArgumentsArrive() throws {
        let answer = try engine.eval("return {KEYS, ARGV}", keys: ["k"], arguments: ["", "b"])
        #expect(answer == .array([.strings(["k"]), .strings(["", "b"])]))
    }

    private static let replies: [(RESPValue, String, String)] = [
        (.ok, #"{"ok":"OK"}"#, #"{"ok":"OK"}"#), (.integer(7), "7", "7"), (.null, "false", "null"),
        (.nullArray, "false", "null"), (.double(1.5), #""1.5""#, #"{"double":1.5}"#),
        (.set([.string("a")]), #"["a"]"#, #"{"set":{"a":true}}"#),
        (.map([.string("a"), .integer(1)]), #"["a",1]"#, #"{"map":{"a":1}}"#),
        (.pairs([.string("a"), .double(2)]), #"["a","2"]"#, #"[["a",{"double":2}]]"#),
        (.array([.error(.syntax)]), #"[{"err":"ERR syntax error"}]"#, #"[{"err":"ERR syntax error"}]"#),
    ]

    @Test(arguments: replies)
    func aReplyBecomesALuaValue(_ reply: RESPValue, _ inRESP2: String, _ inRESP3: String) throws {
        let source = "return cjson.encode((redis.call('x')))"
        #expect(try engine.eval("redis.setresp(3) " + source) { _ in reply } == .string(inRESP3))
        #expect(try engine.eval(source) { _ in reply } == .string(inRESP2))
    }

    @Test func textIsVerbatimOnlyInRESP3() throws {
        #expect(try engine.eval("return redis.call('x')") { _ in .text("a") } == .string("a"))
        #expect(try engine.eval("redis.setresp(3) return redis.call('x')") { _ in .text("a") } == .text("a"))
    }

    @Test func anAnswerNestsToALimit() throws {
        let source = "local t = {} for i = 2, ARGV[1] do t = {t} end return t"
        let tooDeep = RESPValue.error(.bad("reached lua stack limit"))
        #expect(try engine.eval(source, arguments: ["\(RESPValue.deepest)"]).errorText == "")
        #expect(try engine.eval(source, arguments: ["\(RESPValue.deepest + 1)"]) == tooDeep)
        #expect(try engine.eval("local t = {} t[1] = t t[2] = t return t") == tooDeep)
        #expect(try engine.eval("local t = {} t.map = {[t] = t} return t") == tooDeep)
    }
}
