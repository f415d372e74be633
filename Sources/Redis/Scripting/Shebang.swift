// The first line of a script that declares its flags: `#!lua flags=no-writes,allow-oom`.

import CoterieRedisCommands
import NIOCore

/// A script's source, divided at the end of its shebang.
struct Shebang {
    /// The Lua text. It keeps the shebang's end of line, so that errors name the lines of the source.
    private(set) var body: ByteBuffer
    private(set) var isReadOnly = false

    private static let flags: Set<Substring> = [
        "no-writes", "allow-oom", "allow-stale", "no-cluster", "allow-cross-slot-keys",
    ]

    init(_ source: ByteBuffer) throws(RESPError) {
        body = source
        let bytes = source.readableBytesView
        guard bytes.starts(with: "#!".utf8) else { return }
        guard let end = bytes.firstIndex(of: UInt8(ascii: "\n")) else { throw .bad("Invalid script shebang") }
        body.moveReaderIndex(to: end)
        let words = String(decoding: bytes[..<end], as: UTF8.self).split(whereSeparator: \.isWhitespace)
        guard words.first == "#!lua" else { throw .bad("Unexpected engine in script shebang: \(words.first ?? "")") }
        for option in words.dropFirst() {
            guard option.hasPrefix("flags=") else { throw .bad("Unknown lua shebang option: \(option)") }
            for flag in option.dropFirst("flags=".count).split(separator: ",") {
                guard Self.flags.contains(flag) else { throw .bad("Unexpected flag in script shebang: \(flag)") }
                if flag == "no-writes" { isReadOnly = true }
            }
        }
    }
}
