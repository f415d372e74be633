// What the caller asks for, and what it is told.

import Foundation

struct Plan: Decodable {
    let wire: Wire
    /// Each connection sends these in turn.
    let templates: [Template]
    /// Whether all templates of a turn use the same key and serial number.
    let sharesKey: Bool
    /// Requests that a connection sends before it waits for their replies.
    let pipeline: Int
    /// Follows each pipeline that has a write, has one reply, and does not count as a request.
    let afterWrites: Data?
    /// Sent on a further connection whenever no reply has come for a millisecond. It has two replies.
    let reminder: Data?
    /// Sent once on each connection, before the measurement.
    let greeting: Data
    let greetingReplies: Int
    let connections: Int
    let nodes: [Node]
    let listeners: [Listener]
    let keys: Int
    let elements: Int
    let firstSerial: Int
    /// Nil: every template is sent once for every key.
    let seconds: Double?

    struct Node: Decodable {
        let port: UInt16
        /// The keys that are sent to this node, as 32-bit numbers in the machine's byte order. Nil: all.
        let keys: Data?
    }

    /// A subscriber or watcher, which must get one event for each request.
    struct Listener: Decodable {
        let port: UInt16
        let request: Data
        /// Text that shows that the listener is in place.
        let ready: String
        /// Text that each event has once.
        let event: String
    }
}

/// A request without its frame, with holes for numbers.
struct Template: Decodable {
    let bytes: Data
    let holes: [Hole]
    let replies: Int
    let writes: Bool
    /// Where the causal context of the connection's last reply goes.
    let contextOffset: Int?

    struct Hole: Decodable {
        let offset: Int
        let kind: Kind
    }

    enum Kind: String, Decodable {
        /// Ten digits each. `other` is a further key.
        case key, other, element, serial
        /// The serial number and its negative, as zigzag varints of five bytes.
        case rising, falling
    }
}

struct Outcome: Encodable {
    var requests = 0
    var seconds = 0.0
    /// Of a whole pipeline.
    var p99Milliseconds = 0.0
    var clientSeconds = 0.0
    var nextSerial = 0
}

struct Failure: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
    init(call: String) { description = "\(call): \(String(cString: strerror(errno)))" }
}
