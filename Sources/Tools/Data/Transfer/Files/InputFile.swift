// The file of an import, read piece by piece as UTF-8. The system's iconv converts other encodings.

import CoterieCommandSupport
import CoterieConfig
import Foundation

struct InputFile {
    /// A Redis collection is one row, however large.
    static let mostRowBytes = 1 << 30
    static let encodingAdvice = "name the file's encoding, such as --encoding windows-1252"

    /// Nil for standard input.
    let path: String?
    /// As iconv names it. A byte order mark overrides it.
    let encoding: String?

    init(_ argument: String, encoding: String? = nil) {
        (path, self.encoding) = (argument == "-" ? nil : argument, encoding)
    }

    /// As messages call it.
    var name: String { path ?? "stdin" }

    /// False for a pipe.
    var canBeReadTwice: Bool {
        guard let target = path.map({ URL(fileURLWithPath: $0).resolvingSymlinksInPath().path }) else { return false }
        return (try? FileManager.default.attributesOfItem(atPath: target))?[.type] as? FileAttributeType == .typeRegular
    }
}

/// One reading of an `InputFile`. Bytes that are meant as UTF-8 are not checked, so that a bad row can be named by its line.
final class InputText {
    private static let pieceBytes = 64 << 10
    /// UTF-32's first mark begins like UTF-16's.
    private static let byteOrderMarks: [(bytes: [UInt8], encoding: String?)] = [
        ([0xEF, 0xBB, 0xBF], nil), ([0xFF, 0xFE, 0, 0], "UTF-32LE"), ([0, 0, 0xFE, 0xFF], "UTF-32BE"),
        ([0xFF, 0xFE], "UTF-16LE"), ([0xFE, 0xFF], "UTF-16BE"),
    ]
    /// Files that are no text, by their first bytes.
    private static let containers: [(bytes: [UInt8], cause: String)] = [
        ([0x1F, 0x8B], "is compressed with gzip; unpack it first"),
        ([0x28, 0xB5, 0x2F, 0xFD], "is compressed with zstd; unpack it first"),
        ([0xFD, 0x37, 0x7A, 0x58, 0x5A], "is compressed with xz; unpack it first"),
        (Array("BZh91AY&SY".utf8), "is compressed with bzip2; unpack it first"),
        ([0x50, 0x4B, 3, 4], "is a ZIP archive or a workbook; unpack it, or save the sheet as CSV"),
    ]

    private let name: String
    private let file: FileHandle
    private var converter: (state: iconv_t, encoding: String)?
    /// What was read and not handed on: the file's start, or the start of a character.
    private var rest: [UInt8] = []
    private var offset = 0

    init(_ input: InputFile) throws(CommandFailure) {
        name = input.name.printable
        let descriptor = input.path.map { open($0, O_RDONLY | O_CLOEXEC) } ?? dup(STDIN_FILENO)
        guard descriptor >= 0 else {
            throw CommandFailure(.ioError, "\(name): \(String(cString: strerror(errno)).lowercased())")
        }
        file = FileHandle(fileDescriptor: descriptor, closeOnDealloc: true)
        rest = try read()
        if let container = Self.containers.first(where: { rest.starts(with: $0.bytes) }) {
            throw CommandFailure(.badData, "\(name): \(container.cause)")
        }
        let mark = Self.byteOrderMarks.first { rest.starts(with: $0.bytes) }
        offset = mark?.bytes.count ?? 0
        rest.removeFirst(offset)
        if let encoding = mark == nil ? input.encoding : mark?.encoding {
            // Behind a slash iconv takes options that drop characters.
            guard !encoding.isEmpty, !encoding.contains("/"), let state = iconv_open("UTF-8", encoding),
                Int(bitPattern: state) != -1
            else { throw CommandFailure(.usage, "--encoding: \(encoding.quoted) is unknown; iconv -l lists the names") }
            converter = (state, encoding)
        } else if rest.prefix(4).contains(0) {
            throw CommandFailure(.badData, "\(name): is not UTF-8 text; if it is UTF-16, give --encoding utf-16le")
        }
    }

    deinit { if let converter { iconv_close(converter.state) } }

    /// Nil at the end. A piece may end within a character, unless it was converted.
    func next() throws(CommandFailure) -> [UInt8]? {
        let more = try read()
        var piece = rest + more
        rest = []
        guard let (state, encoding) = converter else { return piece.isEmpty ? nil : piece }
        var (left, text) = (piece.count, [UInt8]())
        var room = [CChar](repeating: 0, count: Self.pieceBytes)
        var reason = E2BIG
        while reason == E2BIG {
            var free = room.count
            reason = piece.withUnsafeMutableBytes { source in
                room.withUnsafeMutableBufferPointer { target in
                    // At the end of the file, a null source makes iconv write a character that it has held back.
                    var from =
                        left == 0
                        ? nil : source.bindMemory(to: CChar.self).baseAddress.map { $0 + (source.count - left) }
                    var to = target.baseAddress
                    return iconv(state, &from, &left, &to, &free) == -1 ? errno : 0
                }
            }
            room.withUnsafeBytes { text += $0.dropLast(free) }
        }
        offset += piece.count - left
        rest = piece.suffix(left)
        // EINVAL: the rest is the start of a character.
        guard reason == 0 || reason == EINVAL && !more.isEmpty else {
            throw CommandFailure(.badData, "\(name): byte \(offset) is not \(encoding); \(InputFile.encodingAdvice)")
        }
        return piece.isEmpty && text.isEmpty ? nil : text
    }

    /// Empty at the end.
    private func read() throws(CommandFailure) -> [UInt8] {
        do { return Array(try file.read(upToCount: Self.pieceBytes) ?? Data()) } catch {
            throw CommandFailure(.ioError, "\(name): cannot be read as a file")
        }
    }
}
