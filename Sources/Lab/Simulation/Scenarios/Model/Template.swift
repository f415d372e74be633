// The texts of a scenario, with variables (`$keys`), arithmetic (`$(n % 10 + 1)`) and repetitions (`<<500|job$i>>`).
// The reader fills in parameters, and a play the rest, so whatever is not known stays as it is written.

/// Fills in a text.
public struct Template: Sendable {
    private typealias Bytes = ArraySlice<UInt8>

    private static let mostRepetitions = 100_000_000

    public var values: [String: String]
    /// The round `n`, from which a repetition counts: its `$i` goes on where the last round's stopped. Nil: they are left alone.
    public var round: Int? {
        didSet { values["n"] = round.map(String.init) }
    }

    public init(_ values: [String: String] = [:]) { self.values = values }

    public func fill(_ text: String) -> String {
        var output: [UInt8] = []
        fill(Array(text.utf8)[...], into: &output)
        return String(decoding: output, as: UTF8.self)
    }

    /// Without a fraction if it has none, and otherwise with up to three decimals.
    public static func text(of number: Double) -> String {
        let rounded = (number * 1_000).rounded() / 1_000
        return Int(exactly: number).map(String.init) ?? Int(exactly: rounded).map(String.init) ?? "\(rounded)"
    }

    private func fill(_ text: Bytes) -> String { fill(String(decoding: text, as: UTF8.self)) }

    private func fill(_ text: Bytes, into output: inout [UInt8]) {
        var rest = text
        while let byte = rest.first {
            if byte == UInt8(ascii: "$"), let end = variable(rest, into: &output) ?? arithmetic(rest, into: &output) {
                rest = rest[end...]
            } else if byte == UInt8(ascii: "<"), let end = repetition(rest, into: &output) {
                rest = rest[end...]
            } else {
                output.append(rest.removeFirst())
            }
        }
    }

    // Each of these returns the index behind what it has replaced, or nil if the text does not begin with its form.

    private func variable(_ text: Bytes, into output: inout [UInt8]) -> Int? {
        let name = text.dropFirst().prefix { byte in
            let character = Character(Unicode.Scalar(byte))
            return character.isASCII && (character.isLetter || character.isNumber || character == "_")
        }
        guard let value = values[String(decoding: name, as: UTF8.self)] else { return nil }
        output += value.utf8
        return name.endIndex
    }

    private func arithmetic(_ text: Bytes, into output: inout [UInt8]) -> Int? {
        guard text.starts(with: "$(".utf8) else { return nil }
        var depth = 0
        let close = text.dropFirst().firstIndex { byte in
            depth += byte == UInt8(ascii: "(") ? 1 : byte == UInt8(ascii: ")") ? -1 : 0
            return depth == 0
        }
        guard let close else { return nil }
        let written = fill(text[text.startIndex + 2 ..< close]).split(separator: " ").map(String.init)
        let words = written.map { values[$0] ?? $0 }
        let result = Self.evaluate(words).map(Self.text) ?? (written.count == 1 ? values[written[0]] : nil)
        output += (result ?? "$(\(words.joined(separator: " ")))").utf8
        return close + 1
    }

    /// From left to right.
    private static func evaluate(_ words: [String]) -> Double? {
        guard words.count % 2 == 1, var result = Double(words[0]) else { return nil }
        for index in stride(from: 1, to: words.count, by: 2) {
            guard let operand = Double(words[index + 1]) else { return nil }
            switch words[index] {
            case "+": result += operand
            case "-": result -= operand
            case "*": result *= operand
            case "/": result /= operand
            case "//": result = (result / operand).rounded(.down)
            case "%": result.formTruncatingRemainder(dividingBy: operand)
            case ">=": result = result >= operand ? 1 : 0
            default: return nil
            }
        }
        return result.isFinite ? result : nil
    }

    /// `<<3|x>>` joins with spaces, `<<3,|x>>` with commas, and `<<3;|x>>` with line breaks.
    private func repetition(_ text: Bytes, into output: inout [UInt8]) -> Int? {
        guard let round, text.starts(with: "<<".utf8), let bar = text.firstIndex(of: UInt8(ascii: "|")),
            let close = text[bar...].indices.first(where: { text[$0...].starts(with: ">>".utf8) })
        else { return nil }
        let head = fill(text[text.startIndex + 2 ..< bar])
        let separator = head.last == "," ? "," : head.last == ";" ? "\n" : " "
        guard let count = Int(separator == " " ? head[...] : head.dropLast()),
            (0 ... Self.mostRepetitions).contains(count)
        else { return nil }
        var inner = self
        for index in 0 ..< count {
            if index > 0 { output += separator.utf8 }
            inner.values["i"] = String(round * count + index)
            inner.fill(text[bar + 1 ..< close], into: &output)
        }
        return close + 2
    }
}
