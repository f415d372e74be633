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
    let defaults: TypeDefaults
    /// What concurrent writes become; nil if that is not known.
    private let kind: String?
    /// The cluster's, which no bucket type can exceed.
    private let replicas: Int
    /// The names that a new bucket type cannot have.
    private let takenNames: Set<String>
    /// Nil if no cluster was asked.
    private let remote: TypeProperties?
    /// What another command needs to find the same cluster and to log in.
    private let clusterWords: [String]

    var n: Int { defaults.quorums.n }

    /// - Parameter asks: whether the cluster is asked. Otherwise it is taken for a new one with so many `replicas`.
    init(_ name: String, on cluster: ClusterOptions, asks: Bool, replicas: Int) async throws {
        (self.name, clusterWords) = (name, cluster.words)
        guard asks else {
            let types = ClusterDefinition.standardBucketTypes(replicas: replicas)
            let type = types.first { $0.name == name }
            (self.replicas, takenNames, kind, remote) = (replicas, Set(types.map(\.name)), type?.kind.rawValue, nil)
            defaults = Self.defaults([:], n: type?.n ?? replicas)
            return
        }
        let remote = try await TypeProperties(of: name, on: cluster)
        let layout = try await AdminClient(cluster: cluster.find()).get("/admin/layout", as: LayoutDescription.self)
            .answer
        (self.replicas, kind, self.remote) = (layout.replicas, remote.type.type, remote)
        takenNames = Set(layout.bucketTypes.map(\.name) + (layout.droppedTypes ?? []))
        defaults = Self.defaults(try await remote.read(), n: remote.type.n)
    }

    private static func defaults(_ properties: [String: JSONValue], n: Int) -> TypeDefaults {
        func quorum(_ name: String) -> Quorum? {
            switch properties[name] {
            case .integer(let count)?: .count(count)
            case .string(let word)?: Quorum(parsing: word)
            default: nil
            }
        }
        func floor(_ name: String) -> Int { quorum(name)?.resolved(n: n) ?? 0 }
        // A node shows a dw that follows w as "quorum".
        let dw = quorum("dw") == .quorum ? 0 : floor("dw")
        return TypeDefaults(
            quorums: Quorums(n: n, r: quorum("r") ?? .quorum, w: quorum("w") ?? .quorum),
            sloppy: properties["sloppy_quorum"] != .bool(false),
            floors: QuorumFloors(pr: floor("pr"), pw: floor("pw"), dw: dw, nodeConfirms: floor("node_confirms")),
            isOrdered: properties["ordered"] == .string(OrderedMode.all.rawValue))
    }

    /// Whether the choice holds only once the type's requests are no longer ordered.
    private func endsOrdering(_ choice: QuorumChoice) -> Bool {
        defaults.isOrdered && !choice.isOrdered && choice.quorums.n == n
    }

    private func properties(of choice: QuorumChoice) -> [String] {
        guard !choice.isOrdered else { return ["ordered=all"] }
        return ["r=\(choice.quorums.r)", "w=\(choice.quorums.w)", "sloppy_quorum=\(choice.sloppy)"]
            + (endsOrdering(choice) ? ["ordered=default"] : [])
    }

    /// Why there is no command for a choice.
    var limitOfReplicas: String {
        "this needs another cluster: a bucket type has at most the replicas that its cluster was created with, here \(replicas)"
    }

    /// The shell command that applies a choice; nil if the cluster has too few replicas. A type's N is fixed, so another N takes a new
    /// type.
    func command(applying choice: QuorumChoice) -> String? {
        let wanted = choice.quorums.n
        guard wanted <= replicas else { return nil }
        let target = wanted == n ? name : freeName(n: wanted)
        func command(_ verb: String, _ words: [String]) -> String {
            (["coterie type", verb, target.shellQuoted] + words + clusterWords).joined(separator: " ")
        }
        let set = command("set", properties(of: choice))
        guard wanted != n else { return set }
        return command("create", (kind.map { ["type=\($0)"] } ?? []) + ["n=\(wanted)"]) + " && " + set
    }

    /// `default-n2`; if the cluster has that, `default-n2-2`, and so on.
    private func freeName(n: Int, attempt: Int = 1) -> String {
        let suffix = "-n\(n)" + (attempt > 1 ? "-\(attempt)" : "")
        let candidate = String(name.prefix(LayoutLimits.nameLength.upperBound - suffix.count)) + suffix
        return takenNames.contains(candidate) ? freeName(n: n, attempt: attempt + 1) : candidate
    }

    /// The cluster must have been asked.
    func apply(_ choice: QuorumChoice) async throws {
        guard let remote else { preconditionFailure("advice is applied to a running cluster") }
        func refusal(_ reason: String) -> CommandFailure { CommandFailure(.failed, "nothing was applied: \(reason)") }
        guard let command = command(applying: choice) else { throw refusal(limitOfReplicas) }
        guard choice.quorums.n == n else {
            throw refusal("\(name) has n=\(n), which cannot change; for a new bucket type run \(command)")
        }
        guard !endsOrdering(choice) else {
            throw refusal("\(name) has ordered=all, which programs may rely on; to give that up run \(command)")
        }
        try await remote.set(properties(of: choice))
    }
}
