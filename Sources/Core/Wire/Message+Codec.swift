// A message to bytes and back. Data messages (coterie.proto) have hand-written codecs, in `Codec+….swift`. Control
// messages (control.proto) are converted to generated types, in `Control/`.

import CoteriePrimitives
import CoterieProtobuf
import NIOCore

/// A body that is not the message that its frame announced.
public struct WireError: Error, Hashable, Sendable, CustomStringConvertible {
    public let kind: MessageKind
    public let problem: ProtobufError

    public init(kind: MessageKind, problem: ProtobufError) {
        self.kind = kind
        self.problem = problem
    }

    public var description: String { "a malformed \(kind): \(problem)" }
}

extension Frame {
    /// As the message's receiver gets it. O(bytes).
    package init(_ message: Message) {
        var bytes = ByteBuffer()
        message.encode(into: &bytes)
        bytes.moveReaderIndex(forwardBy: Self.headerBytes)
        self.init(kind: message.kind, body: bytes)
    }
}

extension Message {
    /// Appends a whole frame and returns its bytes. Whether they are within the receiver's limit is the caller's to
    /// see. O(bytes).
    ///
    /// - Parameter packing: whether large batches of objects are compressed. That is worth it where bytes on their way are
    ///   dearer than the time of both processors.
    @discardableResult
    public func encode(into out: inout ByteBuffer, packing: Bool = true) -> Int {
        switch self {
        case .store(let store): out.writeFrame(.store) { store.encode(into: &$0) }
        case .storeBatch(let batch): out.writeFrame(.storeBatch) { batch.encode(into: &$0) }
        case .storeReply(let reply): out.writeFrame(.storeReply) { reply.encode(into: &$0) }
        case .fetch(let fetch): out.writeFrame(.fetch) { fetch.encode(into: &$0) }
        case .fetchReply(let reply): out.writeFrame(.fetchReply) { reply.encode(into: &$0) }
        case .fetchBatch(let batch): out.writeFrame(.fetchBatch) { batch.encode(into: &$0) }
        case .contextQuery(let query): out.writeFrame(.contextQuery) { query.encode(into: &$0) }
        case .contextReply(let reply): out.writeFrame(.contextReply) { reply.encode(into: &$0) }
        case .ordering(let ordering): out.writeFrame(.ordering) { ordering.encode(into: &$0) }
        case .request(let request): out.writeFrame(.request) { request.encode(into: &$0) }
        case .response(let response): out.writeFrame(.response) { response.encode(into: &$0) }
        case .hello(let hello): out.writeFrame(.hello) { hello.encode(into: &$0) }
        case .refused(let refusal): out.writeFrame(.refused) { refusal.encode(into: &$0) }
        case .layoutRequest(let request): out.writeFrame(.layoutRequest) { request.encode(into: &$0) }
        case .layoutReply(let reply): out.writeFrame(.layoutReply) { reply.encode(into: &$0) }
        case .heartbeat(let heartbeat): out.writeFrame(.heartbeat) { heartbeat.encode(into: &$0) }
        case .gossip(let gossip): out.writeFrame(.gossip) { gossip.encode(into: &$0) }
        case .properties(let update): out.writeFrame(.properties) { update.encode(into: &$0) }
        case .introduce(let introduce): out.writeFrame(.introduce) { introduce.encode(into: &$0) }
        case .introduceReply(let reply): out.writeFrame(.introduceReply) { reply.encode(into: &$0) }
        case .scan(let scan): out.writeFrame(.scan) { scan.encode(into: &$0) }
        case .scanReply(let reply): out.writeFrame(.scanReply) { reply.encode(into: &$0, packing: packing) }
        case .adverts(let adverts): out.writeFrame(.adverts) { adverts.encode(into: &$0) }
        case .pull(let pull): out.writeFrame(.pull) { pull.encode(into: &$0) }
        case .offer(let offer): out.writeFrame(.offer) { offer.encode(into: &$0, packing: packing) }
        case .compare(let compare): out.writeFrame(.compare) { compare.encode(into: &$0) }
        case .comparison(let comparison): out.writeFrame(.comparison) { comparison.encode(into: &$0) }
        case .roundReport(let report): out.writeFrame(.roundReport) { report.encode(into: &$0) }
        case .prepare(let prepare): out.writeFrame(.prepare) { prepare.encode(into: &$0) }
        case .promised(let promise): out.writeFrame(.promised) { promise.encode(into: &$0) }
        case .accept(let accept): out.writeFrame(.accept) { accept.encode(into: &$0) }
        case .accepted(let accepted): out.writeFrame(.accepted) { accepted.encode(into: &$0) }
        case .joinRequest(let request): out.writeFrame(.joinRequest) { request.encode(into: &$0) }
        case .stagedUpdate(let update): out.writeFrame(.stagedUpdate) { update.encode(into: &$0) }
        case .settingsExchange(let exchange): out.writeFrame(.settingsExchange) { exchange.encode(into: &$0) }
        case .handoverDone(let done): out.writeFrame(.handoverDone) { done.encode(into: &$0) }
        case .transitionReport(let report): out.writeFrame(.transitionReport) { report.encode(into: &$0) }
        case .listPage(let page): out.writeFrame(.listPage) { page.encode(into: &$0) }
        case .listedPage(let page): out.writeFrame(.listedPage) { page.encode(into: &$0) }
        case .broadcastRequest(let request): out.writeFrame(.broadcastRequest) { request.encode(into: &$0) }
        case .broadcastReply(let reply): out.writeFrame(.broadcastReply) { reply.encode(into: &$0) }
        case .feedQuery(let query): out.writeFrame(.feedQuery) { query.encode(into: &$0) }
        case .feedReply(let reply): out.writeFrame(.feedReply) { reply.encode(into: &$0) }
        }
    }

