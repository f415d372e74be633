// Our codecs against the code that is generated from coterie.proto and control.proto, in both directions.
// After a change of a schema, `make protobuf` renews that code.

import CoterieProtobuf
import CoterieWire
import NIOCore
import SwiftProtobuf
import Testing

private typealias Message = CoterieWire.Message

struct SchemaTests {
    /// The text form names each field, so this also finds two fields of one type that have changed places.
    @Test func bothCodecsGiveEachSampleTheMeaningOfItsTextForm() throws {
        for (name, message) in Samples.all {
            let schema = message.kind.schema
            let told = try schema.init(textFormatString: try #require(GoldenTests.lines[name]).text)
            let read = try schema.init(serializedBytes: body(of: message))
            #expect(read.isEqualTo(message: told), "\(name) is written as \(read.textFormatString())")
            #expect(try decode(told, as: message.kind) == message, "\(name)")
        }
    }

    /// The generated code drops unknown fields here, so a field that the schema lacks does not come back.
    @Test(arguments: MessageKind.allCases)
    func everyMessageComesBackThroughTheGeneratedCode(_ kind: MessageKind) throws {
        var options = BinaryDecodingOptions()
        options.discardUnknownFields = true
        for seed in 0 ..< UInt64(100) {
            var random = RandomMessages(seed: seed)
            let message = random.next(kind)
            let generated = try kind.schema.init(serializedBytes: body(of: message), options: options)
            try #require(try decode(generated, as: kind) == message, "seed \(seed)")
        }
    }

    private func body(of message: Message) -> [UInt8] {
        var frame = ByteBuffer()
        message.encode(into: &frame)
        return Array(frame.readableBytesView.dropFirst(Frame.headerBytes))
    }

    private func decode(_ generated: any SwiftProtobuf.Message, as kind: MessageKind) throws -> Message {
        try Message.decode(kind: kind, body: ByteBuffer(bytes: generated.serializedBytes() as [UInt8]))
    }
}

extension MessageKind {
    fileprivate var schema: any SwiftProtobuf.Message.Type {
        switch self {
        case .hello: ProtoHello.self
        case .refused: ProtoRefusal.self
        case .heartbeat: ProtoHeartbeat.self
        case .layoutRequest: ProtoLayoutRequest.self
        case .layoutReply: ProtoLayoutReply.self
        case .properties: ProtoPropertiesUpdate.self
        case .introduce: ProtoIntroduce.self
        case .introduceReply: ProtoIntroduceReply.self
        case .gossip: ProtoGossip.self
        case .prepare: ProtoPrepare.self
        case .promised: ProtoPromised.self
        case .accept: ProtoAccept.self
        case .accepted: ProtoAccepted.self
        case .joinRequest: ProtoJoinRequest.self
        case .stagedUpdate: ProtoStagedUpdate.self
        case .settingsExchange: ProtoSettingsExchange.self
        case .request: ProtoRequest.self
        case .response: ProtoResponse.self
        case .store: ProtoStore.self
        case .storeReply: ProtoStoreReply.self
        case .fetch: ProtoFetch.self
        case .fetchReply: ProtoFetchReply.self
        case .scan: ProtoScan.self
        case .scanReply: ProtoScanReply.self
        case .fetchBatch: ProtoFetchBatch.self
        case .adverts: ProtoAdverts.self
        case .pull: ProtoPull.self
        case .offer: ProtoOffer.self
        case .compare: ProtoCompare.self
        case .comparison: ProtoComparison.self
        case .storeBatch: ProtoStoreBatch.self
        case .contextQuery: ProtoContextQuery.self
        case .contextReply: ProtoContextReply.self
        case .ordering: ProtoOrdering.self
        case .roundReport: ProtoRoundReport.self
        case .handoverDone: ProtoHandoverDone.self
        case .transitionReport: ProtoTransitionReport.self
        case .listPage: ProtoListPage.self
        case .listedPage: ProtoListedPage.self
        case .broadcastRequest: ProtoBroadcastRequest.self
        case .broadcastReply: ProtoBroadcastReply.self
        case .feedQuery: ProtoFeedQuery.self
        case .feedReply: ProtoFeedReply.self
        }
    }
}
