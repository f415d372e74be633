// What caches may do with an answer.

import CoterieFakeNode
import HTTPTypes
import NIOCore
import Testing

@testable import CoterieHTTP

private let path = "/buckets/b/keys/k"
private let text: HTTPFields = [.contentType: "text/plain"]

@Suite struct CachingTests {
    @Test(arguments: [path, "/buckets/b/keys/none", "/buckets/b/keys?keys=true", "/types/sets/buckets/b/datatypes/k"])
    func cachesMustRevalidate(target: String) async throws {
        let node = FakeNode()
        _ = try await node.answer(.put, path, text + [.cacheControl: "no-cache"])
        let headers = try await node.answer(.get, target).headers
        #expect(headers[.cacheControl] == "no-cache" && !String(buffer: headers.bytes).contains("Meta"))
    }

    @Test(arguments: ["Cache-Control", "x-riak-meta-cache-control"])
    func aWritersDirectivesAreSentInstead(header: String) async throws {
        let node = FakeNode()
        _ = try await node.answer(.put, path, text + [try #require(HTTPField.Name(header)): "max-age=60"])
        let read = try await node.answer(.get, path)
        let again = try await node.answer(.get, path, [.ifNoneMatch: read.headers[.eTag] ?? ""])
        #expect(read.headers[.cacheControl] == "max-age=60")
        #expect(again.status == .notModified && again.headers[.cacheControl] == "max-age=60")
    }
}
