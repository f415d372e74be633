// A peer with a wrong certificate dials several times a second, for ever. Its refusal is logged once a minute.

import Logging
import NIOCore
import Synchronization

/// Logs connections that were refused before anybody tried to log in. Any thread.
public final class RefusalLog: Sendable {
    private let logger: Logger
    private let recent = Mutex<(lines: Set<[String]>, until: NIODeadline)>(([], .distantPast))

    private static let linesPerMinute = 256

    public init(logger: Logger) { self.logger = logger }

    public func report(_ reason: String, from host: String) {
        let isNews = recent.withLock { recent in
            let now = NIODeadline.now()
            if now >= recent.until { recent = ([], now + .minutes(1)) }
            return recent.lines.count < Self.linesPerMinute && recent.lines.insert([host, reason]).inserted
        }
        if isNews { logger.warning("refused a connection", metadata: ["from": "\(host)", "reason": "\(reason)"]) }
    }
}
