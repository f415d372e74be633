// Codecs of what a coordinator and owners say to each other: store and fetch, and their replies.

import CoterieCausality
import CoteriePrimitives
import NIOCore

extension Store {
    var mostBytes: Int { 320 + key.bytes.readableBytes + object.readableBytes }

    @inline(__always)
    func encode(into out: inout ByteWriter) {
        out.field(1, varint: exchange)
        out.field(2, varint: epoch.rawValue)
        out.field(3, varint: round)
        out.field(4, varint: UInt64(group.partition.rawValue))
        out.field(5, varint: UInt64(group.n))
        out.present(6, bytes: key.bytes)
        out.present(7, bytes: object)
        if let event { out.present(8) { event.encode(into: &$0) } }
        out.field(9, varint: durable ? 1 : 0)
        if let hintFor { out.present(10, varint: UInt64(hintFor.rawValue)) }
        if let digest { out.present(11, fixed64: digest) }
        out.field(12, varint: isPatient ? 1 : 0)
        out.field(13, varint: mayPutOffFsync ? 1 : 0)
        out.field(14, varint: isFromOldCopy ? 1 : 0)
    }

    @inline(__always)
    init(decoding reader: inout ProtobufReader) throws(ProtobufError) {
        var exchange: UInt64 = 0
        var epoch = Epoch(0)
        var round: UInt64 = 0
        var partition = PartitionIndex(0)
        var n: UInt8 = 0
        var key: ObjectKey?
        var object: ByteBuffer?
        var event: Event?
        var durable = false
        var isPatient = false
        var mayPutOffFsync = false
        var hintFor: MemberNumber?
        var isFromOldCopy = false
        var digest: UInt64?
        while try reader.next() {
            switch reader.field {
            case 1: exchange = try reader.varint()
            case 2: epoch = try reader.epoch()
            case 3: round = try reader.varint()
            case 4: partition = try reader.partition()
            case 5: n = try reader.integer()
            case 6: key = try reader.key()
            case 7: object = try reader.slice()
            case 8: event = try reader.message(Event.init(decoding:))
            case 9: durable = try reader.bool()
            case 10: hintFor = try reader.member()
            case 11: digest = try reader.fixed64()
            case 12: isPatient = try reader.bool()
            case 13: mayPutOffFsync = try reader.bool()
            case 14: isFromOldCopy = try reader.bool()
            default: try reader.skip()
            }
        }
        guard n > 0 else { throw .missingField(5) }
        guard let key else { throw .missingField(6) }
        guard let object else { throw .missingField(7) }
        self.init(
            exchange: exchange, epoch: epoch, round: round, group: Group(partition: partition, n: n), key: key,
            object: object, digest: digest, event: event, durable: durable, isPatient: isPatient,
            mayPutOffFsync: mayPutOffFsync, hintFor: hintFor)
        self.isFromOldCopy = isFromOldCopy
    }
}

extension Store.Event {
    fileprivate func encode(into out: inout ByteWriter) {
        out.field(1, varint: UInt64(dot.replica.member.rawValue))
        out.field(2, fixed64: dot.replica.incarnation.nonce)
        out.field(3, varint: UInt64(dot.replica.incarnation.sub))
        out.field(4, varint: dot.counter)
        out.field(5, varint: previous)
        out.field(6, varint: UInt64(count - 1))
    }

    fileprivate init(decoding reader: inout ProtobufReader) throws(ProtobufError) {
        var member = MemberNumber(0)
        var nonce: UInt64 = 0
        var sub: UInt32 = 0
        var counter: UInt64 = 0
        var previous: UInt64 = 0
        var more: UInt64 = 0
        while try reader.next() {
            switch reader.field {
            case 1: member = try reader.member()
            case 2: nonce = try reader.fixed64()
            case 3: sub = try reader.integer()
            case 4: counter = try reader.varint()
            case 5: previous = try reader.varint()
            case 6: more = try reader.varint()
            default: try reader.skip()
            }
        }
        guard counter > 0 else { throw .missingField(4) }
        guard counter <= Dot.maximumCounter else { throw .valueOutOfRange(field: 4) }
        guard previous < counter else { throw .valueOutOfRange(field: 5) }
        guard more < UInt64(Limits.maxEventDots), more <= Dot.maximumCounter - counter else {
            throw .valueOutOfRange(field: 6)
        }
        let replica = ReplicaID(member: member, incarnation: Incarnation(nonce: nonce, sub: sub))
        self.init(dot: Dot(replica, counter), previous: previous, count: Int(more) + 1)
    }
}

extension StoreReply {
    func encode(into out: inout ByteBuffer) {
        out.write(atMost: 60) {
            $0.field(1, varint: exchange)
            $0.field(2, varint: epoch.rawValue)
            switch status {
            case .stored(let durable): $0.present(3, varint: durable ? 1 : 0)
            case .refused(let code): $0.present(4, varint: UInt64(code.rawValue))
            case .lacksBase: $0.present(5, varint: 1)
            }
        }
        guard !others.isEmpty else { return }
        out.write(atMost: 20 + 8 * others.count) {
            $0.prefix(6, length: 8 * others.count)
            for other in others { $0.integer(other, .little) }
        }
    }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        var exchange: UInt64 = 0
        var epoch = Epoch(0)
        var status: Status?
        var others: [UInt64] = []
        while try reader.next() {
            switch reader.field {
            case 6: others = try reader.packed()
            case 1: exchange = try reader.varint()
            case 2: epoch = try reader.epoch()
            case 3: status = .stored(durable: try reader.bool())
            case 4: status = .refused(try reader.errorCode())
            case 5: if try reader.bool() { status = .lacksBase }
            default: try reader.skip()
            }
        }
        guard let status else { throw .missingField(3) }
        self.init(exchange: exchange, epoch: epoch, status: status, others: others)
    }
}

