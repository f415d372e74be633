// The scripts that one event loop has seen lately, so that a call of a known script costs no further request.

import CoteriePrimitives
import CoterieRedisCommands
import CoterieScripting
import NIOCore

/// Confined to its event loop.
final class ScriptCache {
    /// A source that is known to compile.
    final class Script: @unchecked Sendable {
        /// The SHA-1 in lower-case hex.
        let name: String
        let source: ByteBuffer
        /// From then on, a call stores the script again.
        var renewal = NIODeadline.distantPast

        init(_ source: ByteBuffer, named name: String) { (self.source, self.name) = (source.detached, name) }
    }

    private let compiler: LuaEngine
    private var scripts = RecentValues<String, Script>(limit: 8 << 20)
    /// Counts the flushes. What was read before a flush must not be added after it.
    private(set) var flushes = 0

    init(limits: LuaEngine.Limits) { compiler = LuaEngine(limits: limits) }

    func script(named name: String) -> Script? { scripts.find(name) }

    /// Compiles and adds a source that is not known yet.
    func script(of source: ByteBuffer) throws(RESPError) -> Script {
        // Too long a source is not even hashed.
        if source.readableBytes > LuaEngine.longestSource { try compiler.check(source) }
        let name = LuaEngine.name(of: source)
        if let known = scripts.find(name) { return known }
        try compiler.check(source)
        let script = Script(source, named: name)
        add(script)
        return script
    }

    func add(_ script: Script) { scripts.store(script, bytes: script.source.readableBytes, for: script.name) }

    func removeAll() {
        scripts.removeAll()
        flushes += 1
    }
}
