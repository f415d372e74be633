// What a web page can and cannot make a browser do to a node.

import CoterieFakeNode
import CoterieHTTP
import Testing

@Suite struct BrowserTests {
    private func exchange(
        _ line: String, _ headers: [String], node: FakeNode = FakeNode(), hosts: [String] = ["db.example.com"]
    ) async throws -> RawAnswer {
        var settings = HTTPListener.Settings()
        settings.allowedHosts = hosts
        settings.allowedOrigins = ["https://app.example.com"]
        return try await withDoor(node, settings: settings) { port in
            try await RawConnection.with(port: port) {
                try await $0.exchange(line, headers + ["Content-Type: text/plain"], body: "1")
            }
        }
    }

    @Test(arguments: [
        (1, "*/*"), (2, "multipart/mixed"), (2, "text/plain"), (1, "application/vnd.coterie.object+json"),
    ])
    func storedValuesAreNoActivePages(siblings: Int, accept: String) async throws {
        let node = FakeNode()
        for _ in 0 ..< siblings { node.putConcurrently("b", "k", "<script></script>") }
        for line in ["GET /riak/b/k", "HEAD /riak/b/k", "PUT /riak/b/k?returnbody=true"] {
            let answer = try await exchange(line, ["Accept: \(accept)"], node: node)
            #expect(answer["Content-Security-Policy"] == "sandbox" && answer["X-Content-Type-Options"] == "nosniff")
        }
    }

    @Test func healthChecksAndMetricsAreServedUnderAnyName() async throws {
        for path in ["/ping", "/live", "/ready", "/metrics"] {
            let (own, foreign) = (
                try await exchange("GET \(path)", []), try await exchange("GET \(path)", ["Host: a.svc"])
            )
            #expect(foreign.status == own.status, "\(path)")
        }
        for path in ["/ui", "/stats", "/admin/status", "/nothing"] {
            #expect(try await exchange("GET \(path)", ["Host: a.svc"]).status == 403, "\(path)")
        }
    }

    @Test(arguments: ["/cart", "/ui"]) func aPageOfOursKeepsItsOwnPolicyAndIsNotCached(path: String) async throws {
        let answer = try await exchange("GET \(path)", [])
        let policy = try #require(answer["Content-Security-Policy"])
        #expect(policy.hasPrefix("default-src 'none'") && policy.contains("script-src") && !policy.contains("sandbox"))
        #expect(policy.contains("require-trusted-types-for 'script'") == (path == "/ui"))
        #expect(answer["Cache-Control"] == "no-cache")
    }

    @Test(
        arguments: [
            "POST /riak/b/k", "PUT /riak/b/k", "DELETE /riak/b/k", "POST /buckets/b/keys", "POST /buckets/b/counters/k",
        ],
        [
            "http://other.example", "null", "http://localhost:3000", "http://app.example.com",
            "https://db.example.com:8443", "http://10.0.0.9",
        ])
    func aForeignPageCannotWrite(line: String, origin: String) async throws {
        let node = FakeNode()
        let answer = try await exchange(line, ["Origin: \(origin)"], node: node)
        #expect(answer.status == 403 && answer["X-Coterie-Error"] == "foreign_origin")
        #expect(answer["Access-Control-Allow-Origin"] == nil && node.requests.isEmpty)
    }

    @Test(arguments: [
        ("http://127.0.0.1:8102", "127.0.0.1:8101"), ("http://localhost:8102", "127.0.0.1:8101"),
        ("https://app.example.com", "db.example.com"), ("https://db.example.com", "db.example.com"),
        ("https://db.example.com", "127.0.0.1:8101"), ("http://10.0.0.9:80", "10.0.0.9"),
        ("https://127.0.0.1:8102", "127.0.0.1:8101"),
    ])
    func aPageOfAMemberAProxyOrAConfiguredOriginCanWrite(origin: String, host: String) async throws {
        let answer = try await exchange("POST /riak/b/k", ["Origin: \(origin)", "Host: \(host)"])
        #expect(answer.status == 204 && answer["Access-Control-Allow-Origin"] == origin)
    }

    @Test(arguments: [
        ("localhost:1", 200), ("10.0.0.9:8101", 200), ("[fd00::1]:8101", 200), ("DB.example.com.:443", 200),
        ("other.example", 403), ("db.example.com.other.example", 403), ("127.0.0.1.other.example:8101", 403),
    ])
    func onlyKnownHostNamesAreServed(host: String, status: Int) async throws {
        #expect(try await exchange("GET /buckets?buckets=true", ["Host: \(host)"]).status == status)
        #expect(try await exchange("GET /buckets?buckets=true", ["Host: \(host)"], hosts: ["*"]).status == 200)
    }
}
