// A short command can ask for much work: a key may be named a thousand times, and a member drawn a million times.

import NIOCore

/// The bytes that one command may still go through.
struct Allowance {
    private var bytes: Int

    init(_ keys: Keyspace) { bytes = keys.maxAnswerBytes }

    mutating func spend(_ amount: Int, times: Int = 1) throws(RESPError) {
        guard amount == 0 || times <= bytes / amount else {
            throw .bad("the command needs too much memory or time: ask for less (limits.maxFrameBytes)")
        }
        bytes -= amount * times
    }
}

/// The sizes of the parts in which a command reads a collection until it has found enough. The first is small, since most searches end
/// early. They grow, since a command is run again after each wait for the disk.
struct ChunkSizes {
    private var size = 16

    mutating func next() -> Int {
        defer { size = min(2 * size, 8_192) }
        return size
    }
}
