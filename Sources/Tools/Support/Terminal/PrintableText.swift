// Keys, names and values come from users, and may hold characters that a terminal or a log parser would obey.
// They are shown as the escapes of JSON, so escaping a line of JSON leaves its value unchanged.

import CoteriePrimitives

extension Unicode.Scalar {
    fileprivate var escaped: String {
        switch self {
        case "\n": return "\\n"
        case "\r": return "\\r"
        case "\t": return "\\t"
        default: return "\\u" + String(0x10000 + value, radix: 16).dropFirst()
        }
    }
}

// These work on scalars: a quote that is followed by a combining mark is no `Character` equal to a quote.
extension String {
    package var hasControls: Bool { unicodeScalars.contains(where: \.isControl) }

    /// The text on one line, with every control character escaped. Apply it where users' text joins other text.
    package var printable: String { escapingControls() }

    /// The text in double quotes, as JSON and logfmt read it.
    package var quoted: String {
        var text = ""
        for scalar in unicodeScalars {
            if scalar == "\"" || scalar == "\\" { text += "\\" }
            text.unicodeScalars.append(scalar)
        }
        return "\"\(text.printable)\""
    }

    /// The text as one word of a shell command.
    package var shellQuoted: String {
        let isPlain = unicodeScalars.allSatisfy {
            $0.isASCII && ($0.properties.isAlphabetic || "0123456789/.-_:".unicodeScalars.contains($0))
        }
        if isPlain, !isEmpty { return self }
        let parts = unicodeScalars.map { scalar in
            if scalar == "'" { return "'\\''" }
            guard scalar.isControl else { return String(scalar) }
            let bytes = scalar.utf8.map { "\\x" + String(0x100 + Int($0), radix: 16).dropFirst() }
            return "'$'\(bytes.joined())''"
        }
        return "'\(parts.joined())'"
    }

    /// - Parameters:
    ///   - keepingLayout: leave newlines and tabs as they are.
    ///   - keepingStyles: leave the sequences that `Output.styled` makes as they are.
    package func escapingControls(keepingLayout: Bool = false, keepingStyles: Bool = false) -> String {
        guard hasControls else { return self }
        var text = ""
        var rest = unicodeScalars[...]
        while let scalar = rest.popFirst() {
            let isKept =
                !scalar.isControl || keepingLayout && (scalar == "\n" || scalar == "\t")
                || keepingStyles && scalar == "\u{1B}" && rest.first == "["
                    && rest.dropFirst().first { $0 != ";" && !("0" ... "9").contains($0) } == "m"
            if isKept { text.unicodeScalars.append(scalar) } else { text += scalar.escaped }
        }
        return text
    }
}
