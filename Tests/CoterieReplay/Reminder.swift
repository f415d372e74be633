// The connection that sends a plan's `reminder`.

import Foundation

final class Reminder {
    let connection: Connection
    private let request: Data
    private var missingReplies = 0

    init(_ request: Data, port: UInt16) throws {
        self.request = request
        connection = try Connection(port: port)
    }

    var isDue: Bool { missingReplies == 0 }

    func send() throws {
        connection.output += request
        missingReplies = 2
        try connection.flush()
    }

    func takeReplies() throws {
        while let reply = try connection.nextReply(in: .resp) {
            missingReplies -= 1
            connection.consume(reply.length)
        }
    }
}
