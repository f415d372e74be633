// Three nodes' machines joined in place: what a request takes them, without sockets, clocks and waiting.

import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieSimulation
import CoterieStorage
import CoterieWire
import NIOCore

/// Machines over log engines on disks in memory. Every message goes through the production codec; each round is one tick of
/// every node. No timer ever fires.
final class MachineCircle {
    private struct Node {
        let machine: NodeMachine
        let disk: SimulatedDisk
        var inbox: [Input] = []
        /// Bytes for each other node.
        var outboxes: [ByteBuffer]
    }

    private var nodes: [Node] = []
    private var effects = Effects()
    private var now: Int64 = 1_000_000_000
    private var tokens: UInt64 = 0
    private(set) var replies: [ClientReply] = []

    /// Three nodes that serve.
    init() throws {
        let members = (1 ... 3).map { number in
            Member(
                number: MemberNumber(UInt32(number)), name: "n\(number)",
                peer: Endpoint(host: "127.0.0.1", port: 7100 + number),
                http: Endpoint(host: "127.0.0.1", port: 8100 + number))
        }
        let layout = try Layout(first: ClusterDefinition(name: "circle", members: members))
        for member in members {
            let disk = SimulatedDisk(seed: 1)
            let engine = try LogEngine.open(disk: disk)
            let birth = NodeMachine.Configuration(
                member: member.number, nonce: UInt64(member.number.rawValue) << 32 | 1, layout: layout)
            nodes.append(
                Node(
                    machine: NodeMachine(birth, engine: engine), disk: disk,
                    outboxes: Array(repeating: ByteBuffer(), count: members.count)))
        }
        for place in nodes.indices {
            nodes[place].inbox.append(.start)
            for (other, member) in members.enumerated() where other != place {
                nodes[place].inbox.append(
                    .memberConnected(member.number, nonce: UInt64(member.number.rawValue) << 32 | 1))
            }
        }
        settle()
        precondition(nodes.allSatisfy { $0.machine.isServing }, "a first start needs no timer")
    }

    /// Has the first node carry these requests side by side; what it answers is in `replies`, in the order of the answers.
    func perform(_ requests: [ClientRequest]) {
        replies.removeAll(keepingCapacity: true)
        for request in requests {
            tokens += 1
            nodes[0].inbox.append(.client(ReplyToken(rawValue: tokens), request))
        }
        settle()
        precondition(replies.count == requests.count, "\(requests.count) requests, \(replies.count) answers")
    }

    /// Rounds, until nothing is on its way.
    private func settle() {
        while nodes.contains(where: { !$0.inbox.isEmpty }) {
            now += 100_000
            for place in nodes.indices where !nodes[place].inbox.isEmpty { tick(place) }
            for place in nodes.indices { deliver(from: place) }
        }
    }

    private func tick(_ place: Int) {
        var inputs: [Input] = []
        swap(&inputs, &nodes[place].inbox)
        for input in inputs { handle(input, place) }
        handle(.tickEnded, place)
    }

    private func handle(_ input: Input, _ place: Int) {
        let now = Now(
            monotonic: Instant(nanoseconds: now), wall: WallTime(milliseconds: 1_700_000_000_000 + now / 1_000_000))
        nodes[place].machine.handle(input, at: now, into: &effects)
        while let effect = effects.next() { perform(effect, place) }
    }

    private func perform(_ effect: Effect, _ place: Int) {
        switch effect {
        case .send(let message, let member), .sendPatiently(let message, let member):
            message.encode(into: &nodes[place].outboxes[Int(member.rawValue) - 1])
        case .disk(let work): nodes[place].inbox.append(.disk(work.perform(on: nodes[place].disk)))
        case .reply(_, let reply): replies.append(reply)
        case .deferred(let request): nodes[place].inbox.append(request.admitted())
        case .answer, .listed, .setTimer, .cancelTimer, .note, .adopt, .stopped: break
        }
    }

    private func deliver(from place: Int) {
        let sender = MemberNumber(UInt32(place + 1))
        for other in nodes.indices where nodes[place].outboxes[other].readableBytes > 0 {
            var decoder = FrameDecoder(maxFrameBytes: 1 << 24)
            decoder.append(nodes[place].outboxes[other])
            nodes[place].outboxes[other] = ByteBuffer()
            do {
                while let frame = try decoder.next() {
                    nodes[other].inbox.append(.peer(try Message.decode(frame), from: sender))
                }
            } catch {
                preconditionFailure("a node cannot read what another wrote: \(error)")
            }
        }
    }
}
