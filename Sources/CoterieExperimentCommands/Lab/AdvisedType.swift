// The bucket type that `lab advise` speaks of: what its requests get now, and how advice is applied to it.

import CoterieCommandSupport
import CoterieHTTP
import CoterieLab
import CoterieOperatingCommands
import CoterieRing
import CoterieServer

/// A bucket type of a running cluster, or as every new cluster has it.
struct AdvisedType: Sendable {
    let name: String
    let quorums: Quorums
    let sloppy: Bool
    /// Nil if no cluster was asked.
    private let remote: TypeProperties?
    /// What another command needs to find the same cluster.
    private let clusterFlags: String

    /// - Parameter asks: whether the cluster is asked. Otherwise the type has the built-in defaults, and `n` replicas.
    init(_ name: String, on cluster: ClusterOptions, asks: Bool, n: Int) async throws {
        self.name = name
        clusterFlags = [("data", cluster.data), ("node", cluster.node)]
            .compactMap { flag, value in value.map { " --\(flag) \($0.shellQuoted)" } }.joined()
        remote = asks ? try await TypeProperties(of: name, on: cluster) : nil
        let properties = try await remote?.read() ?? [:]
        func quorum(_ name: String) -> Quorum {
            switch properties[name] {
            case .integer(let count)?: .count(count)
            case .string(let word)?: Quorum(parsing: word) ?? .quorum
            default: .quorum
            }
        }
        quorums = Quorums(n: remote?.type.n ?? n, r: quorum("r"), w: quorum("w"))
        sloppy = properties["sloppy_quorum"] != .bool(false)
    }

    private func properties(of choice: QuorumChoice) -> [String] {
        ["r=\(choice.quorums.r)", "w=\(choice.quorums.w)", "sloppy_quorum=\(choice.sloppy)"]
    }

    /// The shell command that applies a choice. A type's N is fixed, so another N takes a new type.
    func command(applying choice: QuorumChoice) -> String {
        let n = choice.quorums.n
        let target = (n == quorums.n ? name : "\(name)-n\(n)").shellQuoted
        let set = "coterie type set \(target) \(properties(of: choice).joined(separator: " "))\(clusterFlags)"
        guard n != quorums.n else { return set }
        let kind = remote.map { "type=\($0.type.type) " } ?? ""
        return "coterie type create \(target) \(kind)n=\(n)\(clusterFlags) && \(set)"
    }

    /// The cluster must have been asked.
    func apply(_ choice: QuorumChoice) async throws {
        guard let remote else { preconditionFailure("advice is applied to a running cluster") }
        guard choice.quorums.n == quorums.n else {
            throw CommandFailure(
                .failed,
                "nothing was applied: \(name) has n=\(quorums.n), which cannot change; for a new bucket type run "
                    + command(applying: choice))
        }
        try await remote.set(properties(of: choice))
    }
}
