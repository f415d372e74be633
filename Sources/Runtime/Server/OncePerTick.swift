// What is costly to tell and may be asked for by many at once. Twenty clients that ask for `/stats` without a pause made everybody
// else wait for twenty reports at each turn of the event loop.

import NIOCore

/// A value that is made once for all who ask within one turn of an event loop, and is never older than that. Confined to the loop.
final class OncePerTick<Value>: @unchecked Sendable {
    private let eventLoop: any EventLoop
    private var value: Value?

    init(on eventLoop: any EventLoop) { self.eventLoop = eventLoop }

    func get(_ make: () -> Value) -> Value {
        eventLoop.assertInEventLoop()
        if let value { return value }
        let made = make()
        value = made
        eventLoop.execute { self.value = nil }
        return made
    }
}
