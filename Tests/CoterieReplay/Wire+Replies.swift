// Where each protocol's replies end, and which of them show that no work was done.
//
// Every load reads keys that exist and writes under conditions that hold. So "not found" is a failure too.

import Foundation

struct Reply {
    var length: Int
    var hasFailed = false
    /// False for a frame that answers no request.
    var counts = true
    /// Where the causal context of a read lies.
    var context: Range<Int>?
}

extension Wire {
    /// The first reply in `bytes`; nil while it is incomplete.
    func reply(in bytes: UnsafeRawBufferPointer) -> Reply? {
        var reader = Reader(bytes: bytes)
        return switch self {
        case .resp: reader.resp()
        case .native: reader.native()
        case .riak: reader.riak()
        case .http: reader.http()
        }
    }
}

private struct Reader {
    let bytes: UnsafeRawBufferPointer
    var offset = 0

    mutating func resp() -> Reply? {
        var (missing, hasFailed) = (1, false)
        while missing > 0 {
            guard let line = line(), !line.isEmpty else { return nil }
            missing -= 1
            switch Unicode.Scalar(bytes[line.lowerBound]) {
            case "-": hasFailed = true
            case "$" where bytes[line.lowerBound + 1] == UInt8(ascii: "-"): hasFailed = true
            case "$": offset += number(line.dropFirst()) + 2
            case "*":
                let count = number(line.dropFirst())
                missing += count
                if count == 0 { hasFailed = true }
            default: break
            }
        }
        return whole(Reply(length: offset, hasFailed: hasFailed))
    }

    mutating func http() -> Reply? {
        guard let status = line() else { return nil }
        var reply = Reply(length: 0, hasFailed: !(200 ... 300).contains(number(status.dropFirst(9))))
        var (length, isChunked) = (0, false)
        while true {
            guard let header = line() else { return nil }
            if header.isEmpty { break }
            if let value = value(of: "content-length: ", in: header) { length = number(value) }
            if let value = value(of: "x-riak-vclock: ", in: header) { reply.context = value }
            if value(of: "transfer-encoding: ", in: header) != nil { isChunked = true }
        }
        let body = offset
        while isChunked {
            guard let size = line().map({ number($0, radix: 16) }) else { return nil }
            offset += size + 2
            isChunked = size > 0
        }
        reply.length = offset + length
        guard reply.length <= bytes.count else { return nil }
        if value(of: #"{"keys":[]"#, in: body ..< reply.length) != nil { reply.hasFailed = true }
        return reply
    }

    mutating func riak() -> Reply? {
        guard var reply = frame(headerBytes: 4) else { return nil }
        offset = 5
        switch bytes[4] {
        case 0: reply.hasFailed = true
        case 10:
            reply.hasFailed = field(1, before: reply.length) == nil
            reply.context = field(2, before: reply.length)
        case 26: reply.hasFailed = reply.length == offset
        case 81: reply.hasFailed = field(3, before: reply.length) == nil
        default: break
        }
        return reply
    }

    mutating func native() -> Reply? {
        guard var reply = frame(headerBytes: 12) else { return nil }
        let (hello, refusal, response) = (bytes[9] == 1, bytes[9] == 2, bytes[9] == 17)
        (reply.counts, reply.hasFailed) = (hello || response, refusal)
        guard response else { return reply }
        func find(_ number: Int) -> Range<Int>? {
            var reader = Reader(bytes: bytes, offset: 12)
            return reader.field(number, before: reply.length)
        }
        guard let object = find(3) else { return Reply(length: reply.length, hasFailed: find(4) == nil) }
        // An object is a version byte, its context and the number of its siblings. A poll has an answer instead.
        offset = object.lowerBound + 1
        for _ in 0 ..< varint() {
            _ = varint()
            offset += 8
            _ = (varint(), varint())
        }
        let context = object.lowerBound + 1 ..< offset
        return Reply(length: reply.length, hasFailed: varint() == 0 && find(7) == nil, context: context)
    }

    private func whole(_ reply: Reply) -> Reply? { reply.length <= bytes.count ? reply : nil }

    private func frame(headerBytes: Int) -> Reply? {
        guard bytes.count >= headerBytes else { return nil }
        return whole(Reply(length: headerBytes + Int(bytes.loadUnaligned(as: UInt32.self).bigEndian)))
    }

    /// Without its CR LF.
    private mutating func line() -> Range<Int>? {
        guard offset < bytes.count, let start = bytes.baseAddress,
            let end = memchr(start + offset, 0x0a, bytes.count - offset).map({ start.distance(to: $0) })
        else { return nil }
        defer { offset = end + 1 }
        return offset ..< max(offset, end - 1)
    }

    /// The digits with which the range begins; 0 if there are none.
    private func number(_ range: Range<Int>, radix: Int = 10) -> Int {
        var sum = 0
        for index in range {
            let byte = Int(bytes[index])
            let digit = byte <= 0x39 ? byte - 0x30 : (byte | 0x20) - 0x57
            guard digit >= 0, digit < radix else { break }
            sum = sum * radix + digit
        }
        return sum
    }

    private func value(of name: StaticString, in range: Range<Int>) -> Range<Int>? {
        let count = name.utf8CodeUnitCount
        guard range.count >= count else { return nil }
        for index in 0 ..< count where bytes[range.lowerBound + index] | 0x20 != name.utf8Start[index] | 0x20 {
            return nil
        }
        return range.dropFirst(count)
    }

    private mutating func varint() -> Int {
        var (sum, shift) = (0, 0)
        while true {
            let byte = bytes[offset]
            offset += 1
            sum |= Int(byte & 0x7f) << shift
            shift += 7
            if byte < 0x80 { return sum }
        }
    }

    /// The next length-delimited field of a protocol buffer that has this number.
    private mutating func field(_ number: Int, before end: Int) -> Range<Int>? {
        while offset < end {
            let tag = varint()
            switch tag & 7 {
            case 0: _ = varint()
            case 1: offset += 8
            case 2:
                let length = varint()
                offset += length
                if tag >> 3 == number { return offset - length ..< offset }
            default: offset += 4
            }
        }
        return nil
    }
}
