// What the listeners of all nodes tell and ask each other about scripts, addresses and cursors, and what they ask the replicas.

import CoterieGateway
import CoteriePrimitives
import CoterieWire
import NIOCore
import Synchronization

/// Topics of broadcasts. Those below 16 belong to pub/sub and blocking commands.
enum ServerTopic: UInt8 {
    case scriptsFlushed = 16
    /// Answered with a `ClusterMap.Offer`.
    case whoListens = 17
    /// The name is that of a position in `ScanCursors`. Answered with the position.
    case whoKnowsCursor = 18
    /// The name is a `CopyQuestion`. A `ReplicaInventory` answers this topic and the next.
    case whoHasWrites = 19
    case whatExpires = 20

    func broadcast(about name: ByteBuffer = ByteBuffer()) -> Broadcast { Broadcast(topic: rawValue, name: name) }
}

extension LoopState {
    /// To be called once.
    func answerServerTopics(of node: any NodeGateway, _ statistics: ListenerStatistics) {
        let member = node.info.member
        self.member = member
        node.receiveBroadcasts { [self] broadcast in
            switch ServerTopic(rawValue: broadcast.topic) {
            case .scriptsFlushed:
                scripts.removeAll()
                return nil
            case .whoListens:
                let port = statistics.clusterPort.load(ordering: .relaxed)
                guard port > 0, statistics.isListening.load(ordering: .relaxed) else { return nil }
                return ClusterMap.Offer(member: member, port: port).bytes
            case .whoKnowsCursor: return cursors.position(named: broadcast.name)
            case .whoHasWrites, .whatExpires, nil: return nil
            }
        }
    }
}
