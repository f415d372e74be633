// A non-blocking socket to a port of this machine, with its buffers.

import Foundation

final class Connection {
    let descriptor: Int32
    var output: [UInt8] = []
    private var sent = 0
    private var input = UnsafeMutableRawBufferPointer.allocate(byteCount: 1 << 16, alignment: 8)
    private var unread = 0 ..< 0

    init(port: UInt16) throws {
        #if os(Linux)
            descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        #else
            descriptor = socket(AF_INET, SOCK_STREAM, 0)
        #endif
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        (address.sin_port, address.sin_addr.s_addr) = (port.bigEndian, inet_addr("127.0.0.1"))
        let status = withUnsafeBytes(of: address) {
            connect(descriptor, $0.baseAddress?.assumingMemoryBound(to: sockaddr.self), socklen_t($0.count))
        }
        var on: Int32 = 1
        guard status == 0, setsockopt(descriptor, Int32(IPPROTO_TCP), TCP_NODELAY, &on, 4) == 0,
            fcntl(descriptor, F_SETFL, O_NONBLOCK) == 0
        else { throw Failure(call: "connect to port \(port)") }
    }

    deinit {
        close(descriptor)
        input.deallocate()
    }

    var received: UnsafeRawBufferPointer { UnsafeRawBufferPointer(rebasing: input[unread]) }
    var events: Int16 { Int16(output.isEmpty ? POLLIN : POLLIN | POLLOUT) }

    /// Nil while it is incomplete. Throws if it is a failure.
    func nextReply(in wire: Wire) throws -> Reply? {
        guard let reply = wire.reply(in: received) else { return nil }
        guard reply.hasFailed else { return reply }
        let text = String(decoding: received.prefix(min(reply.length, 600)), as: UTF8.self)
        throw Failure("the server answered \(text.debugDescription)")
    }

    func consume(_ count: Int) { unread = count == unread.count ? 0 ..< 0 : unread.dropFirst(count) }

    /// Sends as much of `output` as the socket takes.
    func flush() throws {
        guard !output.isEmpty else { return }
        let count = output.withUnsafeBytes { write(descriptor, $0.baseAddress! + sent, $0.count - sent) }
        guard count >= 0 || errno == EAGAIN else { throw Failure(call: "write") }
        sent += max(count, 0)
        guard sent == output.count else { return }
        sent = 0
        output.removeAll(keepingCapacity: true)
    }

    func receive() throws {
        if unread.upperBound == input.count { makeRoom() }
        let count = read(descriptor, input.baseAddress! + unread.upperBound, input.count - unread.upperBound)
        guard count != 0 else { throw Failure("the server closed a connection") }
        guard count > 0 || errno == EAGAIN else { throw Failure(call: "read") }
        unread = unread.lowerBound ..< unread.upperBound + max(count, 0)
    }

    private func makeRoom() {
        let larger = UnsafeMutableRawBufferPointer.allocate(
            byteCount: min(2 * input.count, 1 << 20) + unread.count, alignment: 8)
        larger.copyMemory(from: received)
        input.deallocate()
        (input, unread) = (larger, 0 ..< unread.count)
    }
}
