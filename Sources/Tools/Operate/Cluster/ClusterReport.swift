// What `coterie cluster status` knows: the layout, one node's view, and what each member says of itself.

import CoterieAPI
import CoterieCommandSupport
import CoterieRing
import CoterieTransport
import NIOCore

/// The answer of `coterie cluster status --json`.
struct ClusterReport: Codable, Hashable, Sendable {
    var layout: LayoutDescription
    /// Of the node that was asked.
    var status: NodeStatus
    /// In the layout's order.
    var members: [Member]

    /// One member of the layout.
    struct Member: Codable, Hashable, Sendable {
        var name: String
        /// As the node that was asked sees it; itself it sees alive.
        var state: NodeStatus.Peer.State
        var sinceMilliseconds: Int64
        /// Why it is seen so; absent: since the start of the node that was asked.
        var because: String?
        /// How the others see it that do not see it so, by their names.
        var otherwise: [String: NodeStatus.Peer.State]
        /// What it says of itself; absent where it does not answer.
        var status: NodeStatus?
    }

    /// Puts the report together from one node's account and those of the others that answered.
    init(layout: LayoutDescription, status: NodeStatus, others: [NodeStatus]) {
        self.layout = layout
        self.status = status
        var answers = Dictionary(others.map { ($0.node, $0) }) { first, _ in first }
        answers[status.node] = status
        members = layout.members.map { member in
            let peer = status.peers.first { $0.name == member.name }
            let state = member.name == status.node ? .alive : peer?.state ?? .dead
            var otherwise: [String: NodeStatus.Peer.State] = [:]
            for (name, answer) in answers where name != member.name && name != status.node {
                let seen = answer.peers.first { $0.name == member.name }?.state
                if let seen, seen != state { otherwise[name] = seen }
            }
            return Member(
                name: member.name, state: state,
                sinceMilliseconds: peer?.sinceMilliseconds ?? status.uptimeMilliseconds, because: peer?.because,
                otherwise: otherwise, status: answers[member.name])
        }
    }

    /// What the other members say of themselves, those that answer in time.
    static func ask(
        _ layout: LayoutDescription, but asked: String, security: ClientSecurity,
        timeout: TimeAmount = .milliseconds(1_000)
    ) async -> [NodeStatus] {
        await withTaskGroup(of: NodeStatus?.self) { group in
            for member in layout.members where member.name != asked {
                group.addTask { await status(of: member, in: layout, timeout, security) }
            }
            var answers: [NodeStatus] = []
            for await status in group { if let status { answers.append(status) } }
            return answers.sorted { $0.number < $1.number }
        }
    }

    /// What these members say of themselves, those that answer in time: one is asked after another. Nodes that share a machine would all
    /// answer at once else, again and again, and requests would wait for that.
    static func ask(_ names: Set<String>, of layout: LayoutDescription, security: ClientSecurity) async -> [NodeStatus]
    {
        var answers: [NodeStatus] = []
        for member in layout.members where names.contains(member.name) {
            if let status = await status(of: member, in: layout, .milliseconds(500), security) {
                answers.append(status)
            }
        }
        return answers
    }

    private static func status(
        of member: LayoutDescription.Member, in layout: LayoutDescription, _ timeout: TimeAmount,
        _ security: ClientSecurity
    ) async -> NodeStatus? {
        guard let endpoint = try? Endpoint.parse(member.http),
            let status = try? await AdminClient.status(at: endpoint, timeout: timeout, security: security)
        else { return nil }
        // Another cluster's node may listen there.
        return status.node == member.name && status.cluster == layout.cluster ? status : nil
    }
}
