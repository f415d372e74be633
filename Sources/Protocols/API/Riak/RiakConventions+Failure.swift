// A node's failure in the words that Riak's clients look for.

import CoterieWire

extension RiakConventions {
    /// What a refusal says: Riak's line for quorums that were not met, then what the node says beyond it.
    package static func text(of failure: Failure, _ receipt: Receipt?, isWrite: Bool) -> String {
        switch failure.code {
        case .insufficientReplicas:
            guard let receipt, let unmet = unmetQuorum(receipt, isRead: !isWrite) else { return failure.message }
            return lines(unmet, failure.message)
        case .timeout: return lines("request timed out", failure.message)
        default: return failure.message.isEmpty ? failure.code.description : failure.message
        }
    }

    /// Riak's line, and behind it what the node says beyond it.
    private static func lines(_ first: String, _ message: String) -> String {
        var rest = message[...]
        if rest.hasPrefix(first) {
            rest = rest.dropFirst(first.count)
            if rest.hasPrefix(" ("), rest.hasSuffix(")") { rest = rest.dropFirst(2).dropLast() }
            if rest.hasPrefix(": ") { rest = rest.dropFirst(2) }
        }
        return rest.isEmpty ? first : "\(first)\n\(rest)"
    }

    /// Riak's line for the first quorum that was not met: asked behind the slash, met before it.
    private static func unmetQuorum(_ receipt: Receipt, isRead: Bool) -> String? {
        let asked = receipt.asked
        if receipt.metTowardsQuorum < asked.quorum {
            return "\(isRead ? "R" : "W")-value unsatisfied: \(receipt.metTowardsQuorum)/\(asked.quorum)"
        }
        if receipt.metPrimary < asked.primary {
            return "\(isRead ? "PR" : "PW")-value unsatisfied: \(receipt.metPrimary)/\(asked.primary)"
        }
        if receipt.metDurable < asked.durable {
            return "DW-value unsatisfied: \(receipt.metDurable)/\(asked.durable)"
        }
        if asked.nodeConfirms > 0 {
            return "node_confirms-value unsatisfied: \(min(receipt.met, asked.nodeConfirms - 1))/\(asked.nodeConfirms)"
        }
        return nil
    }
}
