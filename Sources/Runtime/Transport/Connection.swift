// One connection: bytes to messages, messages to bytes, and how much of either may wait.
//
// Messages are encoded straight into an outbound buffer, which is handed to the channel at the end of the tick. While
// the channel cannot take more, bytes wait here, where they are counted.

import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore

/// Who a connection belongs to. Calls come on the event loop, never from within the connection's own functions.
protocol ConnectionOwner: AnyObject {
    func connectionOpened(_ connection: Connection)
    func connection(_ connection: Connection, received message: Message)
    /// Exactly once, the last call; also where `connectionOpened` never came.
    func connectionEnded(_ connection: Connection, _ end: ConnectionEnd)
}

/// The last handler of a channel. Confined to the channel's event loop.
final class Connection: ChannelInboundHandler, @unchecked Sendable {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    /// Who is at the other end, as far as it has said; the owner's to set.
    enum Identity {
        case unknown
        /// Dialled: it has our hello and owes us its own.
        case greeting(Peer)
        case member(Peer)
        /// A client whose login is being checked.
        case loggingIn
        case client(ConnectionID)
        /// A newcomer under a number whose bearer is being probed.
        case candidate(Peer)
    }

    private enum State {
        /// Not connected yet, or being read and written.
        case open
        /// Everything was said: what is unsent goes out, what comes in is ignored.
        case draining(ConnectionEnd)
        case ended
    }

    let side: ConnectionSide
    var identity = Identity.unknown
    /// As a client has introduced itself; kept where faults are allowed.
    var clientName = ""
    /// Of a connection that a node with credentials has accepted.
    var connectionGuard: ConnectionGuard?
    /// Of a client, if the network has a gate.
    var permit: (any ClientPermit)?
    private(set) var traffic = Traffic()
    private(set) var remoteAddress = "unknown address"
    private(set) var wasOpened = false

    private var owner: (any ConnectionOwner)?
    private let tick: EndOfTick
    private let settings: TransportSettings
    private var state = State.open
    private var context: ChannelHandlerContext?
    private var channel: (any Channel)?
    private var decoder: FrameDecoder
    private var outbound = ByteBuffer()
    /// Earlier outbound buffers that have not left yet, the oldest first, and their bytes.
    private var full: (buffers: [ByteBuffer], bytes: Int) = ([], 0)
    /// Whether the other end takes messages that are longer than a frame; the owner's to set.
    var sendsPieces = false
    private var longMessages = LongMessages()
    private var isDirty = false
    /// All that is unsent is in no hurry.
    private var isPatient = false
    private var bytesInChannel = 0
    /// See `hasMoved`. `taken`: nil where nothing had to wait.
    private var seen: (received: UInt64, taken: UInt64?) = (0, nil)
    /// The connection is ended at the end of the tick, for this reason.
    private var doom: ConnectionEnd?

    private var maxFrameBytes: Int
    private var maxBacklogBytes: Int
    /// Nil: reading goes on whatever the other end reads.
    private var pauseBytes: Int?
    private var isPaused = false
    /// A client that is paused until others have had their turn.
    private var isResting = false
    /// It rests until fewer of its requests wait at the node.
    private var isHeldBack = false
    /// Of a client: what it makes this node hold, beyond its own bounds.
    private(set) var hold: ClientHold?
    /// Of a client: how long it may take for a frame.
    private var patience: FramePatience?
    private var helloTimer: Scheduled<Void>?
    private var expiry: CertificateExpiry?
    /// Nil on every link that nothing was done to on purpose.
    private var faults: ConnectionFaults?

    init(side: ConnectionSide, owner: any ConnectionOwner, tick: EndOfTick, settings: TransportSettings) {
        self.side = side
        self.owner = owner
        self.tick = tick
        self.settings = settings
        maxFrameBytes = settings.maxHelloBytes
        maxBacklogBytes = settings.maxHelloBytes
        decoder = FrameDecoder(maxFrameBytes: settings.maxHelloBytes)
    }

