// A subscriber or a watcher: it sends one request, and counts the events in the endless answer.

import Foundation

final class Listener {
    let connection: Connection
    private(set) var isReady = false
    private(set) var events = 0
    private let ready: [UInt8]
    private let event: [UInt8]

    init(_ plan: Plan.Listener) throws {
        connection = try Connection(port: plan.port)
        connection.output += plan.request
        (ready, event) = (Array(plan.ready.utf8), Array(plan.event.utf8))
    }

    func takeEvents() {
        while skip(past: isReady ? event : ready) {
            if isReady { events += 1 }
            isReady = true
        }
    }

    private func skip(past text: [UInt8]) -> Bool {
        let bytes = connection.received
        var offset = 0
        while offset + text.count <= bytes.count, let start = bytes.baseAddress {
            guard let found = memchr(start + offset, Int32(text[0]), bytes.count - text.count + 1 - offset) else {
                break
            }
            offset = start.distance(to: found) + 1
            guard memcmp(found, text, text.count) == 0 else { continue }
            connection.consume(offset - 1 + text.count)
            return true
        }
        // The rest may be the beginning of the text.
        connection.consume(max(0, bytes.count - text.count))
        return false
    }
}
