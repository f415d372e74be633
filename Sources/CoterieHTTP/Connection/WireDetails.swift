// What the server's request type leaves out: the HTTP version, and whether the head was UTF-8.
//
// Only the head itself travels from the pipeline to the responder, in order also where requests are pipelined. So the
// details ride in one header field, which replaces any field of that name that a client sends.

import DequeModule
import HTTPTypes
import NIOCore
import NIOHTTP1

/// Facts about how a request was written.
struct WireDetails: OptionSet, Sendable {
    let rawValue: Int

    static let http10 = WireDetails(rawValue: 1)
    /// Some U+FFFD in the head stands for bytes that were not UTF-8.
    static let invalidUTF8 = WireDetails(rawValue: 2)

    fileprivate static let field = HTTPField.Name.wireDetails
}

extension WireDetails {
    init(_ headers: HTTPFields) { self.init(rawValue: headers[Self.field].flatMap { Int($0) } ?? 0) }
}

/// Stands behind the HTTP decoder. Notes the details of each request, and keeps chunks from HTTP/1.0 clients.
final class WireDetailsHandler: ChannelDuplexHandler, RemovableChannelHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias InboundOut = HTTPServerRequestPart
    typealias OutboundIn = HTTPServerResponsePart
    typealias OutboundOut = HTTPServerResponsePart

    private let bytes = RequestBytesHandler()
    /// The versions of the requests that have no response yet.
    private var versions: Deque<HTTPVersion> = []

    /// Adds the handlers on both sides of the decoder.
    static func add(to pipeline: ChannelPipeline.SynchronousOperations) throws {
        let decoder = try pipeline.handler(type: ByteToMessageHandler<HTTPRequestDecoder>.self)
        let handler = WireDetailsHandler()
        try pipeline.addHandler(handler.bytes, position: .before(decoder))
        try pipeline.addHandler(handler, position: .after(decoder))
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        switch unwrapInboundIn(data) {
        case .head(var head):
            var details: WireDetails = []
            if head.version == .http1_0 { details.insert(.http10) }
            if Self.replacementCharacters(in: head) > bytes.replacementCharacters { details.insert(.invalidUTF8) }
            head.headers.remove(name: WireDetails.field.rawName)
            if !details.isEmpty { head.headers.add(name: WireDetails.field.rawName, value: String(details.rawValue)) }
            versions.append(head.version)
            bytes.headEnded(bodyBytes: head.headers.first(name: "Content-Length").flatMap { Int($0) } ?? 0)
            context.fireChannelRead(wrapInboundOut(.head(head)))
        case .body: context.fireChannelRead(data)
        case .end:
            bytes.requestEnded()
            context.fireChannelRead(data)
        }
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        guard case .head(var head) = unwrapOutboundIn(data), versions.popFirst() == .http1_0,
            !head.headers.contains(name: "Content-Length")
        else { return context.write(data, promise: promise) }
        // The encoder goes by the response's version. Such a body ends with the connection (RFC 9112, section 6.1).
        head.version = .http1_0
        context.write(wrapOutboundOut(.head(head)), promise: promise)
    }

    private static func replacementCharacters(in head: HTTPRequestHead) -> Int {
        head.headers.reduce(head.uri.replacementCharacters) { $0 + $1.value.replacementCharacters }
    }
}

extension String {
    /// How often it has U+FFFD.
    var replacementCharacters: Int { unicodeScalars.count { $0 == "\u{fffd}" } }
}
