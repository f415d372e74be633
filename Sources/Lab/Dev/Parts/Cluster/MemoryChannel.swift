// A node's end of a connection, with two buffers in the place of a socket. It reads as SwiftNIO's socket channel does, into a pool of
// buffers, and keeps no written buffer beyond the flush. The copies are the kernel's share, and are not counted.

import NIOCore

/// Always writable. Confined to its event loop.
final class MemoryChannel: Channel, ChannelCore, @unchecked Sendable {
    let eventLoop: any EventLoop
    let allocator = ByteBufferAllocator()
    private(set) var isActive = true
    private(set) lazy var pipeline = ChannelPipeline(channel: self)
    private let closed: EventLoopPromise<Void>
    private var pool = NIOPooledRecvBufferAllocator(
        capacity: 4, recvAllocator: AdaptiveRecvByteBufferAllocator(minimum: 2_048, initial: 16_384, maximum: 256 << 10)
    )
    private var readsAutomatically = true
    private var wantsRead = true
    private var unflushed: [(bytes: ByteBuffer, promise: EventLoopPromise<Void>?)] = []
    /// What the other end has sent, and what it has not taken yet.
    var incoming = ByteBuffer()
    var outgoing = ByteBuffer()

    init(on eventLoop: any EventLoop) {
        self.eventLoop = eventLoop
        closed = eventLoop.makePromise()
    }

    var isReadable: Bool { wantsRead && incoming.readableBytes > 0 }

    /// Hands what has come to the pipeline.
    func receive() {
        wantsRead = false
        while incoming.readableBytes > 0 {
            let (bytes, count) = pool.buffer(allocator: allocator) { buffer in
                Callgrind.uncounted {
                    incoming.readWithUnsafeReadableBytes {
                        buffer.writeBytes(UnsafeRawBufferPointer(rebasing: $0.prefix(buffer.writableBytes)))
                    }
                }
            }
            pool.record(actualReadBytes: count)
            pipeline.syncOperations.fireChannelRead(NIOAny(bytes))
        }
        pipeline.syncOperations.fireChannelReadComplete()
        if readsAutomatically { pipeline.read() }
        Callgrind.uncounted { _ = incoming.discardReadBytes() }
    }

    // MARK: Channel

    var closeFuture: EventLoopFuture<Void> { closed.futureResult }
    var localAddress: SocketAddress? { nil }
    var remoteAddress: SocketAddress? { nil }
    var parent: (any Channel)? { nil }
    var isWritable: Bool { true }
    var _channelCore: any ChannelCore { self }
    var syncOptions: (any NIOSynchronousChannelOptions)? { Options(channel: self) }

    func setOption<Option: ChannelOption>(_ option: Option, value: Option.Value) -> EventLoopFuture<Void> {
        eventLoop.makeCompletedFuture { Options(channel: self).setOption(option, value: value) }
    }

    func getOption<Option: ChannelOption>(_ option: Option) -> EventLoopFuture<Option.Value> {
        eventLoop.makeCompletedFuture { try Options(channel: self).getOption(option) }
    }

    private struct Options: NIOSynchronousChannelOptions {
        let channel: MemoryChannel

        func setOption<Option: ChannelOption>(_ option: Option, value: Option.Value) {
            guard option is ChannelOptions.Types.AutoReadOption, let reads = value as? Bool else { return }
            (channel.readsAutomatically, channel.wantsRead) = (reads, reads)
        }

        func getOption<Option: ChannelOption>(_ option: Option) throws -> Option.Value {
            guard option is ChannelOptions.Types.BufferedWritableBytesOption,
                let bytes = channel.unflushed.reduce(0, { $0 + $1.bytes.readableBytes }) as? Option.Value
            else { throw ChannelError.operationUnsupported }
            return bytes
        }
    }

    // MARK: ChannelCore

    func write0(_ data: NIOAny, promise: EventLoopPromise<Void>?) { unflushed.append((unwrapData(data), promise)) }

    func flush0() {
        while !unflushed.isEmpty {
            let (bytes, promise) = unflushed.removeFirst()
            Callgrind.uncounted { _ = bytes.withUnsafeReadableBytes { outgoing.writeBytes($0) } }
            promise?.succeed()
        }
    }

    func read0() { wantsRead = true }

    /// No line closes a connection, so the driver takes this for a failure.
    func close0(error: any Error, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        isActive = false
        closed.succeed()
        promise?.succeed()
    }

    func localAddress0() throws -> SocketAddress { throw ChannelError.operationUnsupported }
    func remoteAddress0() throws -> SocketAddress { throw ChannelError.operationUnsupported }
    func register0(promise: EventLoopPromise<Void>?) { promise?.succeed() }
    func bind0(to: SocketAddress, promise: EventLoopPromise<Void>?) { refuse(promise) }
    func connect0(to: SocketAddress, promise: EventLoopPromise<Void>?) { refuse(promise) }
    func triggerUserOutboundEvent0(_ event: Any, promise: EventLoopPromise<Void>?) { refuse(promise) }
    func channelRead0(_ data: NIOAny) {}
    func errorCaught0(error: any Error) { close(promise: nil) }

    private func refuse(_ promise: EventLoopPromise<Void>?) { promise?.fail(ChannelError.operationUnsupported) }
}
