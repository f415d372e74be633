// Media types: a stored value's Content-Type, and what an Accept header prefers (RFC 9110, sections 8.3 and 12.5.1).

/// A Content-Type, taken apart into what is kept: the type with its parameters, and the charset by itself.
struct MediaType: Hashable, Sendable {
    /// `type/subtype`, in lower case.
    let essence: String
    /// As it was sent, without the charset: what is stored and sent back.
    let text: String
    /// Empty where none was given.
    let charset: String

    /// nil where it is no `type/subtype`.
    init?(parsing header: String) {
        var parts = header.parts(between: ";")
        guard let first = parts.first, let essence = MediaType.essence(first) else { return nil }
        self.essence = essence
        var charset = ""
        parts.removeAll { part in
            guard let value = part.parameter("charset") else { return false }
            charset = value
            return true
        }
        self.charset = charset
        text = parts.count == 1 ? parts[0] : parts.joined(separator: "; ")
    }

    /// `type/subtype` in lower case; nil where the text is something else.
    static func essence(_ text: String) -> String? {
        var text = text
        let isValid = text.withUTF8 { bytes in
            guard let slash = bytes.firstIndex(of: UInt8(ascii: "/")), slash > 0, slash < bytes.count - 1
            else { return false }
            return bytes[..<slash].allSatisfy(isToken) && bytes[(slash + 1)...].allSatisfy(isToken)
        }
        guard isValid else { return nil }
        return text.utf8.contains { (UInt8(ascii: "A") ... UInt8(ascii: "Z")).contains($0) } ? text.lowercased() : text
    }

    /// A parameter's value as a header has it: a token, or else a quoted string (RFC 9110, section 5.6.6).
    static func quotedIfNeeded(_ value: String) -> String {
        if value.utf8.allSatisfy(isToken) { return value }
        return "\"" + value.unicodeScalars.map { $0 == "\"" || $0 == "\\" ? "\\\($0)" : "\($0)" }.joined() + "\""
    }

    private static func isToken(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "0") ... UInt8(ascii: "9"), UInt8(ascii: "a") ... UInt8(ascii: "z"),
            UInt8(ascii: "A") ... UInt8(ascii: "Z"):
            true
        default: "!#$%&'*+-.^_`|~".utf8.contains(byte)
        }
    }
}

/// What a client can take, by its Accept header.
struct Accept: Hashable, Sendable {
    private struct Range: Hashable, Sendable {
        let type: String
        let subtype: String
        /// Thousandths.
        let quality: Int

        /// How closely it describes a media type: 0 not at all, 3 by name.
        func closeness(_ type: String, _ subtype: String) -> Int {
            if self.type == "*" { return 1 }
            guard self.type == type else { return 0 }
            return self.subtype == "*" ? 2 : self.subtype == subtype ? 3 : 0
        }
    }

    private let ranges: [Range]

    /// Ranges that cannot be read are passed over; where none can be, or there is no header, everything is accepted.
    init(_ header: String?) {
        // What most clients send says no more than no header does.
        guard let header, header != "*/*" else {
            ranges = []
            return
        }
        ranges = header.parts(between: ",").compactMap { item in
            let parts = item.parts(between: ";")
            guard let name = parts.first, let essence = MediaType.essence(name) else { return nil }
            let halves = essence.parts(between: "/")
            let quality = parts.dropFirst().compactMap { $0.parameter("q") }.first.map(Self.quality) ?? 1000
            return Range(type: halves[0], subtype: halves[1], quality: quality)
        }
    }

    /// Whether every media type is acceptable.
    var refusesNothing: Bool {
        ranges.isEmpty || ranges.contains { $0.type == "*" } && ranges.allSatisfy { $0.quality > 0 }
    }

    /// The quality of a media type (`type/subtype`, lower case), in thousandths; 0 is not acceptable.
    func quality(of essence: String) -> Int {
        if ranges.isEmpty { return 1000 }
        let halves = essence.parts(between: "/")
        guard halves.count == 2 else { return 1000 }
        var best = (closeness: 0, quality: 0)
        for range in ranges {
            let closeness = range.closeness(halves[0], halves[1])
            if closeness > best.closeness { best = (closeness, range.quality) }
        }
        return best.quality
    }

    /// The best acceptable of what is offered, the first among equals; nil where none is.
    func choose(_ offered: [String]) -> String? {
        var best: (essence: String, quality: Int)?
        for essence in offered {
            let quality = quality(of: essence)
            if quality > (best?.quality ?? 0) { best = (essence, quality) }
        }
        return best?.essence
    }

