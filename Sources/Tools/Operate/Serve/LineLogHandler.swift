// Log lines to standard error: for people on a terminal, for machines elsewhere. One line an event, one write a line.

import CoterieCommandSupport
import CoteriePrimitives
import CoterieServer
import Foundation
import Logging
import Synchronization

/// A swift-log handler that writes `text`, `logfmt` or `json` lines.
struct LineLogHandler: LogHandler {
    /// Loggers are values, and a node has many copies of its own.
    private final class SharedLevel: Sendable {
        let level: Mutex<Logger.Level>

        init(_ level: Logger.Level) { self.level = Mutex(level) }
    }

    var metadata: Logger.Metadata = [:]
    var metadataProvider: Logger.MetadataProvider?
    private let shared: SharedLevel
    /// Of a copy that was given a level of its own.
    private var ownLevel: Logger.Level?
    private let format: NodeSettings.LogFormat
    private let output: Output
    private let now: @Sendable () -> Date

    /// `auto` becomes `text` on a terminal and `logfmt` elsewhere.
    init(
        level: Logger.Level, format: NodeSettings.LogFormat, output: Output = .error,
        now: @escaping @Sendable () -> Date = { Date() }
    ) {
        shared = SharedLevel(level)
        self.format = format == .auto ? (output.isTerminal ? .text : .logfmt) : format
        self.output = output
        self.now = now
    }

    var logLevel: Logger.Level {
        get { ownLevel ?? shared.level.withLock { $0 } }
        set { ownLevel = newValue }
    }

    /// Changes the level of all copies that have none of their own.
    func setSharedLevel(_ level: Logger.Level) { shared.level.withLock { $0 = level } }

    subscript(metadataKey key: String) -> Logger.Metadata.Value? {
        get { metadata[key] }
        set { metadata[key] = newValue }
    }

    func log(event: LogEvent) {
        var fields = metadata
        if let provided = metadataProvider?.get() { fields.merge(provided) { $1 } }
        if let own = event.metadata { fields.merge(own) { $1 } }
        let pairs = fields.sorted { $0.key < $1.key }.map { ($0.key, "\($0.value)") }
        output.line(line(level: event.level, message: event.message.description, fields: pairs))
    }

    /// One line without its end.
    func line(level: Logger.Level, message: String, fields: [(String, String)]) -> String {
        let time = Self.timestamp(now())
        switch format {
        case .auto, .text:
            let tail = fields.map { " " + output.styled("\($0.0)=", .dim) + Self.logfmt($0.1) }.joined()
            let name = level.rawValue.uppercased().padding(toLength: 8, withPad: " ", startingAt: 0)
            return "\(output.styled(String(time.dropFirst(11).dropLast()), .dim)) "
                + "\(output.styled(name, Self.style(of: level))) \(message.printable)\(tail)"
        case .logfmt:
            let tail = fields.map { " \($0.0)=\(Self.logfmt($0.1))" }.joined()
            return "time=\(time) level=\(level.rawValue) msg=\(Self.logfmt(message))\(tail)"
        case .json:
            let pairs = [("time", time), ("level", level.rawValue), ("msg", message)] + fields
            return "{" + pairs.map { "\($0.0.quoted):\($0.1.quoted)" }.joined(separator: ",") + "}"
        }
    }

    private static func style(of level: Logger.Level) -> Output.Style {
        switch level {
        case .trace, .debug: .dim
        case .info, .notice: .green
        case .warning: .yellow
        case .error, .critical: .red
        }
    }

    /// UTC with milliseconds: `2026-01-31T23:59:59.999Z`.
    static func timestamp(_ date: Date) -> String {
        let milliseconds = Int64((date.timeIntervalSince1970 * 1_000).rounded(.down))
        var seconds = time_t(milliseconds / 1_000)
        var parts = tm()
        gmtime_r(&seconds, &parts)
        func two(_ number: Int32) -> String { number < 10 ? "0\(number)" : "\(number)" }
        let fraction = String(1_000 + milliseconds % 1_000).dropFirst()
        return "\(1900 + parts.tm_year)-\(two(parts.tm_mon + 1))-\(two(parts.tm_mday))T"
            + "\(two(parts.tm_hour)):\(two(parts.tm_min)):\(two(parts.tm_sec)).\(fraction)Z"
    }

    /// Quoted where a parser could take part of it for another field.
    private static func logfmt(_ text: String) -> String {
        let isBare = text.unicodeScalars.allSatisfy {
            !$0.isControl && !$0.properties.isWhitespace && $0 != "\"" && $0 != "=" && $0 != "\\"
        }
        return isBare && !text.isEmpty ? text : text.quoted
    }
}
