// Where an export goes. A file is written under another name and renamed at the end, so that half an export never passes for a
// whole one, nor replaces one. Only its owner may read it, as with a node's data.

import CoterieCommandSupport
import CoterieServer
import Foundation

struct ExportFile {
    /// The other end of the pipe was closed, as by `head`.
    struct ReaderGone: Error {}

    private let path: String
    /// Nil for standard output, a pipe or a device.
    private var partial: String?
    private let stream: UnsafeMutablePointer<FILE>

    init(_ argument: String) throws(CommandFailure) {
        let type = (try? FileManager.default.attributesOfItem(atPath: argument))?[.type] as? FileAttributeType
        // A link, such as /dev/stdout, is written through and not replaced.
        let isDirect = argument == "-" || type != nil && type != .typeRegular
        path = argument == "-" ? "standard output" : argument
        partial = isDirect ? nil : "\(argument).\(getpid()).partial"
        let flags = O_WRONLY | O_CREAT | O_CLOEXEC | (isDirect ? O_TRUNC : O_EXCL)
        let descriptor = argument == "-" ? dup(STDOUT_FILENO) : open(partial ?? argument, flags, 0o600)
        guard descriptor >= 0, let stream = fdopen(descriptor, "w") else { throw Self.failure(.cannotCreate, path) }
        self.stream = stream
    }

    func write(_ text: String) throws {
        var text = text
        try check(text.withUTF8 { $0.baseAddress == nil || fwrite($0.baseAddress!, 1, $0.count, stream) == $0.count })
    }

    mutating func finish() throws {
        try check(fflush(stream) == 0)
        guard let written = partial else { return }
        try check(fsync(fileno(stream)) == 0 && rename(written, path) == 0)
        partial = nil
    }

    /// Closes the file, and removes it unless it was finished.
    func discard() {
        fclose(stream)
        if let partial { unlink(partial) }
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
