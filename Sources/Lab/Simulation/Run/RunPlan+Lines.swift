// A plan as people read it: the cluster, its environment, what is asked of it and what happens to it.

import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing

extension RunPlan {
    /// Each with the name of its part. One line a part.
    public var lines: [(part: String, text: String)] {
        var lines = [
            ("cluster", clusterLine), ("workload", workloadLine), ("mix", mixLine), ("quorums", quorumsLine),
            ("faults", faultsLine), ("network", networkLine), ("disk", diskLine), ("process", processLine),
        ]
        if transitions.isOn {
            let text =
                "up to \(transitions.moves) slots handed over at a time, one version each \(transitions.interval)"
                + (transitions.changesMembers ? "; members come and go, \(transitions.newcomers) stand by" : "")
                + (transitions.hasDisasters ? "; many are lost at once" : "")
            lines.append(("layout", text))
        }
        if let commands = workload.commands {
            let text =
                "\(commands.identified) of 1000 writes have an id, \(commands.orderedReads) of 1000 reads are ordered, "
                + "\(faults.aimed) of 1000 faults are aimed"
                + (commands.hasMixedKeys ? "; every second key is mixed" : "")
            lines.append(("ordered", text))
        }
        if let transactions = workload.transactions { lines.append(("redis", transactions.line)) }
        if !sides.isEmpty {
            lines.append(
                ("besides", WorkloadKind.sides.filter(sides.keys.contains).map(\.rawValue).joined(separator: ", ")))
        }
        if let canary { lines.append(("canary", canary.rawValue)) }
        return lines
    }

    private var clusterLine: String {
        let durability =
            switch replication.durability {
            case .fsync: "fsync"
            case .interval(let span): "fsync every \(span)"
            case .os: "os"
            }
        let types = bucketTypes.map { "\($0.name) (\($0.kind.rawValue), n=\($0.n))" }.joined(separator: ", ")
        let late = transitions.lateTypes
        return "\(nodes) nodes, N=\(replicas), \(partitions) partitions, durability \(durability); \(types)"
            + (late.isEmpty ? "" : "; created later: \(late.joined(separator: ", "))")
    }

    private var workloadLine: String {
        let load = workload
        let embedded = load.embedding.map { "; embedded as \($0.rawValue)" } ?? ""
        return "\(load.operations) operations, \(load.clients) clients of \(load.sessionsPerClient) sessions, "
            + "\(load.doorSessions) of 1000 at a node's door; \(load.keysPerType) keys of each of "
            + load.bucketTypes.joined(separator: ", ") + "; pause up to \(load.thinkTime), timeout \(load.timeout)"
            + embedded + (load.ordered.map { "; ordered=\($0.rawValue)" } ?? "")
            + (load.listingInterval > .zero ? "; a part of a bucket is listed each \(load.listingInterval)" : "")
    }

    private var mixLine: String {
        zip(PlanChanges.OperationKind.allCases, workload.mix.weights).filter { $1 > 0 }
            .map { "\($0.rawValue) \($1)" }.joined(separator: ", ")
    }

    private var quorumsLine: String {
        workload.quorums.map { quorums in
            let words: [(String, String?)] = [
                ("r", quorums.r?.description), ("w", quorums.w?.description), ("pr", quorums.pr?.description),
                ("pw", quorums.pw?.description), ("dw", quorums.dw?.description),
                ("notfound_ok", quorums.notfoundOK.map { "\($0)" }),
                ("basic_quorum", quorums.basicQuorum.map { "\($0)" }), ("sloppy", quorums.sloppy.map { "\($0)" }),
            ]
            let asked = words.compactMap { name, value in value.map { "\(name)=\($0)" } }
            return asked.isEmpty ? "the type's" : asked.joined(separator: " ")
        }.joined(separator: " | ")
    }

    private var faultsLine: String {
        guard !faults.kinds.isEmpty, faults.atMost > 0 else { return "none" }
        let losses =
            switch faults.losses {
            case .none: "no disk loses what was fsynced"
            case .inTurn: "any disk may be lost, one after the other"
            case .only(let bad): bad.map { "\($0)'s disk is bad" }.joined(separator: ", ")
            }
        let kinds = faults.kinds.map(\.rawValue).joined(separator: ", ")
        return "\(kinds); one each \(faults.interval) on average, up to \(faults.longest) long; \(losses)"
            + (faults.lossyLinks.map { "; \($0.lost) of 1000 frames between members are lost" } ?? "")
            + (faults.atMost < .max ? "; the first \(faults.atMost)" : "")
            + (faults.without.isEmpty ? "" : "; \(faults.without.count) left out")
    }

    private var networkLine: String {
        "\(network.delay)" + (network.bytesPerSecond > 0 ? ", \(network.bytesPerSecond) bytes/s" : "")
    }

    private var diskLine: String {
        "access \(disk.access), fsync \(disk.fsync), \(disk.blockingReads) of 1000 reads block"
    }

    private var processLine: String {
        "clocks up to \(process.skew) apart, drift up to \(process.drift) ppm; an input costs \(process.inputCost) ns"
    }
}

extension DelayPlan: CustomStringConvertible {
    public var description: String {
        let usual = "\(least / 1_000) to \((least + spread) / 1_000) µs"
        return tailPermille > 0 ? usual + " (\(tailPermille) of 1000 up to \(tail / 1_000) µs more)" : usual
    }
}
