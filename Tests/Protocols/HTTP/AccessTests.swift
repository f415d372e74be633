// Every route and method against every role; logging in; users; the admin port.

import CoterieAccess
import CoterieFakeNode
import CoterieGateway
import CoterieRing
import CoterieWire
import Foundation
import HTTPTypes
import NIOCore
import Testing

@testable import CoterieHTTP

@Suite struct AccessTests {
    private let node = FakeNode(allowsFaults: true)
    private let log = LogLines()
    private let control: AccessControl
    private let keeper: AccountsKeeper

    init() throws {
        control = try Persona.control(log: log)
        keeper = AccountsKeeper(
            node: node, control: control, saved: control.accounts, logger: log.logger, seed: { nil }, save: { $1() })
    }

    private func basic(_ user: String, _ password: String = Persona.password) -> String {
        "Basic " + Data("\(user):\(password)".utf8).base64EncodedString()
    }

    private func ask(
        _ method: HTTPRequest.Method, _ target: String, as authorization: String?, body: String = "1",
        served: RouteSet = .all, control: AccessControl? = nil
    ) async throws -> Answer {
        var headers: HTTPFields = [.contentType: "application/json"]
        headers[.authorization] = authorization
        let call = Call(method: method, target: target, headers: headers) { _ in ByteBuffer(string: body) }
        let session = AccessSession(control ?? self.control, speaking: "http", address: "192.0.2.1:1")
        return try await Routes(
            gateway: node, drawName: { "k" }, served: served, servesCart: true, users: keeper, session: session
        ).answer(call)
    }

    /// Who may read and who may write each path: anybody, a login, the roles monitor, read, write and admin.
    private static let needs: [String: String] = [
        "/": "l", "/ping": "-", "/stats": "m", "/cart": "l", "/types/T/buckets/B/keys/K": "rw",
        "/buckets/B/keys/K": "rw", "/riak/B/K": "rw",
        "/types/T/buckets/B/keys": "rw", "/types/T/buckets": "r", "/types/T/buckets/B/keys/K/preflist": "l",
        "/types/T/buckets/B/index/NAME/TERM": "r", "/types/T/buckets/B/datatypes/K": "rw",
        "/types/T/buckets/B/datatypes": "rw", "/types/T/buckets/B/changes": "rr",
        "/buckets/B/counters/K": "rw", "/types/T/buckets/B/props": "ra", "/types/T/props": "ra", "/admin/status": "m",
        "/admin/ring": "l",
        "/admin/layout": "l", "/admin/explain": "r", "/admin/staged": "ma", "/admin/plan": "m", "/admin/commit": "aa",
        "/admin/abort": "aa",
        "/admin/types": "aa", "/admin/recover": "aa", "/admin/lost": "aa", "/admin/background": "ma",
        "/admin/faults": "ma", "/admin/users": "a",
        "/admin/users/U": "aa", "/admin/users/U/password": "aa", "/admin/users/U/token": "aa",
        "/admin/users/U/grants": "aa", "/ui": "-", "/live": "-", "/ready": "-", "/metrics": "m", "/admin/requests": "a",
        "/admin/records": "a", "/admin/catalog": "aa", "/admin/lost/ordering": "aa",
    ]

    @Test func theTableHasEveryPath() {
        #expect(Set(Resource.known.split(separator: ", ").map(String.init)).isSubset(of: Self.needs.keys))
    }

