// How replies are read. BenchTests shows with real nodes that they understand the requests.

import CoterieWire
import NIOCore
import Testing

@testable import CoterieLoad

@Suite struct ReplyTests {
    /// Each reply in a few words. The result is the same however the bytes are cut.
    private func read(_ spoken: LoadProtocol, _ bytes: some Collection<UInt8>) throws -> [String] {
        let results = try [1, 3, 1_000].map { size in
            var (input, texts) = (ByteBuffer(), [String]())
            for start in stride(from: 0, to: bytes.count, by: size) {
                input.writeBytes(bytes.dropFirst(start).prefix(size))
                while let reply = try spoken.readReply(from: &input) {
                    let failure = reply.failure.map { "\($0)" + ($0.outcome == .unknown ? "?" : "") }
                    texts.append(failure ?? reply.found.map { "found \($0)" } ?? "done")
                }
            }
            return texts
        }
        #expect(Set(results).count == 1)
        return results[0]
    }

    @Test func redis() throws {
        let good = "+OK\r\n$5\r\n+a\r\nb\r\n$0\r\n\r\n*2\r\n$4\r\n-\r\n-\r\n*1\r\n:-1\r\n$3\r\nab"
        #expect(try read(.redis, good.utf8) == ["done", "found 1", "found 1", "found 1"])
        let misses = "$-1\r\n*-1\r\n*0\r\n*2\r\n$-1\r\n$1\r\na\r\n"
        #expect(try read(.redis, misses.utf8) == Array(repeating: "found 0", count: 4))
        let errors = "*2\r\n:1\r\n-ERR no\r\n-LATE 1 (the write may have been applied)\r\n"
        #expect(try read(.redis, errors.utf8) == ["ERR: no", "LATE: 1 (the write may have been applied)?"])
    }

    @Test func http() throws {
        let replies = [
            "204 No Content\r\n\r\n", "200 OK\r\nTransfer-Encoding: chunked\r\n\r\na\r\n0123456789\r\n0\r\n\r\n",
            "200 OK\r\ncontent-length: 11\r\n\r\n{\"keys\":[]}", "404 No\r\nX-Coterie-Error: not_found\r\n\r\n",
            "300 Many\r\nContent-Length: 8\r\n\r\nS\na\nb\nc\n",
            "503 No\r\nX-Coterie-Outcome: unknown\r\nContent-Length: 2\r\n\r\nno",
        ]
        #expect(
            try read(.http, replies.map { "HTTP/1.1 " + $0 }.joined().utf8)
                == ["done", "found 1", "found 0", "found 0", "found 3", "status 503: no?"])
    }

    @Test func riak() throws {
        // A put, and then a get, an index query and a typed fetch that find nothing.
        let short: [UInt8] = [0, 0, 0, 1, 12, 0, 0, 0, 1, 10, 0, 0, 0, 1, 26, 0, 0, 0, 3, 81, 0x10, 1]
        #expect(try read(.riak, short) == ["done", "found 0", "found 0", "found 0"])
        let siblings: [UInt8] = [0, 0, 0, 12, 10, 0x0a, 2, 0x0a, 0, 0x0a, 2, 0x0a, 0, 0x12, 1, 9]
        let error: [UInt8] = [0, 0, 0, 27, 0, 0x0a, 22] + Array("late (outcome unknown)".utf8) + [0x10, 21]
        #expect(try read(.riak, siblings + error) == ["found 2", "timeout: late (outcome unknown)?"])
    }

    @Test func native() throws {
        let frames: [(kind: UInt8, body: [UInt8])] = [
            (3, []), (17, [0x22, 0]), (17, [0x1a, 3, 1, 0, 1]), (17, [0x1a, 3, 1, 0, 0]), (17, [0x2a, 2, 8, 21]),
            (2, []),
        ]
        let bytes = frames.flatMap { kind, body -> [UInt8] in
            [0, 0, 0, UInt8(body.count), 0, 0, 0, 0, 1, kind, 0, 0] + body
        }
        #expect(try read(.native, bytes) == ["done", "found 1", "found 0", "timeout: ?", "refused: \"\""])
    }

    @Test(arguments: [
        (LoadProtocol.redis, "HTTP/1.1 400 No\r\n"), (.redis, "$x\r\n"), (.redis, "$\n"),
        (.redis, "$9223372036854775807\r\n"), (.http, "-ERR no\r\n"), (.riak, "HTTP/1.1 400 No\r\n"),
        (.riak, "\0\0\0\u{1}\u{4}"), (.riak, "\0\0\0\u{2}\n\n"),
    ])
    func anotherProtocolIsNoticed(_ spoken: LoadProtocol, _ text: String) {
        #expect(throws: (any Error).self) { try read(spoken, text.utf8) }
    }
}
