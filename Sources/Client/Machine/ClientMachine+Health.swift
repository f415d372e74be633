// A node may answer its clients and yet be cut off from the other members (a partial partition: Alquraan et al., "An analysis of
// network-partitioning failures in cloud systems", 2018). No sign of life shows that. So a node that gives cause for doubt is asked for
// a quorum read of the client's own; where that fails, other owners are preferred until one succeeds.
//
// What must hold: no call is risked to find out whether a node is back; a node is checked once in `probeAfter` at most; where all
// owners fail their checks, calls go where they would have gone; and overload is not taken for a cut, which would heap it upon fewer nodes.

import CoteriePrimitives
import CoterieRing
import CoterieWire

/// The last check of a node.
struct HealthCheck: Sendable {
    /// That of the call which gave cause for it.
    let key: ObjectKey
    let sent: Instant
    /// What the next call was to be numbered then.
    let nextCall: UInt64
}

extension ClientMachine {
    /// Calls are numbered from 1 on.
    var healthCheckID: RequestID { RequestID(origin: origin, sequence: 0) }

    /// Asks the link's node whether it reaches most owners of a key.
    mutating func checkHealth(
        over link: LinkID, reading key: ObjectKey, at now: Instant, into effects: inout [ClientEffect]
    ) {
        guard settings.routing == .owners, let epoch = layout?.epoch, !isExcused(link.node, at: now) else { return }
        if let last = healthChecks[link.node], now < last.sent + settings.probeAfter { return }
        healthChecks[link.node] = HealthCheck(key: key, sent: now, nextCall: calls.next)
        var read = ClientRequest(key: key, operation: .get)
        read.options.r = .quorum
        read.options.pr = .quorum
        read.options.notfoundOK = true
        let request = Request(id: healthCheckID, epoch: epoch, timeLeft: settings.probeAfter, request: read)
        effects.append(.send(link, .request(request)))
    }

    mutating func healthIsTold(
        by result: ClientResult, over link: LinkID, at now: Instant, into effects: inout [ClientEffect]
    ) {
        let isCutOff = result.failure?.code.mayMeanCutOff == true && !isExcused(link.node, at: now)
        guard healthChecks[link.node] != nil, isCutOff != nodes[link.node].isCutOff else { return }
        nodes[link.node].isCutOff = isCutOff
        guard isCutOff else { return }
        effects.append(.trace(.cutOff(address(of: link))))
        look(by: now + settings.probeAfter, into: &effects)
    }

    mutating func noteOverload(of node: Int, at now: Instant) {
        nodes[node].overloadedUntil = now + settings.abandonAfter
        nodes[node].isCutOff = false
    }

    private func isExcused(_ node: Int, at now: Instant) -> Bool {
        nodes[node].overloadedUntil.map { now < $0 } ?? false
    }

    /// Nodes that are cut off are checked again and again, as long as calls are made: an idle client sends nothing.
    mutating func attendToHealth(at now: Instant, into effects: inout [ClientEffect]) {
        for node in nodes.indices where nodes[node].isCutOff {
            guard let last = healthChecks[node], last.nextCall != calls.next,
                let lane = nodes[node].freestLane(limit: .max), let link = nodes[node].links[lane]?.id
            else { continue }
            checkHealth(over: link, reading: last.key, at: now, into: &effects)
            look(by: now + settings.probeAfter, into: &effects)
        }
    }
}

extension ErrorCode {
    /// Whether a node that reaches no other would answer so.
    var mayMeanCutOff: Bool { self == .timeout || self == .insufficientReplicas }
}
