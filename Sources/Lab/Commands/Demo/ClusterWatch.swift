// Whether a cluster of real processes has healed.

import CoterieCommandSupport
import CoterieHTTP
import CoterieOperatingCommands
import CoteriePrimitives
import CoterieRing
import CoterieServer
import Foundation
import NIOCore

/// Looks at all nodes of a local cluster.
package struct ClusterWatch: Sendable {
    package let cluster: LocalCluster

    package init(cluster: LocalCluster) { self.cluster = cluster }

    /// Starts a node; returns when it serves.
    package func start(_ member: Member) async throws {
        _ = try cluster.start(member)
        while (try? await AdminClient.status(at: member.http, timeout: .seconds(1)))?.service != "serving" {
            guard cluster.process(of: member) != nil else { throw CommandFailure(.failed, "\(member.name) has exited") }
            try await Task.sleep(for: .milliseconds(10))
        }
    }

    /// What still differs from a healed cluster; empty where nothing does.
    func unhealed() async -> [String] {
        let status = await cluster.status()
        var left: [String] = []
        for node in status.nodes {
            guard let told = node.status else {
                left.append("\(node.name) does not answer")
                continue
            }
            if told.service != "serving" { left.append("\(node.name) is \(told.service)") }
            let apart = told.peers.filter { !$0.connected || $0.state != .alive }.map(\.name)
            if !apart.isEmpty { left.append("\(node.name) does not see \(apart.joined(separator: ", "))") }
            let hints = told.hints.map(\.count).reduce(0, +)
            if hints > 0 { left.append("\(node.name) keeps \(hints) hints") }
            let lacked = told.exchange["lacked_events"] ?? 0
            if lacked > 0 { left.append("\(node.name) lacks \(lacked) events") }
        }
        return left
    }

    /// When the cluster had healed: no hints, nothing lacking, everybody connected; and still so an interval of adverts
    /// later, which is when this returns.
    @discardableResult
    package func heals(within patience: Duration) async throws -> ContinuousClock.Instant {
        let clock = ContinuousClock()
        let deadline = clock.now + patience
        var calm: ContinuousClock.Instant?
        while true {
            let left = await unhealed()
            if left.isEmpty {
                if let since = calm, clock.now - since > .milliseconds(1_200) { return since }
                calm = calm ?? clock.now
            } else {
                calm = nil
            }
            guard clock.now < deadline else {
                throw CommandFailure(.notAtRest, "not healed in time: \(left.joined(separator: "; "))")
            }
            try await Task.sleep(for: .milliseconds(100))
        }
    }
}
