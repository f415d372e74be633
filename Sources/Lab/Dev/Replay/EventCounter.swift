// A subscriber or a watcher: it sends one request, and counts the events in the endless answer.

import CoterieLoad
import Foundation
import NIOCore
import NIOPosix

/// Confined to its event loop.
final class EventCounter: ChannelInboundHandler, @unchecked Sendable {
    typealias InboundIn = ByteBuffer

    struct Plan: Decodable {
        let port: Int
        let request: Data
        /// Text that shows that the listener is in place, and text that each event has once. Neither may directly follow a part of itself.
        let ready: String
        let event: String
    }

    private let loop: any EventLoop
    private let event: [UInt8]
    private var sought: [UInt8]
    private var matched = 0
    /// -1 until the listener is in place.
    private var events = -1

    private init(_ plan: Plan, on loop: any EventLoop) {
        (self.loop, sought, event) = (loop, Array(plan.ready.utf8), Array(plan.event.utf8))
    }

    static func listening(_ plan: Plan, on loop: any EventLoop) async throws -> EventCounter {
        let counter = EventCounter(plan, on: loop)
        let channel = try await ClientBootstrap(group: loop).channelInitializer { $0.pipeline.addHandler(counter) }
            .connect(host: "127.0.0.1", port: plan.port).get()
        try await channel.writeAndFlush(ByteBuffer(bytes: plan.request))
        try await counter.reach(events: 0)
        return counter
    }

    func reach(events count: Int) async throws {
        let deadline = ContinuousClock.now + .seconds(30)
        while try await loop.submit({ self.events }).get() < count {
            guard ContinuousClock.now < deadline else { throw LoadFailure("timeout", "\(count) events did not come") }
            try await Task.sleep(for: .milliseconds(1))
        }
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        var (sought, matched) = (sought, matched)
        unwrapInboundIn(data).withUnsafeReadableBytes { bytes in
            for byte in bytes {
                matched = byte == sought[matched] ? matched + 1 : byte == sought[0] ? 1 : 0
                if matched == sought.count { (sought, matched, events) = (event, 0, events + 1) }
            }
        }
        (self.sought, self.matched) = (sought, matched)
    }
}