    /// Ends the connection where the other end does not say in time who it is.
    func awaitHello() {
        let timeout = settings.helloTimeout
        helloTimer = tick.eventLoop.assumeIsolated().scheduleTask(in: timeout.timeAmount) { [self] in
            if case .candidate = identity { return }
            // The guard's deadline bounds a login.
            if case .loggingIn = identity { return }
            refuse(Refusal(.malformed, "no hello within \(timeout)"))
        }
    }

    /// After the hellos: larger frames, another backlog, and time until the other end's certificate expires.
    /// `pauseBytes`: unsent bytes beyond which nothing is read.
    func raiseLimits(maxFrameBytes: Int, maxBacklogBytes: Int, pauseBytes: Int?) {
        helloTimer.take()?.cancel()
        if let context, expiry == nil {
            expiry = CertificateExpiry(of: context.channel) { [weak self] in
                self?.doom(.lost("the certificate of the other end expires"))
            }
        }
        decoder.maxFrameBytes = maxFrameBytes
        self.maxFrameBytes = maxFrameBytes
        self.maxBacklogBytes = maxBacklogBytes
        self.pauseBytes = pauseBytes
    }

    /// From now on what the other end makes this node hold is counted.
    func count(in hold: ClientHold) {
        guard let context else { return }
        self.hold = hold
        hold.attach(
            to: context, unwritten: { [unowned self] in unsentBytes },
            disconnect: { [unowned self] in doom(Self.overBudget) })
    }

    /// From now on the other end may send messages that are longer than a frame.
    func acceptPieces() { decoder.maxMessageBytes = Limits.maxMessageBytes }

    /// From now on a frame that has begun must go on to its end.
    func expectWholeFrames(within timeout: TimeSpan) {
        guard let context else { return }
        patience = FramePatience(timeout, on: context.eventLoop) { [unowned self] in
            doom(.lost("a message did not come to its end (transport.frameTimeout)"))
        }
    }

    /// The member that the other end's certificate names, once a message has come.
    var shownCertificate: ShownCertificate? { channel.flatMap { settings.tls?.shownCertificate(at: $0) } }

    /// Whether messages can be sent and are received.
    var isOpen: Bool {
        if case .open = state { doom == nil && context != nil } else { false }
    }

    /// Bytes that the operating system has not taken yet; an upper bound of them while it takes none.
    var backlogBytes: Int { unsentBytes + bytesInChannel + (faults?.outgoing.count ?? 0) }

    /// Whether bytes have moved since this was last asked, within a long message too. What the operating system takes at once tells nothing
    /// of the other end: of what is sent only that counts which had to wait.
    func hasMoved() -> Bool {
        measureChannel()
        let taken = bytesInChannel > 0 ? traffic.bytesOut - UInt64(bytesInChannel) : nil
        defer { seen = (traffic.bytesIn, taken) }
        return traffic.bytesIn > seen.received || seen.taken.map { taken ?? .max > $0 } ?? false
    }

    // MARK: Sending

    /// What became of a message; all but `accepted`: certainly not sent.
    enum SendOutcome {
        /// It goes out at the end of the tick.
        case accepted
        case notConnected
        case backlogFull
        /// Longer than the other end would take.
        case tooLong(bytes: Int)
    }

