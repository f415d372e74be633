// Asks nodes what they know: `/admin/status`, `/admin/layout`, `/admin/ring`, over HTTP.

import CoterieAPI
import CoterieConfig
import CoterieRing
import CoterieTransport
import Foundation
import NIOCore

/// Calls `/admin` of the first node that answers.
package struct AdminClient: Sendable {
    package let cluster: KnownCluster
    package var timeout: TimeAmount

    package init(cluster: KnownCluster, timeout: TimeAmount = .seconds(3)) {
        self.cluster = cluster
        self.timeout = timeout
    }

    /// The decoded answer, and the node that gave it. Nodes are tried in order; a node that answers with an error
    /// status ends the search, one that does not answer does not.
    package func get<Answer: Decodable>(_ path: String, as type: Answer.Type) async throws -> (
        answer: Answer, from: KnownNode
    ) {
        var failures: [String] = []
        for node in await nodesToTry() {
            guard let endpoint = node.httpToTry else { continue }
            do {
                let answer = try await HTTPCall(
                    endpoint: endpoint, path: path, timeout: timeout, security: cluster.security
                ).perform()
                return (try Self.decode(answer, from: node, path: path), node)
            } catch let error as HTTPCallError {
                failures.append("  \(node.name.map { "\($0): " } ?? "")\(error)")
            }
        }
        let which = cluster.isChosen ? "the node of --node does not answer" : "no node of \(cluster.source) answers"
        throw CommandFailure(.unreachable, ([which + ":"] + failures).joined(separator: "\n"))
    }

    /// What `ask` returns, or nil if it fails. A refused login or a missing role is thrown: it must not pass for a silent node.
    package func unlessSilent<Answer>(_ ask: (AdminClient) async throws -> Answer) async throws -> Answer? {
        do {
            return try await ask(self)
        } catch {
            guard (error as? CommandFailure)?.status == .notPermitted else { return nil }
            throw error
        }
    }

    /// The nodes in order. Where an answer may take long, one that says at once that it is there comes first: another may be
    /// stopped, and would be waited for.
    func nodesToTry() async -> [KnownNode] {
        var nodes = cluster.nodes
        guard timeout > .seconds(3), nodes.count > 1 else { return nodes }
        for index in nodes.indices {
            guard let endpoint = nodes[index].httpToTry else { continue }
            let ping = HTTPCall(
                endpoint: endpoint, path: "/ping", timeout: .seconds(1),
                security: ClientSecurity(tls: cluster.security.tls))
            if (try? await ping.perform()) != nil {
                nodes.insert(nodes.remove(at: index), at: 0)
                break
            }
        }
        return nodes
    }

    /// One node's own account of itself; throws where it does not answer.
    package static func status(at endpoint: Endpoint, timeout: TimeAmount, security: ClientSecurity = ClientSecurity())
        async throws -> NodeStatus
    {
        let answer = try await HTTPCall(endpoint: endpoint, path: "/admin/status", timeout: timeout, security: security)
            .perform()
        guard answer.status == 200 else { throw HTTPCallError.notHTTP(endpoint) }
        return try JSONDecoder().decode(NodeStatus.self, from: Data(answer.body.readableBytesView))
    }

    private static func decode<Answer: Decodable>(
        _ answer: HTTPAnswer, from node: KnownNode, path: String
    ) throws -> Answer {
        if let denial = answer.denial { throw denial }
        guard answer.status == 200 else {
            let text = answer.text.trimmingCharacters(in: .whitespacesAndNewlines)
            let status: ExitStatus = answer.status == 400 ? .usage : answer.status == 404 ? .notFound : .failed
            throw CommandFailure(status, text.isEmpty ? "\(node) answered \(path) with status \(answer.status)" : text)
        }
        do {
            return try JSONDecoder().decode(Answer.self, from: Data(answer.body.readableBytesView))
        } catch {
            throw CommandFailure(
                .failed, "\(node) answered \(path) with what this version does not understand: \(error)")
        }
    }

    /// Percent-encodes one query value: all but letters, digits and `-._~`.
    package static func encoded(_ text: String) -> String { PercentCoding.encode(text.utf8) }
}
