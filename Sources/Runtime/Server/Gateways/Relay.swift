// The way from one event loop to another. All that a tick brings goes in one piece, so that the other loop's queue is locked and its
// thread is woken once for a tick, not once for a request.

import NIOCore

/// Carries items in one direction, in order. Confined to the loop that they come from.
final class Relay<Item: Parcel>: @unchecked Sendable {
    private let source: any EventLoop
    private let target: any EventLoop
    /// The target's.
    private let outbox: Outbox<Item>
    private var items: [Item] = []

    init(from source: any EventLoop, to target: any EventLoop) {
        self.source = source
        self.target = target
        outbox = Outbox(on: target)
    }

    /// It leaves at the end of this tick, and is delivered on the other loop.
    func add(_ item: consuming Item) {
        source.assertInEventLoop()
        if items.isEmpty { source.execute { self.send() } }
        items.append(item)
    }

    private func send() {
        let batch = exchange(&items, with: [])
        target.execute { [outbox] in outbox.deliver(batch) }
    }
}
