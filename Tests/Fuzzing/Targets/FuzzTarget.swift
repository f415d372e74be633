// The parsers that this project has written, each behind a function that takes any bytes and must not trap: `make fuzz`.
// The protocols are fuzzed with the code that uses what they have parsed.

import CoterieHTTP
import CoteriePrimitives
import CoterieTypes
import CoterieWire
import NIOCore

package enum FuzzTarget: String, CaseIterable, Sendable {
    case resp, protobuf, frames, json, log

    package func run(_ bytes: [UInt8]) {
        switch self {
        case .resp: ProtocolFuzzing.redis(bytes)
        case .protobuf: ProtocolFuzzing.riak(bytes)
        case .frames: Self.frames(bytes)
        case .json: Self.json(bytes)
        case .log: LogFuzzing.open(bytes)
        }
    }

    /// Inputs for the fuzzer to begin with. Those of `frames` are the golden vectors, which the script adds.
    package var seeds: [[UInt8]] {
        switch self {
        case .resp: ProtocolFuzzing.redisSeeds
        case .protobuf: ProtocolFuzzing.riakSeeds
        case .frames: [[0]]
        case .log: LogFuzzing.seeds
        case .json:
            [
                #"{"add_all":["a",{"base64":"/w=="}],"remove":"\u00e9","context":"AQ"}"#, #"{"increment":-5}"#,
                "[1.5e3,true,null]",
                #"{"update":{"m_map":{"update":{"n_counter":1,"f_flag":"enable","r_register":"x"},"remove":["s_set"]}}}"#,
            ].map { Array($0.utf8) }
        }
    }

    /// As a stream, and as one body of the kind in the header, since a fuzzer cannot guess a checksum.
    private static func frames(_ bytes: [UInt8]) {
        var decoder = FrameDecoder(maxFrameBytes: 1 << 16)
        decoder.maxMessageBytes = 1 << 20
        for piece in bytes.halves {
            decoder.append(piece)
            while let frame = try? decoder.next() { _ = try? Message.decode(frame) }
        }
        guard bytes.count >= Frame.headerBytes, let kind = MessageKind(rawValue: bytes[9]),
            let message = try? Message.decode(kind: kind, body: ByteBuffer(bytes: bytes[Frame.headerBytes...]))
        else { return }
        var encoded = ByteBuffer()
        message.encode(into: &encoded)
        encoded.moveReaderIndex(forwardBy: Frame.headerBytes)
        precondition((try? Message.decode(kind: kind, body: encoded)) != nil, "what was decoded cannot be sent on")
    }

    private static let typeNames = TypeRegistry.builtIn.names

    private static func json(_ bytes: [UInt8]) {
        guard (try? JSONValue(parsing: ByteBuffer(bytes: bytes))) != nil else { return }
        for type in typeNames { _ = try? TypeJSON.update(ByteBuffer(bytes: bytes), of: type) }
    }
}

extension [UInt8] {
    /// Two reads of a socket.
    var halves: [ByteBuffer] { [self[..<(count / 2)], self[(count / 2)...]].map { ByteBuffer(bytes: $0) } }
}