extension Fetch {
    var mostBytes: Int {
        240 + key.bytes.readableBytes + floor.count * ByteWriter.mostDotSize + (abridgement?.mostBytes ?? 0)
    }

    @inline(__always)
    func encode(into out: inout ByteWriter) {
        out.field(1, varint: exchange)
        out.field(2, varint: epoch.rawValue)
        out.field(3, varint: UInt64(group.partition.rawValue))
        out.field(4, varint: UInt64(group.n))
        out.present(5, bytes: key.bytes)
        if let digest { out.present(6, fixed64: digest) }
        if !floor.isEmpty { out.present(7, vector: floor) }
        out.field(8, varint: hints ? 1 : 0)
        out.field(9, zigzag: timeLeft.nanoseconds)
        abridgement?.encode(into: &out, fields: (projection: 10, seen: 11))
        out.field(12, varint: UInt64(wait.rawValue))
        if let allowance { out.present(15, varint: UInt64(allowance)) }
    }

    @inline(__always)
    init(decoding reader: inout ProtobufReader) throws(ProtobufError) {
        var exchange: UInt64 = 0
        var epoch = Epoch(0)
        var partition = PartitionIndex(0)
        var n: UInt8 = 0
        var key: ObjectKey?
        var digest: UInt64?
        var floor = VersionVector()
        var hints = false
        var timeLeft = TimeSpan.zero
        var abridgement: Abridgement?
        var allowance: UInt32?
        var wait = Wait.none
        while try reader.next() {
            switch reader.field {
            case 1: exchange = try reader.varint()
            case 2: epoch = try reader.epoch()
            case 3: partition = try reader.partition()
            case 4: n = try reader.integer()
            case 5: key = try reader.key()
            case 6: digest = try reader.fixed64()
            case 7: floor = try reader.vector()
            case 8: hints = try reader.bool()
            case 9: timeLeft = try reader.span()
            case 10: abridgement = .projection(try reader.message(Projection.init(decoding:)))
            case 11: abridgement = .delta(beyond: try reader.vector())
            case 12: wait = try reader.choice()
            case 15: allowance = try reader.integer()
            default: try reader.skip()
            }
        }
        guard n > 0 else { throw .missingField(4) }
        guard let key else { throw .missingField(5) }
        self.init(
            exchange: exchange, epoch: epoch, group: Group(partition: partition, n: n), key: key, digest: digest,
            floor: floor, hints: hints, timeLeft: timeLeft, abridgement: abridgement)
        (self.allowance, self.wait) = (allowance, wait)
    }
}

extension FetchReply {
    func encode(into out: inout ByteBuffer) {
        out.write(atMost: 60) {
            $0.field(1, varint: exchange)
            $0.field(2, varint: epoch.rawValue)
            $0.field(3, varint: round)
        }
        status.encode(into: &out)
        if !handled.isEmpty { out.writeOptional(8, handled) }
        if !others.isEmpty {
            out.write(atMost: 20 + 8 * others.count) {
                $0.prefix(11, length: 8 * others.count)
                for other in others { $0.integer(other, .little) }
            }
        }
        out.writeField(12, bool: hasLosses)
        out.writeField(15, varint: UInt64(storedBytes))
    }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        var exchange: UInt64 = 0
        var epoch = Epoch(0)
        var round: UInt64 = 0
        var status: Status?
        var handled = VersionVector()
        var storedBytes: UInt32 = 0
        var (others, hasLosses) = ([UInt64](), false)
        while try reader.next() {
            switch reader.field {
            case 1: exchange = try reader.varint()
            case 2: epoch = try reader.epoch()
            case 3: round = try reader.varint()
            case 8: handled = try reader.vector()
            case 11: others = try reader.packed()
            case 12: hasLosses = try reader.bool()
            case 15: storedBytes = try reader.integer()
            default: if let read = try Status(of: &reader) { status = read }
            }
        }
        guard let status else { throw .missingField(4) }
        self.init(exchange: exchange, epoch: epoch, round: round, status: status, handled: handled)
        (self.storedBytes, self.others, self.hasLosses) = (storedBytes, others, hasLosses)
    }
}

extension FetchReply.Status {
    /// One of the fields 4 to 7, 9 or 10.
    func encode(into out: inout ByteBuffer) {
        switch self {
        case .same: out.writePresent(4, varint: 1)
        case .object(let object): out.writeField(5, bytes: object)
        case .projection(let object): out.writeField(9, bytes: object)
        case .delta(let delta): out.writeField(10, bytes: delta)
        case .absent: out.writePresent(6, varint: 1)
        case .refused(let code): out.writePresent(7, varint: UInt64(code.rawValue))
        }
    }

    /// The status that the reader's field is; nil where it is none, and the field is passed over.
    init?(of reader: inout ProtobufReader) throws(ProtobufError) {
        switch reader.field {
        case 4 where try reader.bool(): self = .same
        case 5: self = .object(try reader.slice())
        case 6 where try reader.bool(): self = .absent
        case 7: self = .refused(try reader.errorCode())
        case 9: self = .projection(try reader.slice())
        case 10: self = .delta(try reader.slice())
        default:
            try reader.skip()
            return nil
        }
    }
}
