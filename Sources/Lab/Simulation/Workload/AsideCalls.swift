// The requests of a workload that runs beside a plan's own, each to a node that is drawn at random.

import CoteriePrimitives
import CoterieNodeMachine
import CoterieWire

/// Owns the calls that wait for their answer.
final class AsideCalls {
    private let world: World
    private var draws: SeededGenerator
    private var calls: [(token: ReplyToken, then: (ClientReply?) -> Void)] = []

    init(in world: World, _ draws: SeededGenerator) {
        (self.world, self.draws) = (world, draws)
        world.asideReplies = [:]
    }

    var hasReplies: Bool { world.asideReplies?.isEmpty == false }

    /// - Parameter then: gets nil if the node has gone.
    func ask(_ input: (ReplyToken, SimulatedNode) -> Input, then: @escaping (ClientReply?) -> Void) {
        guard let node = draws.pick(world.members.filter { $0.state == .up }) else { return then(nil) }
        var asked: ReplyToken?
        world.callDoor(of: node, as: .aside(node: node.index)) { token in
            asked = token
            return input(token, node)
        }
        if let asked { calls.append((asked, then)) } else { then(nil) }
    }

    /// Ends the calls that were answered, or whose node has gone.
    func deliver() {
        let (replies, ended) = (world.asideReplies ?? [:], calls.filter { world.doorCalls[$0.token] == nil })
        world.asideReplies = [:]
        calls.removeAll { call in ended.contains { $0.token == call.token } }
        for call in ended { call.then(replies[call.token]) }
    }
}