    @Test(arguments: Persona.allCases) func everyRouteIsAllowedOrRefusedAsTheRoleSays(_ persona: Persona) async throws {
        let holds: [Persona: String] = [
            .stranger: "-", .guest: "-l", .outsider: "-l", .monitor: "-lm", .reader: "-lr", .writer: "-lrw",
            .admin: "-lmrwa",
        ]
        for (pattern, needs) in Self.needs {
            let names = [
                "T": pattern.contains("datatypes") ? "counters" : "default", "B": "b", "K": "k", "NAME": "a_bin",
                "U": "nobody",
            ]
            let path =
                "/" + pattern.split(separator: "/").map { names[String($0)] ?? String($0) }.joined(separator: "/")
            let namesKey = ["/admin/ring", "/admin/explain", "/admin/lost"].contains(path)
            for method in try Resource(Target(parsing: path).segments).methods {
                let before = node.requests.count
                let answer = try await ask(
                    method, path + "?keys=true&buckets=true" + (namesKey ? "&bucket=b&key=k" : ""),
                    as: persona == .stranger ? nil : basic(persona.rawValue))
                let need = try #require(
                    method == .get || method == .head ? needs.first : needs.dropFirst().first, "\(method) \(path)")
                let denial = holds[persona]?.contains(need) == true ? nil : persona == .stranger ? 401 : 403
                #expect(
                    ([401, 403].contains(answer.status.code) ? answer.status.code : nil) == denial, "\(method) \(path)")
                if denial != nil { #expect(node.requests.count == before, "\(method) \(path)") }
            }
        }
    }

    @Test(arguments: [
        nil, "Basic !!!", "Basic bm9jb2xvbg==", "Digest x", "Bearer nothing", "Bearer reader.wrong",
        "Basic cmVhZGVyOndyb25n",
    ])
    func whoIsNotLoggedInIsChallenged(_ authorization: String?) async throws {
        let answer = try await ask(.get, "/buckets/b/keys/k", as: authorization)
        #expect(answer.status == .unauthorized && answer.headers[.receipt] == nil)
        #expect(answer.headers[values: .wwwAuthenticate].map { $0.prefix(6) } == ["Basic ", "Bearer"])
    }

    @Test(arguments: [false, true]) func withoutTLSNobodyIsAskedForAPassword(sendsOne: Bool) async throws {
        let answer = try await ask(
            .get, "/stats", as: sendsOne ? basic("admin") : nil, control: Persona.control(allowsCleartext: false))
        #expect(
            answer.status == .forbidden && answer.headers[.errorCode] == "tls_required"
                && answer.headers[.wwwAuthenticate] == nil)
    }

    @Test func aUsersLifeIsLoggedWithoutItsSecrets() async throws {
        let admin = basic("admin")
        let new = #"{"password":"a:secret word","grants":[{"role":"read","bucket":"b"}]}"#
        #expect(try await ask(.put, "/admin/users/ann", as: admin, body: new).status == .ok)
        #expect(try await ask(.put, "/admin/users/ann", as: admin, body: new).status == .conflict)
        #expect(try await ask(.get, "/buckets/b/keys/k", as: basic("ann", "a:secret word")).status == .notFound)
        let made = try await ask(.post, "/admin/users/ann/token", as: admin).body
        let token = try #require(
            try JSONDecoder().decode(UserDescription.self, from: Data(made.readableBytesView)).token)
        #expect(try await ask(.get, "/buckets/b/keys/k", as: "bearer \(token)").status == .notFound)
        #expect(try await ask(.delete, "/admin/users/ann", as: "Bearer \(token)").status == .forbidden)
        let listed = String(buffer: try await ask(.get, "/admin/users", as: admin).body)
        #expect(listed.contains(#"{"grants":[{"bucket":"b","role":"read"}],"hasToken":true,"name":"ann"}"#))
        let removal = try await ask(.delete, "/admin/users/ann", as: admin)
        let described = try JSONDecoder().decode(UserDescription.self, from: Data(removal.body.readableBytesView))
        let others = node.layout.members.map(\.name).filter { $0 != node.info.name }
        #expect(removal.status == .ok && !others.isEmpty && described.unconfirmed == others)
        #expect(try await ask(.get, "/buckets/b/keys/k", as: "Bearer \(token)").status == .unauthorized)
        func line(_ change: String, _ outcome: String, by user: String = "admin") -> String {
            "administrative change change=\(change) from=192.0.2.1:1 outcome=\(outcome) protocol=http user=\(user)"
        }
        #expect(
            log.lines.dropLast() == [
                line("PUT /admin/users/ann read --bucket b", "done"),
                line("PUT /admin/users/ann read --bucket b", "operation_refused"),
                line("POST /admin/users/ann/token", "done"), line("DELETE /admin/users/ann", "forbidden", by: "ann"),
                line("DELETE /admin/users/ann", "done"),
            ])
    }

    @Test func eachRequestOfAConnectionHasTheRightsOfItsOwnCredentials() async throws {
        try await withDoor(node, control: control) { port in
            try await RawConnection.with(port: port) { connection in
                func put(as authorization: String?) async throws -> Int {
                    let headers = ["Content-Type: a/b"] + (authorization.map { ["Authorization: \($0)"] } ?? [])
                    return try await connection.exchange("PUT /riak/b/k", headers, body: "v").status
                }
                let writer = basic("writer")
                for (authorization, status) in [
                    (writer, 204), (writer, 204), (nil, 401), (basic("reader"), 403), (writer, 204),
                    (basic("writer", "correct house"), 401), (writer, 204), (String(writer.dropLast(4)), 401),
                    (writer, 204),
                ] {
                    #expect(try await put(as: authorization) == status, "\(authorization ?? "none")")
                }
                try control.apply(.revoke(Grant(.write)), to: "writer")
                #expect(try await put(as: writer) == 403)
                try control.apply(.remove, to: "writer")
                #expect(try await put(as: writer) == 401)
                try control.apply(.add(PasswordHash(of: Persona.password, cost: 4), [Grant(.write)]), to: "writer")
                #expect(try await put(as: writer) == 204)
            }
        }
    }

    @Test func aChangeOfPropertiesIsLogged() async throws {
        #expect(
            try await ask(.put, "/buckets/b/props", as: basic("admin"), body: #"{"props":{"r":1}}"#).status
                == .noContent)
        #expect(
            log.lines.first?.hasPrefix("administrative change change=set the properties of default/b from=192.0.2.1:1")
                == true)
    }

    @Test func eachPortServesOnlyItsRoutes() async throws {
        let elsewhere = try await ask(.get, "/admin/status", as: basic("admin"), served: .data(adminPort: 9))
        #expect(elsewhere.status == .misdirectedRequest && elsewhere.headers[.adminPort] == "9")
        #expect(
            try await ask(.get, "/%61dmin/status", as: basic("admin"), served: .data(adminPort: 9)).status
                == .misdirectedRequest)
        #expect(try await ask(.get, "/admin/status", as: basic("admin"), served: .admin).status == .ok)
        #expect(try await ask(.put, "/buckets/b/keys/k", as: basic("admin"), served: .admin).status == .notFound)
    }

    @Test func theCartPageIsOffUnlessSwitchedOn() async throws {
        #expect(try await node.answer(.get, "/cart").status == .notFound)
        #expect(!String(buffer: try await node.answer(.get, "/").body).contains("cart"))
    }
}
