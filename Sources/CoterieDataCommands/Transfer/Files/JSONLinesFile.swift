// Reads JSON Lines piece by piece, so that memory holds the longest line and not the file.

import CoterieCommandSupport
import CoteriePrimitives
import CoterieServer
import Foundation
import NIOCore

struct JSONLinesFile: RowSource {
    /// A Redis collection is one line, however large.
    static let mostLineBytes = 1 << 30
    private static let pieceBytes = 64 << 10

    private let name: String
    private let shape: RowShape
    private let file: FileHandle
    /// The line that has begun.
    private var pending: [UInt8] = []
    private var number = 0
    private var isAtEnd = false

    init(_ input: InputFile, _ shape: RowShape) throws(CommandFailure) {
        (name, self.shape) = (input.name.printable, shape)
        guard let file = input.name == input.path ? FileHandle(forReadingAtPath: input.path) : .standardInput else {
            throw CommandFailure(.ioError, "\(name): \(String(cString: strerror(errno)).lowercased())")
        }
        self.file = file
    }

    mutating func next() throws -> [Row]? {
        guard !isAtEnd else { return nil }
        var piece: [UInt8]
        do { piece = Array(try file.read(upToCount: Self.pieceBytes) ?? Data()) } catch {
            throw CommandFailure(.ioError, "\(name): cannot be read as a file")
        }
        if number == 0, pending.isEmpty { try checkStart(of: &piece) }
        if piece.isEmpty { (isAtEnd, piece) = (true, [UInt8(ascii: "\n")]) }
        var rows: [Row] = []
        var rest = piece[...]
        while let end = rest.firstIndex(of: UInt8(ascii: "\n")) {
            pending += rest[..<end]
            rest = rest[(end + 1)...]
            if let row = endLine() { rows.append(row) }
        }
        pending += rest
        guard pending.count <= Self.mostLineBytes else {
            let limit = SettingText.text(ofSize: Self.mostLineBytes)
            throw CommandFailure(.badData, "\(name):\(number + 1): the line is longer than the limit of \(limit)")
        }
        return rows
    }

    /// One message for a file of which every line would be bad.
    private func checkStart(of piece: inout [UInt8]) throws(CommandFailure) {
        if piece.starts(with: "\u{FEFF}".utf8) { piece.removeFirst(3) }
        guard piece.prefix(4).contains(0) else { return }
        throw CommandFailure(.badData, "\(name): is not UTF-8 text; unpack it, or save it as UTF-8 instead of UTF-16")
    }

    /// Nil for an empty line.
    private mutating func endLine() -> Row? {
        defer { pending.removeAll(keepingCapacity: true) }
        number += 1
        guard let last = pending.lastIndex(where: { !" \t\r".utf8.contains($0) }) else { return nil }
        let line = ByteBuffer(bytes: pending[...last])
        return Row(at: .line(number), bytes: line.readableBytes) { [shape] () throws(RowFault) in
            try JSONLines.entry(of: line, shape)
        }
    }
}
