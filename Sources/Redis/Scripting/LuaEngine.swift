// Runs Redis' scripts on the system's Lua 5.1. The sandbox, the limits and all that touches the Lua stack are in CCoterieLua.

import CCoterieLua
import CoteriePrimitives
import CoterieRedisCommands
import Crypto
import NIOCore

/// One Lua state, with a cache of compiled scripts. Confined to one thread, and not reentrant.
package final class LuaEngine: ScriptEngine {
    /// What one run of a script may use.
    package struct Limits: Hashable, Sendable {
        /// A step is one instruction of Lua. A command counts as 250, and library functions count by their work.
        package var steps: Int
        /// Bounds the script's heap with its garbage, and also each command, each reply and the answer.
        package var bytes: Int
        /// CPU time of the thread, with that of the compiler and of the script's commands.
        package var time: TimeSpan

        package init(steps: Int = 25_000_000, bytes: Int = 64 << 20, time: TimeSpan = .milliseconds(500)) {
            (self.steps, self.bytes, self.time) = (steps, bytes, time)
        }
    }

    /// The source travels with each call of a script.
    package static let longestSource = 1 << 20

    private let limits: Limits
    private let tape: Tape
    private var isRunning = false

    package init(limits: Limits = Limits()) {
        precondition(limits.steps > 0 && limits.bytes > 0 && limits.time > .zero, "a script's limits are positive")
        self.limits = limits
        tape = Tape(
            state: script_create(Int64(limits.steps), limits.bytes, limits.time.nanoseconds, Int32(RESPValue.deepest)))
    }

    deinit { script_destroy(tape.state) }

    /// The SHA-1 of the source in lower-case hex, by which `EVALSHA` names it.
    package static func name(of source: ByteBuffer) -> String {
        let digits = Array("0123456789abcdef".utf8)
        let digest = source.withUnsafeReadableBytes { Insecure.SHA1.hash(data: $0) }
        return String(decoding: digest.flatMap { [digits[Int($0 >> 4)], digits[Int($0 & 15)]] }, as: UTF8.self)
    }

    /// Whether the script's shebang has the flag `no-writes`. The caller's `command` enforces it.
    package static func isReadOnly(_ source: ByteBuffer) -> Bool { (try? Shebang(source).isReadOnly) ?? false }

    private static func body(of source: ByteBuffer) throws(RESPError) -> ByteBuffer {
        guard source.readableBytes <= longestSource else { throw .bad("a script has at most \(longestSource) bytes") }
        return try Shebang(source).body
    }

    /// Compiles the script, and does not run it.
    package func check(_ source: ByteBuffer) throws(RESPError) {
        precondition(!isRunning, "a script's command does not use the engine")
        let outcome = try Self.body(of: source).withUnsafeReadableBytes {
            script_compile(tape.state, $0.baseAddress, $0.count)
        }
        defer { tape.clear() }
        if let error = error(for: outcome, of: source) { throw error }
    }

    package func run(
        _ call: ScriptCall, command: ([ByteBuffer]) throws(RESPError) -> RESPValue
    ) throws(RESPError) -> RESPValue {
        precondition(!isRunning, "a script's command does not use the engine")
        let body: ByteBuffer
        do { body = try Self.body(of: call.source) } catch { return .error(error) }
        isRunning = true
        defer {
            isRunning = false
            tape.clear()
        }
        tape.put(call.keys)
        tape.put(call.arguments)
        var fatal: RESPError?
        let outcome = run(body, of: call) { request in
            fatal = serve(request, command: command)
            return fatal == nil
        }
        guard let error = fatal ?? error(for: outcome, of: call.source) else { return tape.takeValue() ?? .null }
        if error.isFatal { throw error }
        return .error(error)
    }

    private func run(_ body: ByteBuffer, of call: ScriptCall, host: (ScriptRequest) -> Bool) -> ScriptOutcome {
        struct Host { let serve: (ScriptRequest) -> Bool }
        let forward: ScriptHost = { context, request in
            context.assumingMemoryBound(to: Host.self).pointee.serve(request)
        }
        return withoutActuallyEscaping(host) { serve in
            var host = Host(serve: serve)
            return withUnsafeMutablePointer(to: &host) { context in
                body.withUnsafeReadableBytes {
                    script_run(
                        tape.state, $0.baseAddress, $0.count, call.seed, call.timeUsed.nanoseconds, forward, context)
                }
            }
        }
    }

    /// Replaces the request on the tape by its answer, or returns the fatal error that ends the script.
    private func serve(_ request: ScriptRequest, command: ([ByteBuffer]) throws(RESPError) -> RESPValue) -> RESPError? {
        let words = tape.takeWords()
        let answer: RESPValue
        do { answer = request == .digest ? .string(Self.name(of: words[0])) : try command(words) } catch {
            answer = .error(error)
        }
        if case .error(let error) = answer, error.isFatal { return error }
        tape.clear()
        tape.put(answer, inRESP3: request == .command3)
        return nil
    }

    private func error(for outcome: ScriptOutcome, of source: ByteBuffer) -> RESPError? {
        func exceeded(_ limit: String, _ setting: String) -> RESPError {
            RESPError("ERR the script exceeded its limit of \(limit) (\(setting)); nothing was applied", isFatal: true)
        }
        switch outcome {
        case .done, .stoppedByHost: return nil
        case .outOfSteps: return exceeded("\(limits.steps) steps", "scripts.maxSteps")
        case .outOfMemory: return exceeded("\(limits.bytes) bytes of memory", "scripts.maxBytes")
        case .outOfTime: return exceeded("\(limits.time) of CPU time", "scripts.maxTime")
        case .malformed: return .bad("Error compiling script (new function): \(tape.takeLine() ?? "")")
        case .failed:
            let text = tape.takeLine() ?? ""
            return RESPError(tape.takeLine().map { "\(text) script: \(Self.name(of: source)), on \($0)." } ?? text)
        }
    }
}
