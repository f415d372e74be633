// Where the HTTP API follows Riak: index names, names that are not text, contexts, removals, quorums of 0.

import CoterieCausality
import CoterieFakeNode
import CoterieRing
import CoterieTypes
import CoterieWire
import Foundation
import HTTPTypes
import NIOCore
import Testing

@testable import CoterieHTTP

@Suite struct RiakConventionsTests {
    private let node = FakeNode()

    private func text(_ path: String) async throws -> String { String(buffer: try await node.answer(.get, path).body) }

    private func update(_ type: String, _ json: String, _ more: HTTPFields = [:]) async throws -> Answer {
        var headers = more
        headers[.contentType] = "application/json"
        return try await node.answer(.post, "/types/\(type)/buckets/b/datatypes/k", headers, body: json)
    }

    @Test(arguments: ["userId_bin/u", "userid_bin/u", "USERID_BIN/u", "Age_INT/9/11", "$KEY/k"])
    func indexNamesHaveNoCase(query: String) async throws {
        var headers: HTTPFields = [.contentType: "a/b"]
        headers[try #require(.init("X-Riak-Index-userId_bin"))] = "u"
        headers[try #require(.init("X-Riak-Index-age_int"))] = "10"
        _ = try await node.answer(.put, "/riak/b/k", headers)
        #expect(try await text("/buckets/b/index/\(query)") == "{\"keys\":[\"k\"]}\n")
    }

    @Test func namesThatAreNotUTF8AreListedInBase64() async throws {
        var headers: HTTPFields = [.contentType: "a/b"]
        headers[try #require(.init("X-Riak-Index-i_bin"))] = "t"
        for key in ["id%FE", "id%FF"] { _ = try await node.answer(.put, "/riak/%FF/\(key)", headers) }
        for path in ["keys?keys=true", "index/i_bin/t", "index/i_bin/a/z?return_terms=true", "index/$bucket/_"] {
            let listed = try await text("/buckets/%FF/\(path)")
            #expect(listed.contains(#"{"base64":"aWT+"}"#) && listed.contains(#"{"base64":"aWT/"}"#), "\(path)")
        }
        #expect(try await text("/buckets?buckets=true") == #"{"buckets":[{"base64":"/w=="}]}"# + "\n")
        #expect(try await text("/buckets/%FF/props").contains(#""name":{"base64":"/w=="}"#))
    }

    @Test func everyFieldOfAMapHasANameOfItsOwn() async throws {
        for name in ["/g==_counter;base64", "/w==_counter;base64", "e\u{301}_counter", "\u{e9}_counter"] {
            #expect(try await update("maps", #"{"update":{"\#(name)":1}}"#).status == .noContent)
        }
        let shown = try await text("/types/maps/buckets/b/datatypes/k")
        for name in ["/g==_counter;base64", "/w==_counter;base64", "e\u{301}_counter", "w6k=_counter;base64"] {
            #expect(shown.contains(#""\#(name)":1"#), "\(shown)")
        }
    }

    @Test func theContextOfADataTypeIsStandardBase64() async throws {
        struct Shown: Decodable { let context: String }
        // Enough contexts for padding and for both characters in which the alphabets differ.
        for number in 0 ..< 150 {
            _ = try await update("sets", #"{"add":"\#(number)"}"#)
            let json = try await text("/types/sets/buckets/b/datatypes/k")
            let context = try JSONDecoder().decode(Shown.self, from: Data(json.utf8)).context
            let bytes = try #require(Data(base64Encoded: context), "\(context)")
            #expect(try CausalContext(decoding: ByteBuffer(bytes: bytes)) == CausalContext(text: context))
        }
    }

    @Test(arguments: [
        ("sets", #"{"add":"a"}"#, #"{"remove":"a"}"#),
        ("maps", #"{"update":{"n_counter":1}}"#, #"{"remove":["n_counter"]}"#),
        ("maps", #"{"update":{"s_set":{"add":"a"}}}"#, #"{"update":{"s_set":{"remove":"a"}}}"#),
        ("maps", #"{"update":{"m_map":{"update":{"f_flag":"enable"}}}}"#, #"{"update":{"m_map":{"remove":"f_flag"}}}"#),
    ])
    func aRemovalWithoutContextNeedsWhatItRemoves(type: String, add: String, remove: String) async throws {
        let refused = try await update(type, remove)
        #expect(refused.status == .conflict && refused.headers[.outcome] == "not_applied")
        #expect(String(buffer: refused.body).hasPrefix("{precondition,{not_present,"))
        #expect(node.requests.allSatisfy { $0.operation == .get })
        _ = try await update(type, add)
        #expect(try await update(type, remove).status == .noContent)
        #expect(try await update(type, remove).status == .conflict)
        #expect(try await update(type, remove, [.operationID: "retried"]).status == .noContent)
    }

    @Test func onlyTheRefusalOfARemovalTakesAnOrderedRead() async throws {
        _ = try await update("sets", #"{"add":"a"}"#)
        #expect(try await update("sets", #"{"remove":"a"}"#).status == .noContent)
        #expect(node.requests.map(\.options.decidesWrite) == [false, false, false])
        #expect(try await update("sets", #"{"remove":"a"}"#).status == .conflict)
        #expect(node.requests.suffix(2).map(\.options.decidesWrite) == [false, true])
    }

    @Test(arguments: [HTTPRequest.Method.put, .delete])
    func aWriteTakesAnOperationIDAndTheOptionOrdered(method: HTTPRequest.Method) async throws {
        _ = try await node.answer(method, "/riak/b/k?ordered=all", [.contentType: "a/b", .operationID: "order-1"])
        let options = try #require(node.requests.last?.options)
        #expect(options.ordered == .all && options.operationID == OperationID(text: "order-1"))
        let refused = try await node.answer(method, "/riak/b/k?ordered=yes", [.contentType: "a/b"])
        #expect(refused.status == .badRequest && String(buffer: refused.body).contains("all, default or off"))
    }

    @Test func thePropertyOrderedIsSetAndRemoved() async throws {
        func set(_ value: String) async throws -> Answer {
            try await node.answer(
                .put, "/buckets/b/props", [.contentType: "application/json"], body: #"{"props":{"ordered":\#(value)}}"#)
        }
        for mode in OrderedMode.allCases {
            _ = try await set("\"\(mode)\"")
            #expect(try await text("/buckets/b/props").contains(#""ordered":"\#(mode)""#))
        }
        #expect(String(buffer: try await set("true").body).contains("must be all, default or off"))
        _ = try await set("null")
        #expect(try await !text("/buckets/b/props").contains("ordered"))
    }

    @Test func aQuorumOfZeroIsTheBuckets() async throws {
        _ = try await node.answer(.put, "/riak/b/k?w=0&dw=0&r=0", [.contentType: "a/b"])
        #expect(node.requests.last?.options == RequestOptions())
        _ = try await node.answer(.put, "/riak/b/k?w=1&dw=0", [.contentType: "a/b"])
        #expect(node.requests.last?.options.dw == .count(0))
    }
}