    /// Whether errors are JSON: it is named and nothing else is wanted as much. Weaker mentions do not count: Riak's Ruby client sends
    /// `multipart/mixed, application/json;q=0.7, */*;q=0.5` and expects plain text.
    var prefersJSON: Bool {
        let isJSON = { (range: Range) in
            range.type == "application"
                && ["json", "problem+json", ObjectJSON.subtype].contains(range.subtype)
        }
        guard let json = ranges.filter(isJSON).map(\.quality).max(), json > 0 else { return false }
        return ranges.allSatisfy { isJSON($0) || $0.quality < json }
    }

    /// Whether the envelope (`ObjectJSON`) is named, and nothing else is wanted more. A wildcard never selects it.
    var prefersEnvelope: Bool {
        let named = ranges.first { $0.type == "application" && $0.subtype == ObjectJSON.subtype }
        guard let quality = named?.quality, quality > 0 else { return false }
        return ranges.allSatisfy { $0.quality <= quality }
    }

    /// Whether HTML is named.
    var namesHTML: Bool { ranges.contains { $0.type == "text" && $0.subtype == "html" && $0.quality > 0 } }

    /// `0`, `0.5`, `1.000` as thousandths; what cannot be read is 1000.
    private static func quality(_ text: String) -> Int {
        let parts = text.split(separator: ".", maxSplits: 1, omittingEmptySubsequences: false)
        guard let whole = parts.first.flatMap({ Int($0) }), (0 ... 1).contains(whole) else { return 1000 }
        guard parts.count == 2, whole == 0 else { return whole * 1000 }
        let digits = (parts[1] + "000").prefix(3)
        guard digits.utf8.allSatisfy({ (UInt8(ascii: "0") ... UInt8(ascii: "9")).contains($0) }) else { return 1000 }
        return Int(digits) ?? 1000
    }
}

extension StringProtocol {
    /// The parts between separators that stand neither within quotes nor within `<…>`, trimmed; empty ones are left out.
    /// The separator is ASCII.
    func parts(between separator: Unicode.Scalar) -> [String] {
        var text = String(self)
        return text.withUTF8 { bytes in
            var parts: [String] = []
            var start = 0
            func endPart(at end: Int) {
                let part = Self.trimmed(bytes[start ..< end])
                if !part.isEmpty { parts.append(part) }
                start = end + 1
            }
            var (isQuoted, isBracketed, isEscaped) = (false, false, false)
            for (index, byte) in bytes.enumerated() {
                if isEscaped {
                    isEscaped = false
                } else if isQuoted {
                    isEscaped = byte == UInt8(ascii: "\\")
                    isQuoted = byte != UInt8(ascii: "\"")
                } else if isBracketed {
                    isBracketed = byte != UInt8(ascii: ">")
                } else if byte == UInt8(ascii: separator) {
                    endPart(at: index)
                } else {
                    isQuoted = byte == UInt8(ascii: "\"")
                    isBracketed = byte == UInt8(ascii: "<")
                }
            }
            endPart(at: bytes.count)
            return parts
        }
    }

    /// Without spaces and tabs at both ends.
    func trimmed() -> String {
        var text = String(self)
        return text.withUTF8 { Self.trimmed($0[...]) }
    }

    private static func trimmed(_ bytes: Slice<UnsafeBufferPointer<UInt8>>) -> String {
        let isText = { (byte: UInt8) in byte != UInt8(ascii: " ") && byte != UInt8(ascii: "\t") }
        guard let first = bytes.firstIndex(where: isText), let last = bytes.lastIndex(where: isText) else { return "" }
        return String(decoding: UnsafeBufferPointer(rebasing: bytes[first ... last]), as: UTF8.self)
    }

    /// The value of `name=value` or `name="value"`, the name in any case; nil where it is another parameter.
    func parameter(_ name: String) -> String? {
        guard utf8.contains(UInt8(ascii: "=")), let equals = firstIndex(of: "="),
            self[..<equals].trimmed().lowercased() == name
        else { return nil }
        let value = self[index(after: equals)...].trimmed()
        guard value.count >= 2, value.hasPrefix("\""), value.hasSuffix("\"") else { return value }
        var rest = value.unicodeScalars.dropFirst().dropLast()
        var unquoted = ""
        while let scalar = rest.popFirst() {
            unquoted.unicodeScalars.append(scalar == "\\" ? rest.popFirst() ?? scalar : scalar)
        }
        return unquoted
    }
}
