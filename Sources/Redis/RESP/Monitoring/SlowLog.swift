// The latest slow commands of one node, for `SLOWLOG`.

import CoteriePrimitives
import DequeModule
import NIOCore
import Synchronization

/// Any thread. Its lock is taken only for a command that was slow.
final class SlowLog: Sendable {
    struct Entry: Sendable {
        var id = 0
        let time: WallTime
        let duration: TimeSpan
        let words: [ByteBuffer]
        let user: String?
        let address: String
        let clientName: ByteBuffer
    }

    /// The newest first.
    private let state = Mutex((entries: Deque<Entry>(), nextID: 0))

    // As in Redis.
    static let capacity = 128
    private static let mostWords = 32
    private static let longestWord = 128

    var entries: [Entry] { state.withLock { Array($0.entries) } }

    func add(_ entry: Entry) {
        state.withLock { state in
            state.entries.prepend(entry)
            state.entries[0].id = state.nextID
            state.nextID += 1
            if state.entries.count > Self.capacity { state.entries.removeLast() }
        }
    }

    func remove(where isRemoved: (Entry) -> Bool) { state.withLock { $0.entries.removeAll(where: isRemoved) } }

    /// Copies of the first words' beginnings.
    static func truncated(_ words: [ByteBuffer]) -> [ByteBuffer] {
        let kept = words.prefix(words.count > mostWords ? mostWords - 1 : mostWords).map { word in
            var beginning = ByteBuffer(bytes: word.readableBytesView.prefix(longestWord))
            let more = word.readableBytes - longestWord
            if more > 0 { beginning.writeString("... (\(more) more bytes)") }
            return beginning
        }
        let more = words.count - kept.count
        return more == 0 ? kept : kept + [ByteBuffer(string: "... (\(more) more arguments)")]
    }
}
