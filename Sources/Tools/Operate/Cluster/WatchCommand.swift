// `coterie cluster watch`: how far a change of the members is, until it is done.

import ArgumentParser
import CoterieAPI
import CoterieCommandSupport
import CoterieConfig
import CoteriePrimitives

struct ClusterWatchCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "watch", abstract: "Follow the progress of a rebalance until it ends.",
        discussion: """
            For each node that receives slots, shows its progress, its rate, the time left and what it waits for. \
            Interrupting this command does not stop the rebalance.

            Examples:
              coterie cluster watch
              coterie cluster watch --json        a line of JSON for each look
            """)

    @OptionGroup var cluster: ClusterOptions
    @Option(help: ArgumentHelp("The refresh interval.", valueName: "time")) var interval = TimeFlag(span: .seconds(1))
    @Flag(help: "Print one line of JSON per refresh.") var json = false

    func validate() throws {
        if interval.span < .milliseconds(10) { throw ValidationError("--interval \(interval): 10ms or more") }
    }

    func run() async throws {
        let known = try cluster.find()
        let (json, interval) = (json, interval)
        try await SignalWatch().interrupting {
            try await HandoverWatch(cluster: known, output: .standard, isJSON: json).follow(every: interval)
        }
    }
}

/// Looks until nothing moves.
package struct HandoverWatch: Sendable {
    package let cluster: KnownCluster
    package let output: Output
    var isJSON: Bool
    /// What stands in front of each line.
    var indent: String
    /// What has come before the watch begins.
    var arrivals: Arrivals?

    package init(
        cluster: KnownCluster, output: Output, isJSON: Bool = false, indent: String = "", arrivals: Arrivals? = nil
    ) {
        self.cluster = cluster
        self.output = output
        self.isJSON = isJSON
        self.indent = indent
        self.arrivals = arrivals
    }

    package func follow(every interval: TimeFlag = TimeFlag(span: .seconds(1))) async throws {
        var meter = HandoverMeter(after: arrivals)
        var view = HandoverView(output: output, isJSON: isJSON, indent: indent)
        var takers: Set<String> = []
        while true {
            let layout = try await cluster.layout()
            takers.formUnion(layout.members.filter { $0.arriving ?? 0 > 0 }.map(\.name))
            let statuses = await ClusterReport.ask(takers, of: layout, security: cluster.security)
            let progress = meter.look(layout, statuses, at: ContinuousClock().now)
            try view.show(progress)
            if progress.isOver { break }
            try Task.checkCancellation()
            await pause(interval.span)
        }
        view.leave()
    }
}

/// Redrawn in place on a terminal; elsewhere a line for every tenth that is done, and for what begins to hold it up.
struct HandoverView {
    private let output: Output
    private let isJSON: Bool
    private let indent: String
    private var screen: LiveLines?
    private var told = -1
    /// Of those that wait: what was said last.
    private var waits: [String] = []

    init(output: Output, isJSON: Bool, indent: String) {
        self.output = output
        self.isJSON = isJSON
        self.indent = indent
        if output.isTerminal, !isJSON { screen = LiveLines(output) }
    }

    mutating func show(_ progress: HandoverProgress) throws {
        if isJSON { return output.line(try JSONText.of(progress)) }
        guard progress.slots > 0 else { return output.line("\(indent)nothing moves") }
        let text = HandoverText(output: output)
        if screen != nil {
            screen?.draw(text.lines(of: progress).map { indent + $0 })
            return
        }
        let tenths = (progress.slots - progress.left) * 10 / progress.slots
        if tenths > told { output.line(indent + text.summary(of: progress)) }
        told = tenths
        let lines = text.waits(of: progress)
        if lines != waits { for line in lines { output.line(indent + line) } }
        waits = lines
    }

    mutating func leave() { screen?.leave() }
}
