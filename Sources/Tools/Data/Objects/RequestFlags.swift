// What `put`, `get` and `delete` have in common on the command line.

import ArgumentParser
import CoterieCommandSupport
import CoterieConfig
import CoteriePrimitives
import CoterieRing
import CoterieWire

/// The quorums and the patience of one request.
package struct RequestFlags: ParsableArguments {
    @Option(
        name: .customLong("type"),
        help: ArgumentHelp(
            "The bucket type (default: default, or the one for the command's data type, such as counters).",
            valueName: "type"))
    var givenType: String?

    package var type: String { givenType ?? "default" }

    @Option(
        help: ArgumentHelp(
            "Replicas that must answer a read: a number, one, quorum, local_quorum or all.", valueName: "quorum"))
    var r: QuorumFlag?

    @Option(help: ArgumentHelp("Replicas that must acknowledge a write.", valueName: "quorum"))
    var w: QuorumFlag?

    @Option(help: ArgumentHelp("Primaries that must answer a read.", valueName: "quorum"))
    var pr: QuorumFlag?

    @Option(help: ArgumentHelp("Primaries that must acknowledge a write.", valueName: "quorum"))
    var pw: QuorumFlag?

    @Option(help: ArgumentHelp("Owners that must have fsynced a write.", valueName: "quorum"))
    var dw: QuorumFlag?

    @Option(help: ArgumentHelp("Fail unless the bucket type has this many replicas.", valueName: "count"))
    package var n: Int?

    @Option(name: .long, help: ArgumentHelp("Distinct nodes that must take part.", valueName: "count"))
    var nodeConfirms: Int?

    @Option(
        name: .long,
        help: ArgumentHelp("The timeout: 500ms, 2s, 1m (default: 10s).", valueName: "time"))
    package var timeout: TimeFlag?

    @Flag(
        name: .long, inversion: .prefixedNo, help: "Whether fallbacks count for unavailable owners (a sloppy quorum).")
    var sloppy: Bool?

    @Option(
        name: .long,
        help: ArgumentHelp(
            "Whether the request is an ordered command: all, default or off (default: as the bucket says).",
            valueName: "mode"),
        transform: { text in
            guard let mode = OrderedMode(rawValue: text) else { throw ValidationError("give \(OrderedMode.allowed)") }
            return mode
        })
    var ordered: OrderedMode?

    @Option(
        name: .long,
        help: ArgumentHelp(
            "How long what is written lives: 30s, 30m, 7d or never (default: as the bucket says).", valueName: "time"),
        transform: { text in
            guard let ttl = TTL(parsing: text) else { throw ValidationError("give \(TTL.allowed)") }
            return ttl
        })
    var ttl: TTL?

    @Flag(name: .long, help: "Show the quorum requested and met, and which nodes answered.")
    var receipt = false

    @Flag(name: .long, help: "Print one JSON object.")
    var json = false

    package init() {}

    package func validate() throws {
        try require("n", n, in: LayoutLimits.replicas)
        try require("node-confirms", nodeConfirms, in: LayoutLimits.replicas)
        if let timeout, timeout.span <= .zero || timeout.span > Limits().maxTimeout {
            throw ValidationError(
                "--timeout: allowed is more than 0, up to \(SettingText.text(of: Limits().maxTimeout))")
        }
    }

    package var options: RequestOptions {
        var options = RequestOptions()
        options.r = r?.quorum
        options.w = w?.quorum
        options.pr = pr?.quorum
        options.pw = pw?.quorum
        options.dw = dw?.quorum
        options.n = n
        options.nodeConfirms = nodeConfirms
        options.timeout = timeout?.span
        options.sloppy = sloppy
        options.ordered = ordered
        options.ttl = ttl
        return options
    }
}
