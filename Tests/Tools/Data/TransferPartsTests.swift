// The parts of an import that need no cluster: Redis' URL and replies, and which keys are written without a read.

import ArgumentParser
import CoterieCommandSupport
import CoterieRing
import CoterieTransport
import NIOCore
import Testing

@testable import CoterieDataCommands

@Suite struct TransferPartsTests {
    private func server(_ url: String, environment: [String: String] = [:]) throws -> RedisServer {
        try RedisOptions.parse(["--from", url]).server(environment: environment)
    }

    @Test func aURLNamesHostLoginAndDatabase() throws {
        let plain = try server("redis://localhost", environment: ["REDISCLI_AUTH": "sesame"])
        #expect(plain.endpoint == Endpoint(host: "localhost", port: 6379))
        #expect(plain.tls == nil && plain.user == nil && plain.password == "sesame" && plain.database == nil)
        let full = try server("rediss://ada:p%40ss@[::1]:6380/3")
        #expect(full.endpoint == Endpoint(host: "::1", port: 6380))
        #expect(full.tls != nil && full.user == "ada" && full.password == "p@ss" && full.database == 3)
    }

    @Test(arguments: [
        "http://:sesame@h", "redis://:sesame@h/one", "redis://:sesame@h:99999", "redis://sesame@h", "h:1",
    ])
    func aBadURLIsRefusedWithoutRepeatingIt(_ url: String) {
        let message = #expect(throws: CommandFailure.self) { try server(url) }?.message ?? ""
        #expect(message.contains("HOST[:PORT]") && !message.contains("sesame"))
    }

    @Test(arguments: [1, 3, 1_000]) func repliesAreReadHoweverTheyArrive(inPiecesOf size: Int) throws {
        var stream = ByteBuffer(string: "*2\r\n$1\r\n0\r\n*2\r\n$4\r\na\r\nb\r\n*0\r\n:-2\r\n$-1\r\n-ERR no\r\n")
        var (decoder, buffer, replies) = (RedisReplyDecoder(), ByteBuffer(), [RedisReply]())
        while let piece = stream.readSlice(length: min(size, stream.readableBytes)), piece.readableBytes > 0 {
            buffer.writeImmutableBuffer(piece)
            while let reply = try decoder.decode(buffer: &buffer) { replies.append(reply) }
        }
        let inner = RedisReply.array([.bytes(ByteBuffer(string: "a\r\nb")), .array([])])
        #expect(replies == [.array([.bytes(ByteBuffer(string: "0")), inner]), .integer(-2), .null, .error("ERR no")])
    }

    @Test(arguments: ["HTTP/1.1 400 Bad Request", "$-2\r\n", "$99999999999\r\n", ":x\r\n"])
    func otherProtocolsAreRefused(_ text: String) {
        var (decoder, buffer) = (RedisReplyDecoder(), ByteBuffer(string: text))
        #expect(throws: RedisReplyDecoder.NotRedis.self) { try decoder.decode(buffer: &buffer) }
    }

    @Test(arguments: [(true, false), (true, true), (false, false)])
    func onlyNewKeysOfAConfirmedEmptyBucketAreFresh(_ isListedEmpty: Bool, _ isOneFound: Bool) {
        var fresh = FreshKeys(bucketIsEmpty: isListedEmpty)
        let key = ByteBuffer(string: "early")
        var admitted = [fresh.admit(key)]
        fresh.note(wasThere: isOneFound)
        for _ in 0 ..< FreshKeys.readsToConfirm { fresh.note(wasThere: false) }
        // Two, because one may share its bit with the early key.
        admitted += [fresh.admit(key), ["late", "later"].contains { fresh.admit(ByteBuffer(string: $0)) }]
        #expect(admitted == [false, false, isListedEmpty && !isOneFound])
    }
}
