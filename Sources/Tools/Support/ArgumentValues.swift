// Values that the options of many commands take.

import ArgumentParser
import CoterieConfig
import CoteriePrimitives
import CoterieRing
import CoterieWire

/// A quorum on the command line.
package struct QuorumFlag: ExpressibleByArgument, Hashable, Sendable {
    package let quorum: Quorum

    package init(quorum: Quorum) { self.quorum = quorum }

    package init?(argument: String) {
        guard let quorum = Quorum(parsing: argument) else { return nil }
        self.quorum = quorum
    }

    package var defaultValueDescription: String { quorum.description }
    package static var allValueStrings: [String] { ["one", "quorum", "local_quorum", "all", "0 … n"] }
    package static var defaultCompletionKind: CompletionKind { .list(["one", "quorum", "local_quorum", "all"]) }
}

/// A length of time on the command line.
package struct TimeFlag: ExpressibleByArgument, Hashable, Sendable, CustomStringConvertible {
    package let span: TimeSpan

    package init(span: TimeSpan) { self.span = span }

    package init?(argument: String) {
        // Milliseconds where no unit is given, as everywhere in HTTP's parameters.
        if let milliseconds = Int64(argument), milliseconds < 1 << 40 {
            span = .milliseconds(milliseconds)
        } else if let parsed = try? SettingText.span(argument) {
            span = parsed
        } else {
            return nil
        }
    }

    package var description: String { SettingText.text(of: span) }
    package var defaultValueDescription: String { description }
}
