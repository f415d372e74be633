// Codec of a client request.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import NIOCore

extension Request {
    /// Bytes of a value that is sooner moved behind its lengths than those are worked out.
    private static let shortValue = 1 << 10

    func encode(into out: inout ByteBuffer) {
        switch request.operation {
        case .get: encode(into: &out, operationBytes: 2) { $0.prefix(7, length: 0) }
        case .put(let content, let context, nil) where content.isBare && content.value.readableBytes <= Self.shortValue:
            let mostBytes = 80 + content.value.readableBytes + ByteWriter.mostDotSize * (context?.count ?? 0)
            encode(into: &out, operationBytes: mostBytes) {
                $0.present(8) {
                    $0.present(1) { content.encodeBare(into: &$0, written: content.written) }
                    if let context { $0.present(2, vector: context) }
                }
            }
        case .put, .delete, .update:
            out.write(atMost: mostHeadBytes, encodeHead)
            request.operation.encode(into: &out)
            out.write(atMost: mostOptionsBytes, encodeOptions)
        }
        for pair in request.trace {
            out.writeField(12) {
                $0.writeField(1, string: pair.name)
                $0.writeField(2, string: pair.value)
            }
        }
    }

    /// In one piece. `operation` writes one field of at most `operationBytes`.
    @inline(__always)
    private func encode(into out: inout ByteBuffer, operationBytes: Int, operation: (inout ByteWriter) -> Void) {
        out.write(atMost: mostHeadBytes + operationBytes + mostOptionsBytes) {
            encodeHead(into: &$0)
            operation(&$0)
            encodeOptions(into: &$0)
        }
    }

    private var mostHeadBytes: Int { 160 + request.key.bytes.readableBytes }
    private var mostOptionsBytes: Int { 20 + request.options.mostBytes }

    @inline(__always)
    private func encodeHead(into out: inout ByteWriter) {
        out.field(1, fixed64: id.origin)
        out.field(2, varint: id.sequence)
        out.field(3, varint: epoch.rawValue)
        out.field(4, zigzag: timeLeft.nanoseconds)
        out.field(5, varint: forwarded ? 1 : 0)
        out.field(13, varint: firstIncomplete)
        out.present(6, bytes: request.key.bytes)
    }

    @inline(__always)
    private func encodeOptions(into out: inout ByteWriter) { out.field(10) { request.options.encode(into: &$0) } }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        var id = RequestID(origin: 0, sequence: 0)
        var epoch = Epoch(0)
        var timeLeft = TimeSpan.zero
        var forwarded = false
        var firstIncomplete: UInt64 = 0
        var key: ObjectKey?
        var operation: Operation?
        var options = RequestOptions()
        var trace: [NamedValue] = []
        while try reader.next() {
            switch reader.field {
            case 1: id.origin = try reader.fixed64()
            case 2: id.sequence = try reader.varint()
            case 3: epoch = try reader.epoch()
            case 4: timeLeft = try reader.span()
            case 5: forwarded = try reader.bool()
            case 6: key = try reader.key()
            case 7: operation = try reader.message { _ in .get }
            case 8: operation = try reader.message(Operation.init(put:))
            case 9: operation = try Operation(delete: reader.message())
            case 10: options = try reader.message(RequestOptions.init(decoding:))
            case 11: operation = try Operation(update: reader.message())
            case 12: trace.append(try NamedValue(pair: reader.message()))
            case 13: firstIncomplete = try reader.varint()
            default: try reader.skip()
            }
        }
        guard let key else { throw .missingField(6) }
        guard let operation else { throw .missingField(7) }
        self.init(
            id: id, epoch: epoch, timeLeft: timeLeft, forwarded: forwarded, firstIncomplete: firstIncomplete,
            request: ClientRequest(key: key, operation: operation, options: options, trace: trace))
    }
}

extension NamedValue {
    fileprivate init(pair reader: consuming ProtobufReader) throws(ProtobufError) {
        var (name, value) = ("", "")
        while try reader.next() {
            switch reader.field {
            case 1: name = try reader.string()
            case 2: value = try reader.string()
            default: try reader.skip()
            }
        }
        self.init(name, value)
    }
}

