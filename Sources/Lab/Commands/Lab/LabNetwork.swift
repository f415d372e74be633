// What a latency profile means for a cluster of Coterie nodes. `lab advise`, `lab run` and `lab simulate` all read it here, so they
// mean the same: every message between nodes takes a draw of the profile's `w`, and between zones the zones' delay on top.

import ArgumentParser
import CoterieCommandSupport
import CoterieLab
import CoterieLatency
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieServer
import CoterieTransport

/// The delays between the nodes of a real, modelled or simulated cluster.
struct LabNetwork: Sendable {
    /// Nil adds nothing within a zone.
    let profile: LatencyProfile?
    /// One way, in milliseconds.
    let zoneDelay: Double

    /// - Parameter zoneDelay: nil takes the profile's distance.
    init(_ profile: LatencyProfile?, zoneDelay: TimeSpan?) {
        self.profile = profile
        if case .beside(let distance)? = profile?.coordinator, zoneDelay == nil {
            self.zoneDelay = distance
        } else {
            self.zoneDelay = zoneDelay?.inMilliseconds ?? 0
        }
    }

    var addsDelays: Bool { profile != nil || zoneDelay > 0 }

    /// Its delays alone, without what processes and disks take.
    var times: ClusterTimes { ClusterTimes(way: profile?.w ?? .constant(0), zoneDelay: zoneDelay) }

    /// What makes a real link take as long.
    func fault(from: Member, to: Member) -> LinkFault? {
        if from.zone != to.zone, zoneDelay > 0 { return LinkFault(delay: times.farWay) }
        return profile.map { LinkFault(delay: $0.w) }
    }

    /// `3 zones`, `2 zones 50 ms apart, with all clients in z1`.
    static func words(zones: Int, delay: Double, clientZone: String?) -> String {
        Figures.count(zones, "zone") + (zones > 1 && delay > 0 ? " \(Figures.milliseconds(delay)) ms apart" : "")
            + (clientZone.map { ", with all clients in \($0)" } ?? "")
    }
}

extension ClusterTimes {
    /// The same times on so many nodes with these settings.
    func following(
        _ settings: ReplicationSettings = ReplicationSettings(), patience: TimeSpan = TransportSettings().patience,
        nodes: Int
    ) -> ClusterTimes {
        func rate(_ interval: TimeSpan) -> Double { interval > .zero ? 1 / interval.inMilliseconds : 0 }
        var times = self
        (times.patience, times.hedgeAfter) = (patience.inMilliseconds, settings.hedgeAfter.inMilliseconds)
        // Adverts go to every peer. The scrub and the probes, one a second, go to one peer at a time, which answers.
        let turns = 2 * (rate(.seconds(1)) + rate(settings.scrubInterval))
        times.chatter = 1 / (rate(settings.exchangeInterval) + turns / Double(max(nodes - 1, 1)))
        return times
    }
}

extension TimeSpan {
    var inMilliseconds: Double { Double(nanoseconds) / 1e6 }
}

/// How far zones are apart, and where clients stand.
struct ZoneOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "What a message between zones takes more, one way (default: the distance of --latency, or 0).",
            valueName: "time"))
    var zoneDelay: TimeFlag?
    @Option(
        help: ArgumentHelp(
            "The zone of all clients, such as z1 (default: each zone has clients, in proportion to its nodes).",
            valueName: "zone"))
    var clientZone: String?

    func validate() throws {
        if let zoneDelay, !(.zero ... .seconds(10)).contains(zoneDelay.span) {
            throw ValidationError("--zone-delay \(zoneDelay): allowed are 0 to 10s")
        }
    }

    /// Fails unless the flags fit nodes in these zones.
    func check(against zones: [String]) throws {
        let names = Set(zones).sorted()
        if let clientZone, !names.contains(clientZone) {
            throw CommandFailure(.usage, "--client-zone \(clientZone): the zones are \(names.joined(separator: ", "))")
        }
        if let zoneDelay, names.count == 1 {
            throw CommandFailure(.usage, "--zone-delay \(zoneDelay): there is only one zone")
        }
    }

    /// As they were given.
    var words: [String] {
        [zoneDelay.map { "--zone-delay \($0)" }, clientZone.map { "--client-zone \($0.shellQuoted)" }].compactMap(
            \.self)
    }
}
