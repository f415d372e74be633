// The dates of values that follow each other.

import CoteriePrimitives
import CoterieTypes
import NIOCore
import Testing

@Suite struct ContentDateTests {
    private static let text = "text/plain"
    private static let bytes = Content.defaultContentType

    /// Each write as its media type, its time, and the second that must be its date.
    private static let histories: [[(String, Int64, Int64)]] = [
        [(text, 5_100, 5), (text, 6_000, 6)],
        [(text, 5_100, 5), (text, 5_900, 6), (text, 5_950, 6), (text, 6_100, 7), (text, 8_000, 8)],
        [(text, 5_100, 5), (text, 2_000, 6)],
        [(text, 5_100, 5), (bytes, 5_200, 6), (text, 6_500, 7)],
        [(bytes, 5_100, 6), (bytes, 6_100, 7), (text, 8_000, 8)],
    ]

    @Test(arguments: histories.indices) func noValueGetsADateThatAnotherHasHad(history: Int) throws {
        var keeper = Keeper(1, LastWriterWins.self)
        for (type, time, second) in Self.histories[history] {
            try keeper.perform(Content(ByteBuffer(string: "v"), contentType: type), at: time)
            #expect(try keeper.value?.date == WallTime(milliseconds: second * 1_000), "at \(time)")
        }
    }
}
