// Where an export goes. A file is written under another name and renamed at the end, so that half an export never passes for a
// whole one, nor replaces one. Only its owner may read it, as with a node's data.

import CoterieCommandSupport
import CoterieConfig
import CoterieFileDisk
import Foundation

struct ExportFile {
    /// The other end of the pipe was closed, as by `head`.
    struct ReaderGone: Error {}

    /// As messages call it.
    private let path: String
    /// The file that is written, and the one that it replaces. Nil for standard output, a pipe or a device.
    private var files: (partial: String, final: String)?
    private let stream: UnsafeMutablePointer<FILE>

    init(_ argument: String) throws(CommandFailure) {
        path = argument == "-" ? "standard output" : argument
        files = argument == "-" ? nil : Self.file(behind: argument).map { ("\($0).\(getpid()).partial", $0) }
        let flags = O_WRONLY | O_CLOEXEC | (files == nil ? O_APPEND : O_CREAT | O_EXCL)
        let descriptor = argument == "-" ? dup(STDOUT_FILENO) : open(files?.partial ?? argument, flags, 0o600)
        guard descriptor >= 0, let stream = fdopen(descriptor, "w") else { throw Self.failure(.cannotCreate, path) }
        self.stream = stream
    }

    /// Whether the rows go to a partial file first.
    static func isReplaced(_ argument: String) -> Bool { argument != "-" && file(behind: argument) != nil }

    /// The regular or absent file to which a path leads. A symbolic link stays, and its target is replaced.
    private static func file(behind path: String) -> String? {
        var path = path
        for _ in 0 ..< mostLinks {
            // /dev/stdout leads here. Whoever has opened that descriptor expects the rows in it, not in a new file.
            if path.hasPrefix("/proc/") || path.hasPrefix("/dev/fd/") { return nil }
            guard let target = try? FileManager.default.destinationOfSymbolicLink(atPath: path) else {
                let type = (try? FileManager.default.attributesOfItem(atPath: path))?[.type] as? FileAttributeType
                return type == nil || type == .typeRegular ? path : nil
            }
            path = target.utf8.first == UInt8(ascii: "/") ? target : directory(of: path) + target
        }
        return nil
    }

    /// Linux follows as many.
    private static let mostLinks = 40

    /// With its slash.
    private static func directory(of path: String) -> String {
        path.unicodeScalars.lastIndex(of: "/").map { String(path.unicodeScalars[...$0]) } ?? "./"
    }

    func write(_ text: String) throws {
        var text = text
        try check(text.withUTF8 { $0.baseAddress == nil || fwrite($0.baseAddress!, 1, $0.count, stream) == $0.count })
    }

    mutating func finish() throws {
        try check(fflush(stream) == 0)
        guard let (partial, final) = files else { return }
        try check(PrivateFiles.sync(fileno(stream)) && rename(partial, final) == 0)
        files = nil
        try check(PrivateFiles.syncName(in: Self.directory(of: final)))
    }

    /// Closes the file, and removes it unless it was finished.
    func discard() {
        fclose(stream)
        if let files { unlink(files.partial) }
    }

    private func check(_ isDone: Bool) throws {
        guard !isDone else { return }
        if errno == EPIPE { throw ReaderGone() }
        throw Self.failure(.ioError, path)
    }

    private static func failure(_ status: ExitStatus, _ path: String) -> CommandFailure {
        CommandFailure(status, "cannot write to \(path.printable): \(String(cString: strerror(errno)))")
    }
}
