// A query parameter takes effect or is refused.

import CoterieFakeNode
import CoterieWire
import HTTPTypes
import NIOCore
import Testing

@testable import CoterieHTTP

private let path = "/buckets/b/keys/k"
private let text: HTTPFields = [.contentType: "text/plain"]

@Suite struct QueryParameterTests {
    @Test(arguments: [HTTPRequest.Method.get, .put, .delete], ["sloppy=false", "sloppy_quorum=false&sloppy=false"])
    func sloppyReachesTheNode(method: HTTPRequest.Method, query: String) async throws {
        let node = FakeNode()
        _ = try await node.answer(method, "\(path)?\(query)", text)
        #expect(node.requests.first?.options.sloppy == false)
    }

    private static let refused: [(HTTPRequest.Method, String, String)] = [
        (.put, "\(path)?tll=2s", #"did you mean "ttl"?"#), (.delete, "\(path)?slopy=false", #""sloppy"?"#),
        (.get, "\(path)?ttl=2s", #"no query parameter "ttl""#), (.put, "\(path)?w=1&w=all", "two values"),
        (.put, "\(path)?sloppy=false&sloppy_quorum=true", "one option"),
        (.get, "/buckets/b/keys?keys=true&prefx=a", #""prefix"?"#),
        (.get, "/buckets/b/index/a_bin/x?max_result=1", #""max_results"?"#),
        (.get, "/buckets/b/changes?snapshots=true", #""snapshot"?"#),
        (.get, "/types/sets/buckets/b/datatypes/k?elements=a", #""element"?"#),
        (.delete, "/admin/staged?name=n1", "allowed: node"), (.get, "/admin/layout?owners=1", "true or false"),
    ]

    @Test(arguments: refused)
    func whatWouldBeIgnoredIsRefused(method: HTTPRequest.Method, target: String, reason: String) async throws {
        let node = FakeNode()
        let answer = try await node.answer(method, target, text)
        #expect(answer.status == .badRequest && node.requests.isEmpty)
        #expect(String(buffer: answer.body).contains(reason))
    }

    @Test(arguments: [
        "\(path)?_=1&_=2&_trace=x", "\(path)?r=1&r=1&asis=false&deletedvclock=true&return_body=true",
        "/buckets/b/keys?keys=true&props=false&timeout=900&r=1", "/riak/b?props=true&keys=false",
        "/buckets/b/index/a_bin/x?pagination_sort=true", "/ready?verbose", "/metrics?module=x", "/ui?utm_source=x",
    ])
    func riaksParametersAndTheClientsOwnPass(target: String) async throws {
        #expect(try await FakeNode().answer(.get, target).status != .badRequest)
    }
}