extension Operation {
    /// Its field, of any size.
    fileprivate func encode(into out: inout ByteBuffer) {
        switch self {
        case .get: out.writeField(7) { _ in }
        case .put(let content, let context, let condition):
            let size = content.expectedBytes
            out.writeField(8, expecting: size + 4) {
                $0.writeField(1, expecting: size) { content.encodeFields(into: &$0) }
                $0.writeOptional(2, context)
                $0.writeOptional(3, condition)
            }
        case .delete(let context, let condition):
            out.writeField(9) {
                $0.writeOptional(1, context)
                $0.writeOptional(2, condition)
            }
        case .update(let operation, let context, let id):
            let size = operation.readableBytes
            out.writeField(11, expecting: size + 4) {
                $0.writeField(1, bytes: operation)
                $0.writeOptional(2, context)
                if let id { $0.write(atMost: 60) { $0.present(3) { id.encode(into: &$0) } } }
            }
        }
    }

    fileprivate init(put reader: inout ProtobufReader) throws(ProtobufError) {
        var content: Content?
        var context: VersionVector?
        var condition: Condition?
        while try reader.next() {
            switch reader.field {
            case 1: content = try reader.message(Content.init(reading:))
            case 2: context = try reader.vector()
            case 3: condition = try Condition(decoding: reader.message())
            default: try reader.skip()
            }
        }
        guard let content else { throw .missingField(1) }
        self = .put(content, context: context, condition: condition)
    }

    fileprivate init(delete reader: consuming ProtobufReader) throws(ProtobufError) {
        var context: VersionVector?
        var condition: Condition?
        while try reader.next() {
            switch reader.field {
            case 1: context = try reader.vector()
            case 2: condition = try Condition(decoding: reader.message())
            default: try reader.skip()
            }
        }
        self = .delete(context: context, condition: condition)
    }

    fileprivate init(update reader: consuming ProtobufReader) throws(ProtobufError) {
        var operation: ByteBuffer?
        var context: VersionVector?
        var id: OperationID?
        while try reader.next() {
            switch reader.field {
            case 1: operation = try reader.slice()
            case 2: context = try reader.vector()
            case 3: id = try OperationID(decoding: reader.message())
            default: try reader.skip()
            }
        }
        guard let operation else { throw .missingField(1) }
        self = .update(operation, context: context, id: id)
    }
}

extension OperationID {
    fileprivate func encode(into out: inout ByteWriter) {
        out.field(1, fixed64: client)
        out.field(2, varint: number)
        out.field(3, varint: round)
    }

    fileprivate init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        var client: UInt64 = 0
        var number: UInt64 = 0
        var round: UInt64 = 0
        while try reader.next() {
            switch reader.field {
            case 1: client = try reader.fixed64()
            case 2: number = try reader.varint()
            case 3: round = try reader.varint()
            default: try reader.skip()
            }
        }
        self.init(client: client, number: number, round: round)
    }
}

extension ByteBuffer {
    fileprivate mutating func writeOptional(_ field: Int, _ condition: Condition?) {
        if let condition { writeField(field) { condition.encode(into: &$0) } }
    }
}

extension Condition {
    fileprivate func encode(into out: inout ByteBuffer) {
        switch self {
        case .absent: out.writePresent(1, bool: true)
        case .present: out.writePresent(2, bool: true)
        case .unmodified(let vector, _): out.writeField(3, vector: vector)
        case .anyVtag(let vtags): out.writeField(4) { Self.encode(vtags, into: &$0) }
        case .noVtag(let vtags): out.writeField(5) { Self.encode(vtags, into: &$0) }
        case .unmodifiedSince(let time): out.writePresent(6, zigzag: time.milliseconds)
        case .modifiedSince(let time): out.writePresent(7, zigzag: time.milliseconds)
        }
    }