    /// Encodes the message to be sent at the end of the tick. `packing`: see `Message.encode`; `patiently`: see `Network.send`.
    func send(_ message: Message, packing: Bool = false, patiently: Bool = false) -> SendOutcome {
        guard isOpen else { return .notConnected }
        if backlogBytes >= maxBacklogBytes {
            measureChannel()
            guard backlogBytes < maxBacklogBytes else {
                traffic.dropped += 1
                return .backlogFull
            }
        }
        let start = outbound.writerIndex
        let waiting = backlogBytes
        let size = message.encode(into: &outbound, packing: packing)
        if size > maxFrameBytes, sendsPieces, size <= Limits.maxMessageBytes { return sendInPieces(message.kind, size) }
        guard size <= maxFrameBytes, waiting == 0 || waiting + size <= maxBacklogBytes else {
            outbound.moveWriterIndex(to: start)
            traffic.dropped += 1
            return size > maxFrameBytes ? .tooLong(bytes: size) : .backlogFull
        }
        traffic.framesOut += 1
        outbound.prefetchRoom()
        if outbound.readableBytes > Self.fullBytes { beginNextBuffer() }
        if patiently, settings.patience > .zero, unsentBytes < Self.companyBytes {
            waitForCompany()
        } else {
            markDirty()
        }
        if let pauseBytes, backlogBytes > pauseBytes { pauseReading() }
        return .accepted
    }

    /// Moves the message that was encoded last, of `size` bytes, to those that leave in pieces.
    @inline(never)
    private func sendInPieces(_ kind: MessageKind, _ size: Int) -> SendOutcome {
        var encoded = exchange(&outbound, with: ByteBuffer())
        if let earlier = encoded.readSlice(length: encoded.readableBytes - size) {
            outbound.writeImmutableBuffer(earlier)
        }
        guard longMessages.add(MessagePieces(kind: kind, encoded: encoded), maxBacklogBytes: maxBacklogBytes) else {
            traffic.dropped += 1
            return .backlogFull
        }
        traffic.framesOut += 1
        markDirty()
        if pauseBytes != nil { pauseReading() }
        countHeldBuffers()
        return .accepted
    }

    /// A buffer grows no further beyond this: each time all of it would be copied, into memory that the system has to clear first.
    private static let fullBytes = 512 << 10

    /// So many are company enough. To send them costs little beside what they bring, and far more at once would keep the other end's
    /// processor for a millisecond.
    static let companyBytes = 32 << 10

    /// What the channel has not been handed yet.
    private var unsentBytes: Int { full.bytes + outbound.readableBytes }

    @inline(never)
    private func beginNextBuffer() {
        full.bytes += outbound.readableBytes
        full.buffers.append(exchange(&outbound, with: ByteBuffer()))
    }

    private func markDirty() {
        guard !isDirty else { return }
        isDirty = true
        tick.flush(self)
    }

    private func waitForCompany() {
        guard !isDirty, !isPatient else { return }
        isPatient = true
        tick.flush(self, within: settings.patience)
    }

    /// What has waited for company waits no longer.
    func endPatience() {
        if isPatient { markDirty() }
    }

    /// The end of a tick.
    func flush() {
        isDirty = false
        isPatient = false
        if let doom {
            finish(doom)
        } else {
            handOver()
            if unsentBytes > 0 { hold?.countAnswers() }
        }
    }

    /// Hands what waits to the channel, where that takes anything.
    private func handOver() {
        guard let context, context.channel.isWritable else { return }
        if !longMessages.isEmpty {
            longMessages.writeNextPiece(into: &outbound, maxFrameBytes: maxFrameBytes)
            if longMessages.isEmpty { countHeldBuffers() } else { markDirty() }
        }
        guard unsentBytes > 0 else { return }
        traffic.flushes += 1
        // Each is taken out just before: writing may call back to say that the channel can take more, or to end it when none is left.
        while full.bytes > 0 {
            full.bytes -= full.buffers[0].readableBytes
            write(full.buffers.removeFirst(), to: context)
        }
        var bytes = ByteBuffer()
        swap(&bytes, &outbound)
        if bytes.readableBytes > 0 { write(bytes, to: context) }
        guard faults == nil else { return resumeWhereDrained() }
        context.flush()
        hold?.didFlush()
        // Where the operating system took all at once, the buffer is ours alone again and is used on.
        if outbound.capacity == 0, bytes.capacity <= Self.keptCapacity {
            bytes.clear()
            outbound = bytes
        }
        measureChannel()
        resumeWhereDrained()
    }

