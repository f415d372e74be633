// A child of `Spawn.startPiped`. Each blocking read and the wait have a thread of their own, so that no task's thread is held.

import Foundation

package final class PipedProcess: Sendable {
    /// The lines of its two streams, without their line feeds. Each ends when the child closes it.
    package let output: AsyncStream<String>
    package let errors: AsyncStream<String>
    package let pid: Int32
    private let input: FileHandle

    /// Owns the descriptors from here on.
    init(pid: Int32, input: Int32, output: Int32, errors: Int32) {
        self.pid = pid
        self.input = FileHandle(fileDescriptor: input, closeOnDealloc: true)
        (self.output, self.errors) = (Self.lines(of: output), Self.lines(of: errors))
    }

    /// The line is lost if the child has just died, which `wait` reports.
    package func send(line: String) { send(line + "\n") }

    package func send(_ text: String) { try? input.write(contentsOf: Data(text.utf8)) }

    package func closeInput() { try? input.close() }

    /// Only before `wait`, after which the id may be another process's.
    package func kill(with signal: Int32 = SIGKILL) { Foundation.kill(pid, signal) }

    /// Its exit code, or the signal that ended it.
    package func wait() async -> (status: Int32, isSignal: Bool) {
        await withCheckedContinuation { [pid] ended in
            Thread.detachNewThread {
                var status: Int32 = 0
                while waitpid(pid, &status, 0) < 0, errno == EINTR {}
                let signal = status & 0x7f
                ended.resume(returning: signal == 0 ? (status >> 8 & 0xff, false) : (signal, true))
            }
        }
    }

    private static func lines(of descriptor: Int32) -> AsyncStream<String> {
        let (lines, sink) = AsyncStream<String>.makeStream()
        Thread.detachNewThread {
            var (chunk, line) = ([UInt8](repeating: 0, count: 1 << 16), [UInt8]())
            while case let count = read(descriptor, &chunk, 1 << 16), count > 0 || count < 0 && errno == EINTR {
                for byte in chunk.prefix(max(count, 0)) {
                    if byte == UInt8(ascii: "\n") {
                        sink.yield(String(decoding: line, as: UTF8.self))
                        line.removeAll()
                    } else {
                        line.append(byte)
                    }
                }
            }
            if !line.isEmpty { sink.yield(String(decoding: line, as: UTF8.self)) }
            close(descriptor)
            sink.finish()
        }
        return lines
    }
}
