// What RFC 9110 and RFC 9112 require, over a real connection.

import CoterieFakeNode
import CoterieAPI
import NIOCore
import Testing

/// Runs `body` on one connection to a listener in front of `node`.
func withConnection(to node: FakeNode = FakeNode(), _ body: (inout RawConnection) async throws -> Void) async throws {
    try await withDoor(node) { port in try await RawConnection.with(port: port, body) }
}

@Suite struct HTTP10Tests {
    @Test func theConnectionEndsBehindTheResponse() async throws {
        try await withConnection { connection in
            try await connection.send("GET /ping HTTP/1.0\r\n\r\n")
            let answer = try await connection.answer()
            #expect(answer.text == "OK")
            try #require(answer["Connection"] == "close")
            #expect(try await connection.isAtEnd())
        }
    }

    @Test func keepAliveIsConfirmed() async throws {
        try await withConnection { connection in
            for _ in 0 ..< 2 {
                try await connection.send("GET /ping HTTP/1.0\r\nConnection: Keep-Alive\r\n\r\n")
                #expect(try await connection.answer()["Connection"] == "keep-alive")
            }
        }
    }

    @Test func aStreamHasNoChunksAndEndsWithTheConnection() async throws {
        let node = FakeNode()
        node.putConcurrently("b", "k", "v")
        try await withConnection(to: node) { connection in
            try await connection.send("GET /buckets/b/keys?keys=stream HTTP/1.0\r\nConnection: keep-alive\r\n\r\n")
            let answer = try await connection.answer()
            #expect(answer["Transfer-Encoding"] == nil && answer["Connection"] == "close")
            #expect(answer.text == "{\"keys\":[\"k\"]}\n{\"keys\":[]}\n")
        }
    }

    @Test func anExpectationIsIgnored() async throws {
        try await withConnection { connection in
            try await connection.send(
                "PUT /riak/b/k HTTP/1.0\r\nExpect: 100-continue\r\nContent-Type: a/b\r\nContent-Length: 1\r\n\r\nx")
            #expect(try await connection.answer().status == 204)
        }
    }

    @Test(arguments: ["PUT /riak/b/k", "POST /buckets/b/counters/k", "PUT /buckets/b/props"])
    func aBodyNeedsALength(line: String) async throws {
        let node = FakeNode()
        try await withConnection(to: node) { connection in
            try await connection.send("\(line) HTTP/1.0\r\nContent-Type: application/json\r\n\r\n1")
            let answer = try await connection.answer()
            #expect(answer.status == 400 && answer.text.contains("Content-Length") && node.requests.isEmpty)
        }
    }

    @Test func aClientCannotClaimAnotherVersion() async throws {
        try await withConnection { connection in
            let answer = try await connection.exchange("GET /ping", ["X-Coterie-Wire-Details: 1"])
            #expect(answer["Connection"] == nil)
        }
    }
}

@Suite struct StandardsTests {
    private static let key = "/buckets/b/keys/k"
    private static let envelope = "application/vnd.coterie.object+json"

    @Test(arguments: [
        ("PUT", "1.1", "Host: localhost\r\nContent-Range: bytes 0-0/9\r\nContent-Length: 1\r\n\r\nx", 400),
        ("POST", "1.1", "Host: localhost\r\nContent-Range: bytes 0-0/9\r\nContent-Length: 1\r\n\r\nx", 400),
        ("PUT", "1.1", "Host: localhost\r\nTransfer-Encoding: gzip, chunked\r\n\r\n1\r\nx\r\n0\r\n\r\n", 501),
        (
            "PUT", "1.1",
            "Host: localhost\r\nTransfer-Encoding: gzip\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nx\r\n0\r\n\r\n", 501
        ),
        ("PUT", "1.0", "Transfer-Encoding: chunked\r\n\r\n1\r\nx\r\n0\r\n\r\n", 400),
        ("PUT", "1.1", "Content-Length: 1\r\n\r\nx", 400),
        ("PUT", "1.1", "Host: localhost\r\nHost: localhost\r\nContent-Length: 1\r\n\r\nx", 400),
        ("PUT", "1.1", "Host: a b\r\nContent-Length: 1\r\n\r\nx", 400),
    ])
    func aRequestThatCannotBeServedStoresNothing(method: String, version: String, rest: String, status: Int)
        async throws
    {
        let node = FakeNode()
        try await withConnection(to: node) { connection in
            try await connection.send("\(method) \(Self.key) HTTP/\(version)\r\nContent-Type: a/b\r\n\(rest)")
            #expect(try await connection.answer().status == status)
        }
        #expect(node.requests.isEmpty)
    }

