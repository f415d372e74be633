// What the listeners of all nodes tell and ask each other about scripts, addresses and cursors.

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

    func broadcast(about name: ByteBuffer = ByteBuffer()) -> Broadcast { Broadcast(topic: rawValue, name: name) }
}

extension LoopState {
    /// To be called once.
    func answerServerTopics(of node: any NodeGateway, _ statistics: ListenerStatistics) {
        let offer = ClusterMap.Offer(member: node.info.member, port: settings.port).bytes
        node.receiveBroadcasts { [self] broadcast in
            switch ServerTopic(rawValue: broadcast.topic) {
            case .scriptsFlushed:
                scripts.removeAll()
                return nil
            case .whoListens: return statistics.isListening.load(ordering: .relaxed) ? offer : nil
            case .whoKnowsCursor: return cursors.position(named: broadcast.name)
            case nil: return nil
            }
        }
    }
}
