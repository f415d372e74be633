// The change feed of one node (docs/internals/change-feed.md): the polls that it carries, and its answers to those of all nodes.

import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieReplica
import CoterieRing
import CoterieStorage
import CoterieWire

/// An input of `FeedMachine`.
package enum FeedInput {
    case poll(ClientRequest, PollTarget, timeLeft: TimeSpan?)
    /// The same, after `FeedEvent.feedWanted`.
    case firstPoll(ClientRequest, PollTarget, timeLeft: TimeSpan?)
    case query(FeedMessage, from: MemberNumber)
    case reply(FeedMessage, from: MemberNumber)
    /// The member has disconnected, or a query to it has not left.
    case lost(MemberNumber)
    case loaded(UInt64, ReadResult)
    case layoutAdopted
    case timer
    /// The periodic tick, once in `exchangeInterval`.
    case tick
    case stop
}

/// An event of `FeedMachine`.
package enum FeedEvent {
    case toItself(Message)
    case answerOwed(by: MemberNumber)
    /// The bucket's feed is to be switched on, or kept on for longer. The poll comes back afterwards.
    case feedWanted(ClientRequest, PollTarget, timeLeft: TimeSpan?)
}

/// Routes inputs to the two parts that own the state.
package final class FeedMachine: NodePart {
    package let view: ClusterView
    package let events = EventQueue<FeedEvent>()
    private let replica: Replica
    private let polls: Polls
    private let source: FeedSource

    package init(_ view: ClusterView, _ replica: Replica) {
        self.view = view
        self.replica = replica
        polls = Polls(view, replica, events)
        source = FeedSource(view, replica, events)
    }

    package func handle(_ input: FeedInput, _ now: Now, _ effects: inout Effects) {
        switch input {
        case .poll(let request, let target, let timeLeft) where polls.switchesFeedOn(request):
            events.append(.feedWanted(request, target, timeLeft: timeLeft))
        case .poll(let request, let target, let timeLeft), .firstPoll(let request, let target, let timeLeft):
            polls.begin(request, for: target, timeLeft: timeLeft, now, &effects)
        case .query(let query, let member): source.receive(query, from: member, now, &effects)
        case .reply(let reply, let member): polls.receive(reply, from: member, now, &effects)
        case .lost(let member): polls.lose(member, now, &effects)
        case .loaded(let id, let result): source.loaded(result, for: id, now, &effects)
        case .layoutAdopted: polls.followLayout(now, &effects)
        case .timer: polls.timerFired(now, &effects)
        case .tick: replica.store.clocks.stopWatching { view.properties.feed(of: $0)?.isOn != true }
        case .stop: polls.stop(&effects)
        }
    }
}