    fileprivate init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        var condition: Condition?
        while try reader.next() {
            switch reader.field {
            case 1: if try reader.bool() { condition = .absent }
            case 2: if try reader.bool() { condition = .present }
            case 3: condition = .unmodified(try reader.vector())
            case 4: condition = .anyVtag(try Self.vtags(reader.message()))
            case 5: condition = .noVtag(try Self.vtags(reader.message()))
            case 6: condition = .unmodifiedSince(try reader.wallTime())
            case 7: condition = .modifiedSince(try reader.wallTime())
            default: try reader.skip()
            }
        }
        // A condition that is not understood must not pass for none.
        guard let condition else { throw .missingField(1) }
        self = condition
    }

    private static func encode(_ vtags: [String], into out: inout ByteBuffer) {
        for vtag in vtags { out.writePresent(1, string: vtag) }
    }

    private static func vtags(_ reader: consuming ProtobufReader) throws(ProtobufError) -> [String] {
        var vtags: [String] = []
        while try reader.next() {
            switch reader.field {
            case 1:
                guard vtags.count < Limits.maxVtags else { throw .valueOutOfRange(field: 1) }
                vtags.append(try reader.string())
            default: try reader.skip()
            }
        }
        return vtags
    }
}

extension RequestOptions {
    fileprivate var mostBytes: Int {
        24 * 20 + (poll?.readableBytes ?? 0) + (floor.map(ByteWriter.size) ?? 0) + (projection?.mostBytes ?? 0)
            + (procedure?.mostBytes ?? 0)
    }

    fileprivate func encode(into out: inout ByteWriter) {
        if rare != nil {
            out.optional(1, r)
            out.optional(2, w)
            out.optional(3, pr)
            out.optional(4, pw)
            out.optional(5, dw)
            out.optional(6, n)
            out.optional(7, nodeConfirms)
            out.field(16, varint: ordered?.number ?? 0)
            if let operationID { out.present(17) { operationID.encode(into: &$0) } }
            if let poll { out.present(28, bytes: poll) }
            if let ttl { out.present(29, varint: ttl.code) }
        }
        if let timeout { out.present(8, zigzag: timeout.nanoseconds) }
        out.optional(9, sloppy)
        out.optional(10, notfoundOK)
        out.optional(11, basicQuorum)
        out.field(12, varint: returnBody ? 1 : 0)
        out.field(13, varint: head ? 1 : 0)
        if let floor { out.present(14, vector: floor) }
        if let projection { out.present(15) { projection.encode(into: &$0) } }
        out.field(19, varint: decidesWrite ? 1 : 0)
        if let procedure {
            out.present(20, bytes: procedure.body)
            if let rights = procedure.rights { out.present(21, bytes: rights.canonicalBytes()) }
        }
        if let allowance { out.present(30, varint: UInt64(allowance)) }
    }

    fileprivate init(decoding reader: inout ProtobufReader) throws(ProtobufError) {
        self.init()
        while try reader.next() {
            switch reader.field {
            case 1: r = try reader.quorum()
            case 2: w = try reader.quorum()
            case 3: pr = try reader.quorum()
            case 4: pw = try reader.quorum()
            case 5: dw = try reader.quorum()
            case 6: n = try reader.count()
            case 7: nodeConfirms = try reader.count()
            case 8: timeout = try reader.span()
            case 9: sloppy = try reader.bool()
            case 10: notfoundOK = try reader.bool()
            case 11: basicQuorum = try reader.bool()
            case 12: returnBody = try reader.bool()
            case 13: head = try reader.bool()
            case 14: floor = try reader.vector()
            case 15: projection = try reader.message(Projection.init(decoding:))
            case 16: ordered = OrderedMode(number: try reader.varint())
            case 17: operationID = try OperationID(decoding: reader.message())
            case 19: decidesWrite = try reader.bool()
            case 20: procedure = Procedure(try reader.slice(), rights: procedure?.rights)
            case 21:
                guard let rights = try? Procedure.Rights(decoding: reader.slice(), as: "rights") else {
                    throw .malformedValue(field: 21)
                }
                procedure = Procedure(procedure?.body ?? ByteBuffer(), rights: rights)
            case 28: poll = try reader.slice()
            case 29: ttl = TTL(code: try reader.varint())
            case 30: allowance = try reader.integer()
            default: try reader.skip()
            }
        }
    }
}

extension Procedure {
    fileprivate var mostBytes: Int {
        let prefixes = rights.map { $0.readable + $0.writable } ?? []
        return prefixes.reduce(60 + body.readableBytes) { $0 + 10 + $1.readableBytes }
    }
}
