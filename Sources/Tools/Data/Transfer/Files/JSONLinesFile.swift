// Reads JSON Lines piece by piece, so that memory holds the longest line and not the file.

import CoterieCommandSupport
import CoterieConfig
import CoteriePrimitives
import NIOCore

struct JSONLinesFile: RowSource {
    private let name: String
    private let shape: RowShape
    private let text: InputText
    /// The line that has begun.
    private var pending: [UInt8] = []
    private var number = 0
    private var hasRows = false
    private var isAtEnd = false

    init(_ input: InputFile, _ shape: RowShape) throws(CommandFailure) {
        (name, self.shape, text) = (input.name.printable, shape, try InputText(input))
    }

    mutating func next() throws -> [Row]? {
        guard !isAtEnd else { return nil }
        let read = try text.next()
        let piece = read ?? [UInt8(ascii: "\n")]
        isAtEnd = read == nil
        var rows: [Row] = []
        var rest = piece[...]
        while let end = rest.firstIndex(of: UInt8(ascii: "\n")) {
            pending += rest[..<end]
            rest = rest[(end + 1)...]
            if let row = try endLine() { rows.append(row) }
        }
        pending += rest
        guard pending.count <= InputFile.mostRowBytes else {
            let limit = SettingText.text(ofSize: InputFile.mostRowBytes)
            throw CommandFailure(.badData, "\(name):\(number + 1): the line is longer than the limit of \(limit)")
        }
        return rows
    }

    /// One message for a file that is one JSON value on many lines. Some of those lines could pass for rows.
    private func checkFirst(_ line: ByteBuffer) throws(CommandFailure) {
        let signs = line.readableBytesView.drop { " \t".utf8.contains($0) }
        let cause: String
        if signs.first == UInt8(ascii: "["), signs.last != UInt8(ascii: "]") {
            cause = "is a JSON array; \(JSONLines.rule): \(JSONLines.arrayAdvice)"
        } else if signs.elementsEqual("{".utf8) {
            cause = "has JSON objects of several lines; \(JSONLines.rule): convert the file with jq -c ."
        } else {
            return
        }
        throw CommandFailure(.badData, "\(name): \(cause)")
    }

    /// Nil for an empty line.
    private mutating func endLine() throws(CommandFailure) -> Row? {
        defer { pending.removeAll(keepingCapacity: true) }
        number += 1
        guard let last = pending.lastIndex(where: { !" \t\r".utf8.contains($0) }) else { return nil }
        let line = ByteBuffer(bytes: pending[...last])
        if !hasRows { try checkFirst(line) }
        hasRows = true
        return Row(at: .line(number), bytes: line.readableBytes) { [shape] () throws(RowFault) in
            try JSONLines.entry(of: line, shape)
        }
    }
}
