// What is on its way to somebody on the same event loop: the machine's answers, above all. They are handed over outside of it, all of
// a tick at once, since whoever takes one may ask again.

import CoterieGateway
import CoterieTransport
import CoterieWire
import DequeModule
import NIOCore

/// Something that knows whom it is for.
protocol Parcel: Sendable {
    consuming func deliver()
}

/// An answer of the machine, with whoever asked.
enum Answer: Parcel {
    case reply(ClientReply, to: ReplyHandler)
    case listed(ListedPage.Status, to: @Sendable (ListedPage.Status) -> Void)

    consuming func deliver() {
        switch consume self {
        case .reply(let reply, let done): done(reply)
        case .listed(let status, let done): done(status)
        }
    }
}

/// Delivers in order, and in turns with the event loop's other work. Confined to the loop.
final class Outbox<Item: Parcel>: @unchecked Sendable {
    private let eventLoop: any EventLoop
    private let later: YieldQueue
    private var items = UniqueDeque<Item>()
    private var isSet = false

    init(on eventLoop: any EventLoop) {
        self.eventLoop = eventLoop
        later = YieldQueue(on: eventLoop)
    }

    /// Delivers it behind all that this tick brings.
    func add(_ item: consuming Item) {
        items.append(item)
        guard !isSet else { return }
        isSet = true
        eventLoop.execute { self.handOver() }
    }

    /// Delivers them now, unless others wait for their turn.
    func deliver(_ batch: [Item]) {
        for item in batch { items.append(item) }
        guard !isSet else { return }
        isSet = true
        handOver()
    }

    private func handOver(within begun: TimeSlice? = nil) {
        var slice = begun ?? TimeSlice(on: eventLoop)
        // Those that come meanwhile belong to the next tick, and to the same slice: no socket is read between the two.
        var left = items.count
        while left > 0, !slice.isOver(lookingEvery: 4) {
            items.removeFirst().deliver()
            left -= 1
        }
        isSet = !items.isEmpty
        if left > 0 {
            later.runLater { self.handOver() }
        } else if isSet {
            eventLoop.execute { [slice] in self.handOver(within: slice) }
        }
    }
}
