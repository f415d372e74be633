// The properties of one bucket type on a running cluster, under the names of the HTTP API.

import CoterieAPI
import CoterieCommandSupport
import CoterieConfig
import NIOHTTP1

/// Reads and sets a bucket type's properties.
package struct TypeProperties: Sendable {
    package let type: LayoutDescription.BucketType
    private let admin: AdminClient

    /// Fails if the cluster has no such type.
    package init(of name: String, on cluster: ClusterOptions) async throws {
        let types = try await TypeCommand.types(cluster)
        guard let type = types.first(where: { $0.name == name }) else { throw TypeCommand.unknown(name, types) }
        (self.type, admin) = (type, AdminClient(cluster: try cluster.find()))
    }

    private var path: String { "/types/\(AdminClient.encoded(type.name))/props" }

    /// The effective properties.
    package func read() async throws -> [String: JSONValue] {
        let answer = try await admin.get(path, as: [String: JSONValue].self).answer
        guard case .object(let properties)? = answer["props"] else { return [:] }
        return properties
    }

    /// - Parameter words: `NAME=VALUE` each. The cluster checks names and values.
    package func set(_ words: [String]) async throws {
        var properties: [String: JSONValue] = [:]
        for word in words {
            let parts = word.split(separator: "=", maxSplits: 1).map(String.init)
            guard parts.count == 2, properties[parts[0]] == nil else {
                throw CommandFailure(.usage, "\(word): give each property once, as NAME=VALUE")
            }
            let text = parts[1]
            properties[parts[0]] =
                Int(text).map { .integer($0) } ?? Bool(text).map { .bool($0) }
                ?? (text == "null" ? .null : .string(text))
        }
        do {
            try await admin.send(.PUT, path, ["props": properties])
        } catch let refused as RefusedChange {
            throw refused.failure
        }
    }
}
