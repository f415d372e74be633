// Error messages quote what a client sent, which may be long or hold line breaks.

import CoteriePrimitives

/// Text from outside as an error shows it: its first 64 characters, control characters replaced.
package func printable(_ text: some StringProtocol) -> String {
    let shown = String(text.prefix(64).unicodeScalars.map { $0.isControl ? "·" : Character($0) })
    return text.count > 64 ? shown + "…" : shown
}