    /// Reads a frame's body. Values (keys, objects, contents) share its storage. O(fields), and O(bytes) for a client
    /// request's and response's parts.
    public static func decode(kind: MessageKind, body: consuming ByteBuffer) throws(WireError) -> Message {
        do {
            let reader = ProtobufReader(consume body)
            switch kind {
            case .store: return .store(try Store(decoding: reader))
            case .storeBatch: return .storeBatch(try StoreBatch(decoding: reader))
            case .storeReply: return .storeReply(try StoreReply(decoding: reader))
            case .fetch: return .fetch(try Fetch(decoding: reader))
            case .fetchReply: return .fetchReply(try FetchReply(decoding: reader))
            case .fetchBatch: return .fetchBatch(try FetchBatch(decoding: reader))
            case .contextQuery: return .contextQuery(try ContextQuery(decoding: reader))
            case .contextReply: return .contextReply(try ContextReply(decoding: reader))
            case .ordering: return .ordering(try Ordering(decoding: reader))
            case .request: return .request(try Request(decoding: reader))
            case .response: return .response(try Response(decoding: reader))
            case .hello: return .hello(try Hello(decoding: reader))
            case .refused: return .refused(try Refusal(decoding: reader))
            case .layoutRequest: return .layoutRequest(try LayoutRequest(decoding: reader))
            case .layoutReply: return .layoutReply(try LayoutReply(decoding: reader))
            case .heartbeat: return .heartbeat(try Heartbeat(decoding: reader))
            case .gossip: return .gossip(try Gossip(decoding: reader))
            case .properties: return .properties(try PropertiesUpdate(decoding: reader))
            case .introduce: return .introduce(try Introduce(decoding: reader))
            case .introduceReply: return .introduceReply(try IntroduceReply(decoding: reader))
            case .scan: return .scan(try Scan(decoding: reader))
            case .scanReply: return .scanReply(try ScanReply(decoding: reader))
            case .adverts: return .adverts(try Adverts(decoding: reader))
            case .pull: return .pull(try Pull(decoding: reader))
            case .offer: return .offer(try Offer(decoding: reader))
            case .compare: return .compare(try Compare(decoding: reader))
            case .comparison: return .comparison(try Comparison(decoding: reader))
            case .roundReport: return .roundReport(try RoundReport(decoding: reader))
            case .prepare: return .prepare(try Prepare(decoding: reader))
            case .promised: return .promised(try Promised(decoding: reader))
            case .accept: return .accept(try Accept(decoding: reader))
            case .accepted: return .accepted(try Accepted(decoding: reader))
            case .joinRequest: return .joinRequest(try JoinRequest(decoding: reader))
            case .stagedUpdate: return .stagedUpdate(try StagedUpdate(decoding: reader))
            case .settingsExchange: return .settingsExchange(try SettingsExchange(decoding: reader))
            case .handoverDone: return .handoverDone(try HandoverDone(decoding: reader))
            case .transitionReport: return .transitionReport(try TransitionReport(decoding: reader))
            case .listPage: return .listPage(try ListPage(decoding: reader))
            case .listedPage: return .listedPage(try ListedPage(decoding: reader))
            case .broadcastRequest: return .broadcastRequest(try BroadcastRequest(decoding: reader))
            case .broadcastReply: return .broadcastReply(try BroadcastReply(decoding: reader))
            case .feedQuery: return .feedQuery(try FeedMessage(decoding: reader))
            case .feedReply: return .feedReply(try FeedMessage(decoding: reader))
            }
        } catch {
            throw WireError(kind: kind, problem: error)
        }
    }

    @inlinable public static func decode(_ frame: consuming Frame) throws(WireError) -> Message {
        try decode(kind: frame.kind, body: frame.body)
    }
}