    private func write(_ bytes: ByteBuffer, to context: ChannelHandlerContext) {
        traffic.bytesOut += UInt64(bytes.readableBytes)
        hold?.willWrite(bytes)
        if let faults { faults.outgoing.append(bytes) } else { context.write(wrapOutboundOut(bytes), promise: nil) }
    }

    private static let keptCapacity = 256 << 10

    private func measureChannel() {
        guard let context, !context.channel.isWritable else {
            bytesInChannel = 0
            return
        }
        bytesInChannel = hold?.unsentBytes ?? (try? context.channel.syncOptions?.getOption(.bufferedWritableBytes)) ?? 0
    }

    // MARK: Ending

    /// Ends the connection at the end of the tick: safe from within any call.
    func doom(_ end: ConnectionEnd) {
        guard case .open = state, doom == nil else { return }
        doom = end
        // It takes nothing in any more. Others that want more in this tick may have what was held for it.
        hold?.end()
        hold = nil
        markDirty()
    }

    /// Says why, sends what waits, and ends the connection.
    func refuse(_ refusal: Refusal) {
        guard case .open = state else { return }
        Message.refused(refusal).encode(into: &outbound)
        drain(.refusing(refusal))
    }

    /// Sends what waits, then ends the connection; at the latest after `lingerTimeout`.
    func drain(_ end: ConnectionEnd) {
        guard case .open = state else { return }
        guard let context else {
            doom(end)
            return
        }
        state = .draining(end)
        longMessages = LongMessages()
        resumeReading()
        handOver()
        closeOutputWhenDrained()
        // The other end sees the last bytes and then the end; closing at once could make its system discard them.
        context.eventLoop.scheduleTask(in: settings.lingerTimeout.timeAmount) { [weak self] in self?.finish(end) }
    }

    private func closeOutputWhenDrained() {
        guard case .draining = state, let context, unsentBytes == 0, faults?.outgoing.isEmpty ?? true
        else { return }
        context.close(mode: .output, promise: nil)
    }

    /// Ends the connection now; what waits is lost.
    func finish(_ end: ConnectionEnd) {
        if case .ended = state { return }
        let told: ConnectionEnd = if case .draining(let first) = state { first } else { end }
        state = .ended
        helloTimer.take()?.cancel()
        expiry.take()?.cancel()
        (outbound, full, longMessages) = (ByteBuffer(), ([], 0), LongMessages())
        faults?.discard()
        faults = nil
        decoder = FrameDecoder(maxFrameBytes: Frame.headerBytes)
        let context = context
        self.context = nil
        let owner = owner
        self.owner = nil
        hold?.end()
        hold = nil
        patience?.end()
        patience = nil
        permit = nil
        context?.close(promise: nil)
        owner?.connectionEnded(self, told)
    }

    /// Succeeds when the channel is closed.
    func closed(on eventLoop: any EventLoop) -> EventLoopFuture<Void> {
        channel?.closeFuture ?? eventLoop.makeSucceededVoidFuture()
    }

    // MARK: Receiving

    private func decode() {
        decodeFrames()
        // While nothing is read, what is there may be whole.
        patience?.watch(isPartial: !isPaused && decoder.bufferedBytes > 0, behind: traffic.framesIn)
    }

    private func decodeFrames() {
        guard let owner else { return }
        var slice = pauseBytes.map { _ in TimeSlice(on: tick.eventLoop) }
        while isOpen, !isPaused {
            do {
                guard let frame = try decoder.next() else { return }
                let message = try Message.decode(consume frame)
                traffic.framesIn += 1
                owner.connection(self, received: message)
            } catch {
                refuse(Refusal(.malformed, "\(error)"))
                return
            }
            if slice?.isOver(lookingEvery: 8) == true { rest() }
        }
    }

