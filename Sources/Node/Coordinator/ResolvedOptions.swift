// A request's choices, its bucket's properties and the defaults, resolved to numbers and checked.

import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire

/// What one request asks, in numbers.
struct ResolvedOptions: Equatable {
    var asked: AskedQuorum
    var notfoundOK: Bool
    var basicQuorum: Bool
    /// Whether fallbacks may replace unreachable owners.
    var sloppy: Bool
    /// Whether the request or its bucket sets dw, so that only owners count towards it.
    var durableOwnersOnly = false
    var returnBody: Bool
    var head: Bool
    var timeout: TimeSpan
    /// Whether the request is an ordered command. Its quorum is then a majority of the owners, whatever was asked.
    var isOrdered = false
    /// See `TypeRule.overwrites`.
    var overwrites = false
    /// The node in whose zone r or w is counted; nil unless that is `local_quorum`. The request's plan sizes that quorum.
    var localAsker: MemberNumber?
    /// One bit for each owner, by its index, whose answer does not count towards r or w because it is in another zone.
    var uncounted: UInt32 = 0

    /// Throws a failure that names the parameter, what was given and what is allowed.
    static func resolve(
        _ request: ClientRequest, traits: OperationTraits? = nil, type: BucketType, properties: BucketProperties,
        asker: MemberNumber, durability: Durability,
        limits: Limits
    ) throws(Failure) -> ResolvedOptions {
        let options = request.options
        let n = type.n
        if let given = options.n, given != n {
            throw Failure(.nMismatch, "n_val=\(given) was asked, but bucket type '\(type.name)' has n_val=\(n)")
        }
        let isWrite = request.operation.isWrite
        let word = (isWrite ? options.w ?? properties.w : options.r ?? properties.r) ?? .quorum
        let quorum = try number(isWrite ? "w" : "r", word, 1, n)
        let primary = try number(
            isWrite ? "pw" : "pr", (isWrite ? options.pw ?? properties.pw : options.pr ?? properties.pr) ?? .count(0),
            0, n)
        let durable =
            isWrite
            ? try number("dw", options.dw ?? properties.dw ?? .count(durability == .fsync ? quorum : 0), 0, n) : 0
        let confirms = try number(
            "node_confirms", options.nodeConfirms.map { .count($0) } ?? properties.nodeConfirms ?? .count(0), 0, n)
        if case .delete = request.operation {
            // Riak's clients send r and pr with a delete. They are only validated: the read before a delete always asks a majority.
            _ = try number("r", options.r ?? .quorum, 1, n)
            _ = try number("pr", options.pr ?? .count(0), 0, n)
        }
        let timeout = options.timeout ?? properties.timeout ?? limits.defaultTimeout
        if timeout <= .zero || timeout > limits.maxTimeout {
            throw Failure(
                .badRequest,
                "timeout=\(timeout.milliseconds) ms is not allowed: 1 to \(limits.maxTimeout.milliseconds) ms")
        }
        if let limit = options.timeLimit, limit <= .zero {
            throw Failure(.timeout, "request timed out before it began")
        }
        let mode = options.ordered ?? properties.ordered ?? .default
        var resolved = ResolvedOptions(
            asked: AskedQuorum(
                n: n, quorum: quorum, primary: primary, durable: durable, nodeConfirms: confirms),
            notfoundOK: options.notfoundOK ?? properties.notfoundOK ?? true,
            basicQuorum: options.basicQuorum ?? properties.basicQuorum ?? false,
            sloppy: options.sloppy ?? properties.sloppy ?? (mode == .off || traits?.ordering != .ownersOnly),
            durableOwnersOnly: (options.dw ?? properties.dw) != nil,
            returnBody: options.returnBody || properties.returnBody ?? false, head: options.head,
            timeout: min(timeout, options.timeLimit ?? timeout))
        guard mode == .all || mode == .default && dependsOnKey(request, traits) else {
            if word == .localQuorum { resolved.localAsker = asker }
            return resolved
        }
        let majority = n / 2 + 1
        resolved.asked = AskedQuorum(n: n, quorum: majority, primary: majority, durable: isWrite ? majority : 0)
        (resolved.isOrdered, resolved.sloppy, resolved.durableOwnersOnly) = (true, false, true)
        return resolved
    }

    /// Rules, section 10, rule 1: whether the request's answer or effect depends on what the key held.
    private static func dependsOnKey(_ request: borrowing ClientRequest, _ traits: OperationTraits?) -> Bool {
        switch request.operation {
        case .get: request.options.decidesWrite
        case .put(_, _, let condition), .delete(_, let condition):
            condition != nil || request.options.operationID != nil
        case .update: traits?.ordering == .ordered || request.options.operationID != nil && traits?.keepsID != true
        }
    }

    /// The quorums of the read before a write that has a condition, or a delete without a context. A majority of the owners decides,
    /// because fallbacks hold only part of the object.
    func readBefore() -> ResolvedOptions {
        var read = self
        read.asked = AskedQuorum(n: asked.n, quorum: asked.n / 2 + 1)
        read.notfoundOK = true
        read.basicQuorum = false
        read.sloppy = false
        (read.localAsker, read.uncounted) = (nil, 0)
        return read
    }

    /// - Parameter least: 1 for r and w, and 0 for the other counts.
    private static func number(_ name: String, _ quorum: Quorum, _ least: Int, _ n: Int) throws(Failure) -> Int {
        if quorum == .localQuorum, least == 0 {
            throw Failure(.badQuorum, "\(name)=\(quorum) is not allowed: only r and w take \(quorum)")
        }
        let value = quorum.resolved(n: n)
        guard (least ... n).contains(value) else {
            throw Failure(
                .badQuorum,
                "\(name)=\(quorum) is not allowed: \(least) to \(n) (the bucket type's n_val), one, quorum\(least > 0 ? ", local_quorum" : "") or all"
            )
        }
        return value
    }
}
