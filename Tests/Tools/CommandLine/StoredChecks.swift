// The requests that a release's data must answer: checks.json, as Tests/StoredData/generate.py writes it.

import CoterieHTTP
import CoteriePrimitives
import CoterieRing
import Foundation
import NIOCore
import NIOHTTP1

@testable import CoterieCommandSupport

/// The data of 6e9d7128 has no users, backups or feed.
struct StoredChecks: Decodable {
    struct Backup: Decodable {
        let path: String
        /// So many of the cluster's first reads hold for the backup too.
        let sharedReads: Int
        let reads: [StoredCheck]
    }

    struct Feed: Decodable {
        let bucket: String
        let cursor: String
        /// The last state of each key that has changed since the cursor, as `coterie watch` prints it.
        let changes: [String: String]
    }

    let reads: [StoredCheck]
    /// Writes, and the reads that show their effect. They run in their order.
    let writes: [StoredCheck]
    /// Each brings its own login.
    let logins: [StoredCheck]?
    let backups: [Backup]?
    let feed: Feed?
}

/// One request and its right answer.
struct StoredCheck: Decodable {
    struct Login: Decodable {
        let user: String
        let password: String
    }

    let login: Login?

    let redis: String?
    /// The lines of the reply, without those that only give a length.
    let reply: [String]?

    let method: String?
    let path: String?
    let send: [String: String]?
    let body: String?
    let status: Int?
    let headers: [String: String]?
    let text: String?
    let siblings: [String]?
    let json: JSONValue?

    /// A read over HTTP. On a busy machine it can come before a write that a fallback took.
    var isRepeatable: Bool { redis == nil && method == nil }

    /// The request and its answer where that is wrong.
    /// - Parameter usual: the login of a check that names none.
    func mismatch(through node: Member, as usual: Login? = nil) async -> String? {
        let login = login ?? usual
        do {
            if let redis {
                let lines = try await ask(redis, node, login)
                return lines == reply ? nil : "\(redis): \(lines)"
            }
            let answer = try await call(node, login)
            return isRight(answer) ? nil : "\(path ?? ""): \(answer.status) \(answer.text.prefix(300))"
        } catch {
            return "\(redis ?? path ?? ""): \(error)"
        }
    }

    private func ask(_ command: String, _ node: Member, _ login: Login?) async throws -> [String] {
        let auth = login.map { ["AUTH \($0.user) \($0.password)"] } ?? []
        let lines = try await askRedis(
            node.peer.port - 1_000, auth + [command, "PING"], host: node.peer.host,
            until: { $0.hasSuffix("+PONG\r\n") || $0.contains("-NOAUTH") })
        return lines.dropFirst(auth.count).dropLast().filter { $0.wholeMatch(of: /[$*][0-9]+/) == nil }
    }

    private func call(_ node: Member, _ login: Login?) async throws -> HTTPAnswer {
        var sent = send ?? [:]
        if siblings != nil { sent["Accept"] = "multipart/mixed" }
        if let login {
            sent["Authorization"] = "Basic " + Data("\(login.user):\(login.password)".utf8).base64EncodedString()
        }
        return try await HTTPCall(
            endpoint: node.http, method: HTTPMethod(rawValue: method ?? "GET"), path: path ?? "",
            headers: sent.map { ($0.key, $0.value) }, body: ByteBuffer(string: body ?? ""),
            timeout: .seconds(30)
        ).perform()
    }

    private func isRight(_ answer: HTTPAnswer) -> Bool {
        guard answer.status == status, (headers ?? [:]).allSatisfy({ answer.header($0.key) == $0.value }) else {
            return false
        }
        if let text { return answer.text == text }
        if let siblings {
            return answer.text.matches(of: /\r\n\r\n(\w+)\r\n--/).map { String($0.output.1) }.sorted() == siblings
        }
        guard let json else { return true }
        let found = try? JSONDecoder().decode(JSONValue.self, from: Data(answer.body.readableBytesView))
        return Self.holds(json, in: found)
    }

    /// An object may have more members than are expected, and an array may come in any order.
    private static func holds(_ expected: JSONValue, in found: JSONValue?) -> Bool {
        switch (expected, found) {
        case (.object(let members), .object(let others)?): members.allSatisfy { holds($0.value, in: others[$0.key]) }
        case (.array(let values), .array(let others)?): values.count == others.count && Set(values) == Set(others)
        default: expected == found
        }
    }
}
