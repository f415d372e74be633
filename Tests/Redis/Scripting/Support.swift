// Runs scripts from text, against a fake `command`.

import CoterieRedisCommands
import CoterieScripting
import NIOCore

extension LuaEngine {
    /// Without a `command`, each command answers with its own words.
    func eval(
        _ source: String, keys: [String] = [], arguments: [String] = [], seed: UInt64 = 0,
        command: ([String]) throws(RESPError) -> RESPValue = { .strings($0) }
    ) throws(RESPError) -> RESPValue {
        let call = ScriptCall(
            source: ByteBuffer(string: source), keys: keys.map { ByteBuffer(string: $0) },
            arguments: arguments.map { ByteBuffer(string: $0) }, seed: seed)
        return try run(call) { (words) throws(RESPError) in try command(words.map { String(buffer: $0) }) }
    }
}

extension RESPValue {
    static func strings(_ texts: [String]) -> Self { .array(texts.map { .string($0) }) }

    /// The answer to a script that raised this error.
    static func raised(_ text: String, by source: String, line: Int = 1) -> Self {
        .error(RESPError("\(text) script: \(LuaEngine.name(of: ByteBuffer(string: source))), on @user_script:\(line)."))
    }

    /// Empty unless it is an error.
    var errorText: String { if case .error(let error) = self { error.description } else { "" } }
}
