// How each protocol frames a request, and where it carries a causal context.

import CZlib
import Foundation

enum Wire: String, Decodable {
    case resp, native, riak, http
}

/// The identity of a native request. Nodes answer a repeated one from memory.
struct RequestID {
    let origin = UInt64.random(in: 1 ... .max)
    var sequence = 0
    var firstIncomplete = 0
}

extension Wire {
    /// Room before a request's body, which `finish` fills.
    var headerBytes: Int {
        switch self {
        case .resp, .http: 0
        case .riak: 4
        case .native: 12
        }
    }

    /// In a native request, all bytes from `offset` on are the fields of the put.
    func insert(context: [UInt8], at offset: Int, into out: inout [UInt8]) {
        switch self {
        case .resp: break
        case .http: out.insert(contentsOf: context, at: offset)
        case .riak: out.append(field: 3, context)
        case .native:
            var put = Array(out[offset...])
            put.append(field: 2, context)
            out.removeSubrange(offset...)
            out.append(field: 8, put)
        }
    }

    /// Completes the frame that begins at `start` and ends with `out`.
    func finish(from start: Int, id: RequestID, in out: inout [UInt8]) {
        switch self {
        case .resp, .http: break
        case .riak: out.store(out.count - start - headerBytes, at: start)
        case .native:
            out.append(1 << 3 | 1)
            withUnsafeBytes(of: id.origin) { out += $0 }
            out.append(2 << 3)
            out.append(varint: id.sequence)
            out.append(13 << 3)
            out.append(varint: id.firstIncomplete)
            out.store(out.count - start - headerBytes, at: start)
            // Version 1, kind 16, no flags.
            out.store(0x0110_0000, at: start + 8)
            let sum = out.withUnsafeBufferPointer { crc32(0, $0.baseAddress! + start + 8, uInt($0.count - start - 8)) }
            out.store(Int(sum), at: start + 4)
        }
    }
}

extension [UInt8] {
    fileprivate mutating func append(varint number: Int) {
        var rest = number
        while rest >= 0x80 {
            append(UInt8(truncatingIfNeeded: rest) | 0x80)
            rest >>= 7
        }
        append(UInt8(rest))
    }

    fileprivate mutating func append(field: UInt8, _ bytes: [UInt8]) {
        append(field << 3 | 2)
        append(varint: bytes.count)
        self += bytes
    }

    fileprivate mutating func store(_ number: Int, at offset: Int) {
        withUnsafeMutableBytes { $0.storeBytes(of: UInt32(number).bigEndian, toByteOffset: offset, as: UInt32.self) }
    }
}
