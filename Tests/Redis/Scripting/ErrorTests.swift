// Errors have the texts that Redis 7.0.15 gave for the same scripts.

import CoterieRedisCommands
import CoterieScripting
import NIOCore
import Testing

@Suite struct ErrorTests {
    private let engine = LuaEngine()

    @Test(arguments: [
        ("return x", "ERR user_script:1: Script attempted to access nonexistent global variable 'x'"),
        ("x=1", "ERR user_script:1: Attempt to modify a readonly table"),
        ("error('boo')", "ERR user_script:1: boo"), ("error({err='MY x'})", "MY x"), ("error()", "ERR nil"),
        ("return redis.call()", "ERR Please specify at least one argument for this redis lib call"),
        ("return redis.call('get',{})", "ERR Lua redis lib command arguments must be strings or integers"),
        ("redis.setresp(4)", "ERR RESP version must be 2 or 3."), ("redis.log(9,'b')", "ERR Invalid debug level."),
        ("return math.random(0)", "ERR user_script:1: bad argument #1 to 'random' (interval is empty)"),
        ("return string.rep()", "ERR user_script:1: bad argument #1 to 'rep' (string expected, got no value)"),
        ("return ('x'):find('[')", "ERR user_script:1: malformed pattern (missing ']')"),
        ("return unpack({},1,1e5)", "ERR user_script:1: too many results to unpack"),
        ("return cjson.decode('{')", "ERR user_script:1: Expected object key string but found T_END at character 2"),
    ])
    func anUncaughtErrorNamesItsScriptAndLine(_ source: String, _ text: String) throws {
        #expect(try engine.eval(source) == .raised(text, by: source))
    }

    @Test(arguments: [false, true])
    func aCommandsErrorIsRaisedByCallAndReturnedByPcall(isThrown: Bool) throws {
        func eval(_ source: String) throws -> RESPValue {
            try engine.eval(source) { (_) throws(RESPError) in
                if isThrown { throw .syntax }
                return .error(.syntax)
            }
        }
        let source = "#!lua\n\nreturn redis.call('x')"
        #expect(try eval(source) == .raised("ERR syntax error", by: source, line: 3))
        #expect(try eval("return redis.pcall('x')") == .error(.syntax))
        #expect(try eval("return select(2, pcall(redis.call, 'x'))") == .string("ERR syntax error"))
    }

    @Test(arguments: [
        ("return (", "Error compiling script (new function): user_script:1: unexpected symbol near '<eof>'"),
        ("#!lua", "Invalid script shebang"), ("#!js\nreturn 1", "Unexpected engine in script shebang: #!js"),
        ("#!lua name=x\n", "Unknown lua shebang option: name=x"),
        ("#!lua flags=no-writes,bad\n", "Unexpected flag in script shebang: bad"),
    ])
    func aMalformedScriptIsRefused(_ source: String, _ text: String) throws {
        #expect(throws: RESPError.bad(text)) { try engine.check(ByteBuffer(string: source)) }
        #expect(try engine.eval(source) == .error(.bad(text)))
    }

    @Test func checkingDoesNotRun() {
        #expect(throws: Never.self) { try engine.check(ByteBuffer(string: "while true do end")) }
    }

    @Test func onlyTheFlagMakesAScriptReadOnly() {
        let sources = ["#!lua flags=allow-oom,no-writes\r\n", "#!lua flags=\n", "-- flags=no-writes\n"]
        #expect(sources.map { LuaEngine.isReadOnly(ByteBuffer(string: $0)) } == [true, false, false])
    }

    @Test func aScriptIsNamedByItsSHA1() {
        #expect(LuaEngine.name(of: ByteBuffer(string: "return x")) == "03c387736bb5cc009ff35151572cee04677aa374")
    }
}
