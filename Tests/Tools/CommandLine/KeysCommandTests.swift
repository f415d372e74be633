// Listing keys by a prefix, and reading Redis' keys without Redis' protocol, on three real processes.

import CoteriePrimitives
import CoterieRing
import Foundation
import NIOCore
import NIOHTTP1
import Testing

@testable import CoterieCommandSupport
@testable import CoterieOperatingCommands

extension Scratch {
    fileprivate func output(_ line: String, status: Int32 = 0) async throws -> String {
        let ran = try await Binary.run(line.split(separator: " ").map(String.init), in: self)
        #expect(ran.status == status, "\(line): \(ran)")
        return ran.output
    }

    fileprivate func lines(_ line: String) async throws -> [String] {
        try await output(line).split(separator: "\n").map(String.init).sorted()
    }

    fileprivate func get(_ path: String) async throws -> String {
        String(buffer: try await HTTPCall(endpoint: try cluster().members[1].http, path: path).perform().body)
    }
}

@Suite(.serialized) struct KeysCommandTests {
    @Test func keysAreListedByAPrefix() async throws {
        try await Scratch.withCluster { scratch in
            for key in ["a", "ab", "abc", "ac", "b", "ab\u{1b}", "abx"] {
                _ = try await scratch.output("put b \(key) v")
            }
            for line in ["put b ab sibling", "put other abd v", "delete b abx", "set add b abs x y"] {
                _ = try await scratch.output(line)
            }
            #expect(try await scratch.lines("keys b").count == 6)
            #expect(try await scratch.lines("keys b --prefix ab") == [#""ab\u001b""#, "ab", "abc"])
            #expect(try await scratch.lines("keys b --prefix abc --json") == [#"{"key":"abc"}"#])
            #expect(try await scratch.lines("keys b --prefix a --type sets") == ["abs"])
            #expect(try await scratch.lines("keys b --prefix z") == [])
            _ = try await scratch.output("keys b --type nothing", status: 64)
            #expect(try await scratch.get("/buckets/b/keys?keys=true&prefix=ac") == #"{"keys":["ac"]}"# + "\n")
            #expect(try await scratch.get("/buckets?buckets=true&prefix=ot") == #"{"buckets":["other"]}"# + "\n")
        }
    }

    @Test func aLoneOwnerListsOnlyForOneReplica() async throws {
        try await Scratch.withCluster { scratch in
            _ = try await scratch.output("put b k v --w all")
            for node in ["n1", "n3"] { _ = try await scratch.output("local kill \(node)") }
            let port = LocalCluster.respPort(beside: try scratch.cluster().members[1].peer)
            let answers = try await askRedis(port, ["FLUSHDB", "DBSIZE", "COTERIE.OPT R 1", "DBSIZE"], lines: 4)
            #expect(answers.map(\.first) == ["-", "-", "+", ":"], "\(answers)")
            #expect(try await scratch.get("/buckets/b/keys?keys=true").contains("the listing is not complete"))
            #expect(try await scratch.get("/buckets/b/keys?keys=true&r=1") == #"{"keys":["k"]}"# + "\n")
            #expect(try await Binary.run(["keys", "b"], in: scratch).status != 0)
            #expect(try await scratch.lines("keys b --r 1") == ["k"])
        }
    }

    @Test func keysAreFoundByAnIndex() async throws {
        try await Scratch.withCluster { scratch in
            for (key, born) in [("ada", 1815), ("bob", -44), ("cay", 1906), ("dan", 0)] {
                _ = try await scratch.output(
                    "put b \(key) v --w all --index born_int=\(born) --index sum_bin=a=\(born % 2)")
            }
            let range = "keys b --index born_int --from -100 --through 1900"
            #expect(try await scratch.output(range) == "bob\ndan\nada\n")
            #expect(try await scratch.output("keys b --index sum_bin --term a=1 --terms") == "a=1\tada\n")
            #expect(try await scratch.output("keys b --index $bucket --limit 3") == "ada\nbob\ncay\n")
            let page = try await scratch.output(range + " --terms --limit 2 --json").split(separator: "\n")
            #expect(page.prefix(2) == [#"{"key":"bob","term":"-44"}"#, #"{"key":"dan","term":"0"}"#])
            let next = try #require(page.last?.wholeMatch(of: /\{"continuation":"(.+)"\}/)).output.1
            #expect(try await scratch.output(range + " --limit 2 --continuation \(next)") == "ada\n")
            #expect(
                try await scratch.get("/buckets/b/index/born_int/-100/1900?continuation=\(next)")
                    == #"{"keys":["ada"]}"# + "\n")
            #expect(try await scratch.lines("keys b").count == 4)
            #expect(try await scratch.get("/stats").contains(#""keys":4,"#))
            let wrong = [
                "put b k v --index born_int=x", "put b k v --index born=1", "put b k v --index a_bin",
                "keys b --term x",
                "keys b --index a_bin --from x", "keys b --index a_int --term x", range + " --limit 0",
                range + " --continuation ?",
                range + " --prefix a",
            ]
            for line in wrong { _ = try await scratch.output(line, status: 64) }
        }
    }

    @Test func aRedisKeyReadsAsItsValue() async throws {
        try await Scratch.withCluster { scratch in
            let members = (100 ..< 500).map(String.init)
            let filling = [
                "SET s text", "SET t lasting PXAT 4102444800000", "SET gone x PX 1", "HSET h f 1", "RPUSH l b a",
                "ZADD z 1.5 m", "PFADD p a b", "SADD big \(members.joined(separator: " "))",
            ]
            let port = LocalCluster.respPort(beside: try scratch.cluster().members[0].peer)
            _ = try await askRedis(port, filling, lines: filling.count)
            let values = [
                "h": #"{"f":"1"}"#, "l": #"["b","a"]"#, "z": #"{"m":1.5}"#, "p": "2",
                "big": "[\(members.map { "\"\($0)\"" }.joined(separator: ","))]",
            ]
            let path = "/types/redis/buckets/redis/datatypes/"
            for (key, value) in values {
                #expect(try await scratch.output("get redis \(key) --type redis") == value + "\n")
                #expect(try await scratch.get(path + key).contains(#""type":"redis","value":\#(value)}"#))
            }
            #expect(try await scratch.output("get redis s --type redis") == "text")
            #expect(try await scratch.output("get redis t --type redis") == "lasting")
            #expect(try await scratch.get(path + "t").contains(#""expiresAtMs":4102444800000,"redisType":"string""#))
            for key in ["gone", "never"] {
                #expect(try await scratch.output("get redis \(key) --type redis", status: 3) == "")
                #expect(try await scratch.get(path + key).contains("notfound"))
            }
        }
    }
}