    private func rest() {
        guard isOpen, !isResting else { return }
        isResting = true
        pauseReading()
        tick.resting.runLater { [self] in
            isResting = isHeldBack
            resumeWhereDrained()
        }
    }

    /// Counts a client's requests that wait at the node, or with a negative number those that no longer do. Safe from within any call.
    func addWaitingRequests(_ bytes: Int) {
        guard let hold else { return }
        hold.addRequests(bytes)
        if hold.isFull {
            (isResting, isHeldBack) = (true, true)
            pauseReading()
        } else if exchange(&isHeldBack, with: false) {
            isResting = false
            rest()
        }
    }

    private func pauseReading() {
        guard !isPaused else { return }
        isPaused = true
        setReading()
    }

    private func resumeReading() {
        guard isPaused else { return }
        isPaused = false
        setReading()
    }

    private func setReading() {
        let reads = !isPaused && !(faults?.isFull ?? false)
        try? context?.channel.syncOptions?.setOption(.autoRead, value: reads)
    }

    private func resumeWhereDrained() {
        guard isPaused, !isResting, longMessages.isEmpty, backlogBytes <= (pauseBytes ?? 0) / 2 else { return }
        resumeReading()
        decode()
    }

    // MARK: Faults

    /// What is done to both directions from now on; nil: nothing. What waits for a fault that is healed passes at once.
    func setFaults(outgoing: FaultyLink?, incoming: FaultyLink?) {
        guard isOpen, let context else { return }
        if faults == nil {
            guard outgoing != nil || incoming != nil else { return }
            faults = ConnectionFaults(
                on: context.eventLoop, send: { [unowned self] in deliver($0) },
                receive: { [unowned self] in
                    receive($0)
                    setReading()
                })
        }
        guard let faults else { return }
        faults.outgoing.set(outgoing)
        faults.incoming.set(incoming)
        guard outgoing == nil, incoming == nil else { return }
        self.faults = nil
        setReading()
    }

    /// Bytes whose time has come.
    private func deliver(_ bytes: ByteBuffer) {
        guard let context else { return }
        context.writeAndFlush(wrapOutboundOut(bytes), promise: nil)
        measureChannel()
        closeOutputWhenDrained()
        resumeWhereDrained()
    }

    // MARK: Channel events

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        channel = context.channel
        if context.channel.isActive { opened() }
    }

    func channelActive(context: ChannelHandlerContext) { opened() }

    private func opened() {
        guard case .open = state, let context, !wasOpened else { return }
        wasOpened = true
        remoteAddress = context.channel.remoteAddress?.endpoint.description ?? remoteAddress
        owner?.connectionOpened(self)
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let bytes = unwrapInboundIn(data)
        if let faults {
            faults.incoming.append(bytes)
            if faults.isFull { setReading() }
            return
        }
        receive(bytes)
    }

    private func receive(_ bytes: ByteBuffer) {
        traffic.bytesIn += UInt64(bytes.readableBytes)
        guard isOpen else { return }
        decoder.append(bytes)
        decode()
        countHeldBuffers()
    }

    /// What is held for a client outside of the channel.
    private func countHeldBuffers() {
        if let hold, !hold.holdsRequest(decoder.bufferedBytes + longMessages.bytes) { doom(Self.overBudget) }
    }

    private static let overBudget = ConnectionEnd.lost(ClientHold.overBudget)

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        hold?.countAnswers()
        guard context.channel.isWritable else {
            measureChannel()
            return
        }
        bytesInChannel = 0
        handOver()
        closeOutputWhenDrained()
        resumeWhereDrained()
    }

    func channelInactive(context: ChannelHandlerContext) { finish(.lost("the other end closed the connection")) }

    func handlerRemoved(context: ChannelHandlerContext) { finish(.lost("the channel is gone")) }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        guard let failure = TLSFailure(error) else { return finish(.lost("\(error)")) }
        finish(traffic.framesIn == 0 ? .notConnected("\(failure)") : .lost("\(failure)"))
    }
}
