// A get, a put and a delete in Redis', Riak's and the HTTP protocol.

import CoterieHTTP
import CoteriePrimitives
import CoterieRESP
import CoterieRiak
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

extension LoadProtocol {
    package func write(_ request: ClientRequest, host: String, to output: inout ByteBuffer) {
        let value: ByteBuffer? =
            switch request.operation {
            case .get, .delete: nil
            case .put(let content, _, _): content.value
            case .update: preconditionFailure("only the native client sends an update")
            }
        switch self {
        case .redis: output.writeRedis(request, value)
        case .riak: output.writeRiak(request, value)
        case .http: output.writeHTTP(request, value, host: host)
        case .native: preconditionFailure("a native request for an object needs the native client")
        }
    }
}

extension ByteBuffer {
    /// The Redis key is `BUCKET:KEY`.
    fileprivate mutating func writeRedis(_ request: ClientRequest, _ value: ByteBuffer?) {
        let (bucket, key) = (request.key.bucket, request.key.key)
        let length = bucket.readableBytes + 1 + key.readableBytes
        let command: StaticString =
            value != nil
            ? "*3\r\n$3\r\nSET\r\n" : request.operation.isWrite ? "*2\r\n$3\r\nDEL\r\n" : "*2\r\n$3\r\nGET\r\n"
        write(atMost: 64 + length + (value?.readableBytes ?? 0)) { out in
            command.withUTF8Buffer { out.raw(UnsafeRawBufferPointer($0)) }
            out.head("$", Int64(length))
            out.raw(bucket)
            out.byte(UInt8(ascii: ":"))
            out.raw(key)
            out.endLine()
            guard let value else { return }
            out.head("$", Int64(value.readableBytes))
            out.raw(value)
            out.endLine()
        }
    }

    /// The field numbers are those of RpbGetReq, RpbPutReq and RpbDelReq.
    fileprivate mutating func writeRiak(_ request: ClientRequest, _ value: ByteBuffer?) {
        let (code, options): (RequestCode, _) = (
            value != nil ? .put : request.operation.isWrite ? .delete : .get, request.options
        )
        writeFrame(code.rawValue) { body in
            func write(_ quorum: Quorum?, as field: Int) {
                if let quorum { body.writePresent(field, varint: UInt64(SymbolicQuorum.code(of: quorum))) }
            }
            body.writeField(1, bytes: request.key.bucket)
            body.writeField(2, bytes: request.key.key)
            body.writeField(code == .put ? 16 : 13, bytes: request.key.type)
            guard code != .get else { return write(options.r, as: 3) }
            write(options.w, as: code == .put ? 5 : 6)
            write(options.dw, as: code == .put ? 6 : 9)
            if let value { body.writeField(4, expecting: value.readableBytes + 2) { $0.writeField(1, bytes: value) } }
        }
    }

    fileprivate mutating func writeHTTP(_ request: ClientRequest, _ value: ByteBuffer?, host: String) {
        func text(_ name: ByteBuffer) -> String { name.withUnsafeReadableBytes { PercentCoding.encode($0) } }
        let (key, isWrite) = (request.key, request.operation.isWrite)
        let quorums = request.options.quorums.filter { ($0.name != "r") == isWrite }.map { "\($0.name)=\($0.value)" }
        writeString(value != nil ? "PUT" : isWrite ? "DELETE" : "GET")
        writeString(" /types/\(text(key.type))/buckets/\(text(key.bucket))/keys/\(text(key.key))")
        if !quorums.isEmpty { writeString("?" + quorums.joined(separator: "&")) }
        writeString(" HTTP/1.1\r\nHost: \(host)\r\n")
        if let value {
            writeString("Content-Type: application/octet-stream\r\nContent-Length: \(value.readableBytes)\r\n")
        }
        writeString("\r\n")
        if let value { writeImmutableBuffer(value) }
    }
}