    @Test func jsonIsTheStoredValueAndTheEnvelopeHasItsOwnTypeAndTag() async throws {
        try await withConnection { connection in
            _ = try await connection.exchange("PUT \(Self.key)", ["Content-Type: application/json"], body: #"{"a":1}"#)
            let value = try await connection.exchange("GET \(Self.key)", ["Accept: application/json"])
            #expect(value.text == #"{"a":1}"#)
            let valueTag = try #require(value["ETag"])
            let envelope = try await connection.exchange(
                "GET \(Self.key)", ["Accept: \(Self.envelope)", "If-None-Match: \(valueTag)"])
            #expect(envelope.status == 200 && envelope["Content-Type"] == Self.envelope)
            #expect(envelope.text.contains("\"siblings\""))
            let tag = try #require(envelope["ETag"])
            let unchanged = try await connection.exchange(
                "GET \(Self.key)", ["Accept: \(Self.envelope)", "If-None-Match: \(tag)"])
            #expect(unchanged.status == 304 && unchanged["ETag"] == tag)
            let stored = try await connection.exchange(
                "PUT \(Self.key)?returnbody=true",
                [
                    "Content-Type: application/json", "Accept: application/json", "If-Match: \(tag)",
                    "X-Riak-Vclock: \(value["X-Riak-Vclock"] ?? "")",
                ], body: "2")
            #expect(stored.status == 200 && stored.text == "2")
        }
    }

    @Test(arguments: ["If-Modified-Since", "If-Unmodified-Since"])
    func aConditionWithoutADateIsIgnored(header: String) async throws {
        try await withConnection { connection in
            let stored = try await connection.exchange(
                "PUT \(Self.key)", ["Content-Type: a/b", "\(header): 0"], body: "x")
            #expect(stored.status == 204)
            #expect(try await connection.exchange("GET \(Self.key)", ["\(header): 0"]).status == 200)
        }
    }

    @Test(arguments: ["GET", "HEAD", "DELETE"], ["*", "\"tag\""])
    func anAbsentKeyIsNotFoundWhateverItShouldMatch(method: String, tag: String) async throws {
        try await withConnection { connection in
            let answer = try await connection.exchange("\(method) \(Self.key)", ["If-Match: \(tag)"])
            #expect(answer.status == 404)
        }
    }

    @Test(arguments: [#"a/b; charset="a b""#, #"a/b; charset="a\"b\\c;d""#, "a/b; charset=utf-8"])
    func aCharsetComesBackAsItWasSent(type: String) async throws {
        try await withConnection { connection in
            _ = try await connection.exchange("PUT \(Self.key)", ["Content-Type: \(type)"], body: "x")
            #expect(try await connection.exchange("GET \(Self.key)")["Content-Type"] == type)
        }
    }

    /// The requests are pipelined, and their bodies have the character too.
    @Test(arguments: [1, 7, 4_096]) func aReplacementCharacterIsStoredAndInvalidUTF8IsNot(piece: Int) async throws {
        let real = Array("\u{fffd}".utf8)
        var bytes = ByteBuffer()
        for (number, text) in [real, [0xff], real, real + [0xff]].enumerated() {
            bytes.writeString(
                "PUT /riak/b/\(number) HTTP/1.1\r\nHost: localhost\r\nContent-Type: a/b\r\nX-Riak-Meta-M: ")
            bytes.writeBytes(text)
            bytes.writeString(
                number == 2
                    ? "\r\nTransfer-Encoding: chunked\r\n\r\n3\r\n\u{fffd}\r\n0\r\n\r\n"
                    : "\r\nContent-Length: 3\r\n\r\n\u{fffd}")
        }
        try await withConnection { connection in
            while let next = bytes.readSlice(length: max(1, min(piece, bytes.readableBytes))) {
                try await connection.send(next)
            }
            for status in [204, 400, 204, 400] { #expect(try await connection.answer().status == status) }
            #expect(try await connection.exchange("GET /riak/b/0")["X-Riak-Meta-M"] == "\u{fffd}")
        }
    }

    @Test(arguments: [
        "/buckets/b/keys?keys=true", "/buckets/b/keys?keys=stream", "/buckets?buckets=true",
        "/buckets/b/index/$bucket/_", "/buckets/b/keys/k/preflist",
    ])
    func headOfAListingIsGetWithoutTheBody(path: String) async throws {
        let node = FakeNode()
        node.putConcurrently("b", "k", "v")
        try await withConnection(to: node) { connection in
            let head = try await connection.exchange("HEAD \(path)")
            let get = try await connection.exchange("GET \(path)")
            #expect(head.status == 200 && get.statusLine == head.statusLine)
            #expect(head["Content-Type"] == get["Content-Type"])
            #expect(head["Content-Length"] == String(get.body.readableBytes))
        }
    }
}
