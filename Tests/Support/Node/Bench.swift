// What a machine needs in order to be tested without a node: a view, a clock, and a record of its effects.

import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieRedisTypes
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire

/// Member 1 of three, each of which owns every key. No event is routed: a test looks at the events, and chooses the next input.
package final class Bench {
    package let view: ClusterView
    package let controlStore = FakeControlStore()
    /// Publishes the view.
    package let control: ControlMachine
    package var now = Now(nanoseconds: 1_000_000_000)
    /// Disk work that has been asked for, and is not done.
    package var diskWork: [DiskWork] = []
    private var effects: [Effect] = []

    package static let peers = [MemberNumber(2), MemberNumber(3)]

    /// Both peers are connected.
    package init(service: Service = .serving, placesRedisBySlot: Bool = false) throws {
        let node = NodeContext(me: MemberNumber(1), nonce: 1, settings: .init(), limits: .init(), types: .standard)
        view = ClusterView(node, layout: try Layout(nodes: 3, placesRedisBySlot: placesRedisBySlot))
        controlStore.service = service
        try controlStore.record([MetadataName.store, MetadataName.round].map { MetadataChange(name: $0, number: 1) })
        control = ControlMachine(view, store: controlStore)
        let inputs: [ControlInput] = [.start, .started] + Self.peers.map { .connected($0, nonce: 1) }
        for input in inputs { run { control.handle(input, $0, &$1) } }
        _ = (control.events.take(), takeEffects())
        controlStore.barriers = []
    }

    package var epoch: Epoch { view.layout.epoch }
    package func group(_ name: String) -> Group { view.layout.group(for: key(name), n: 3) }

    package func pass(_ span: TimeSpan) { now = Now(nanoseconds: (now.monotonic + span).nanoseconds) }

    /// Calls a machine, and keeps its effects.
    package func run(_ call: (Now, inout Effects) -> Void) {
        var new = Effects()
        call(now, &new)
        while let effect = new.next() {
            if case .disk(let work) = effect { diskWork.append(work) } else { effects.append(effect) }
        }
    }

    /// The effects since they were last taken.
    package func takeEffects() -> [Effect] { exchange(&effects, with: []) }
}

extension [Effect] {
    package func messages(to member: MemberNumber) -> [Message] {
        compactMap {
            switch $0 {
            case .send(let message, member), .sendPatiently(let message, member): message
            default: nil
            }
        }
    }

    package var replies: [ClientReply] { compactMap { if case .reply(_, let reply) = $0 { reply } else { nil } } }
}

extension Layout {
    /// The first layout of the members n1, n2 and so on.
    package init(
        nodes: Int, replicas: Int = 3, zones: Int = 1, hosts: Int = 1, types: [BucketType]? = nil,
        placesRedisBySlot: Bool = false
    ) throws {
        let members = (1 ... nodes).map { i in
            let host = hosts == 1 ? "127.0.0.1" : "10.0.0.\(1 + i % hosts)"
            return Member(
                number: MemberNumber(UInt32(i)), name: "n\(i)", zone: "z\(i % zones)",
                peer: Endpoint(host: host, port: 7100 + i), http: Endpoint(host: host, port: 8100 + i))
        }
        var definition = ClusterDefinition(
            name: "test", partitions: 16, replicas: replicas, members: members, bucketTypes: types)
        definition.placesRedisBySlot = placesRedisBySlot
        try self.init(first: definition)
    }
}

extension Now {
    /// A monotonic time, with a wall clock that follows it.
    package init(nanoseconds: Int64) {
        self.init(
            monotonic: Instant(nanoseconds: nanoseconds),
            wall: WallTime(milliseconds: 1_700_000_000_000 + nanoseconds / 1_000_000))
    }
}
