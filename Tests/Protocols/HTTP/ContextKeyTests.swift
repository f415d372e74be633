// A context is good for the key that it was handed out for, wherever a request can carry one.

import CoterieFakeNode
import HTTPTypes
import NIOCore
import Testing

@testable import CoterieHTTP

@Suite struct ContextKeyTests {
    private let node = FakeNode()
    private let json: HTTPFields = [.contentType: "application/json"]

    private func expectRefusal(
        _ method: HTTPRequest.Method, _ target: String, _ headers: HTTPFields, body: String = ""
    ) async throws {
        let before = node.requests.count
        let answer = try await node.answer(method, target, json + headers, body: body)
        #expect(answer.status == .badRequest, "\(method) \(target) \(headers)")
        #expect(String(buffer: answer.body).contains("belongs to another key"))
        #expect(node.requests.count == before)
    }

    @Test func theContextOfAnotherValueIsRefused() async throws {
        node.putConcurrently("b", "bob", "unread")
        let stored = try await node.answer(.put, "/buckets/b/keys/alice", json, body: "1")
        let read = try await node.answer(.get, "/buckets/b/keys/alice")
        _ = try await node.answer(.delete, "/buckets/b/keys/alice")
        let deleted = try await node.answer(.get, "/buckets/b/keys/alice")
        for given in [stored.headers[.minContext], read.headers[.vclock], deleted.headers[.vclock]] {
            let context = try #require(given)
            for target in ["/buckets/b/keys/bob", "/buckets/c/keys/alice", "/types/lww/buckets/b/keys/alice"] {
                for name in [HTTPField.Name.vclock, .ifNotModified] {
                    try await expectRefusal(.put, target, [name: context])
                    try await expectRefusal(.delete, target, [name: context])
                }
                try await expectRefusal(.get, target, [.minContext: context])
            }
            try await expectRefusal(.post, "/buckets/b/keys", [.vclock: context])
            #expect(try await node.answer(.put, "/riak/b/alice", json + [.vclock: context]).status == .noContent)
        }
        #expect(String(buffer: try await node.answer(.get, "/buckets/b/keys/bob").body) == "unread")
    }

    @Test func theContextOfAnotherSetIsRefused() async throws {
        let (alice, bob) = ("/types/sets/buckets/b/datatypes/alice", "/types/sets/buckets/b/datatypes/bob")
        _ = try await node.answer(.post, bob, json, body: #"{"add":"a"}"#)
        let updated = try await node.answer(.post, alice + "?returnbody=true", json, body: #"{"add":"a"}"#)
        let read = try await node.answer(.get, alice)
        for given in [updated.headers[.minContext], updated.headers[.vclock], read.headers[.vclock]] {
            let context = try #require(given)
            let removal = #"{"remove":"a","context":"\#(context)"}"#
            try await expectRefusal(.post, bob, [:], body: removal)
            try await expectRefusal(.post, bob, [.vclock: context], body: #"{"remove":"a"}"#)
            try await expectRefusal(.delete, bob, [.vclock: context])
            try await expectRefusal(.get, bob, [.minContext: context])
            #expect(try await node.answer(.post, alice, json, body: removal).status == .noContent)
        }
    }

    @Test func aContextOfFormatOneIsRefusedWithWhatToDo() async throws {
        node.putConcurrently("b", "k", "old")
        let headers: HTTPFields = json + [.vclock: "AQEBASNFZ4mrze8AAZzNHVU="]
        let answer = try await node.answer(.put, "/buckets/b/keys/k", headers, body: "new")
        #expect(answer.status == .badRequest && String(buffer: answer.body).contains("read the key again"))
        #expect(String(buffer: try await node.answer(.get, "/buckets/b/keys/k").body) == "old")
    }
}
