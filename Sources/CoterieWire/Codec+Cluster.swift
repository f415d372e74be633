// Codecs of layout, heartbeat, gossip, introduction and bucket properties.

import CoteriePrimitives
import CoterieRing
import NIOCore

extension LayoutRequest {
    func encode(into out: inout ByteBuffer) {
        out.writeField(1, varint: epoch.rawValue)
        out.writeField(2, varint: exchange)
        out.writeField(3, varint: era.rawValue)
    }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        self.init(epoch: Epoch(0))
        while try reader.next() {
            switch reader.field {
            case 1: epoch = try reader.epoch()
            case 2: exchange = try reader.varint()
            case 3: era = try reader.epoch()
            default: try reader.skip()
            }
        }
    }
}

extension LayoutReply {
    func encode(into out: inout ByteBuffer) {
        out.writeField(1, bytes: layout)
        out.writeField(2, varint: round)
        out.writeField(3, varint: exchange)
        out.writeField(4, varint: voteLoss)
    }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        var layout: ByteBuffer?
        var round: UInt64 = 0
        var exchange: UInt64 = 0
        var voteLoss: UInt64 = 0
        while try reader.next() {
            switch reader.field {
            case 1: layout = try reader.slice()
            case 2: round = try reader.varint()
            case 3: exchange = try reader.varint()
            case 4: voteLoss = try reader.varint()
            default: try reader.skip()
            }
        }
        guard let layout else { throw .missingField(1) }
        self.init(layout: layout, round: round, exchange: exchange, voteLoss: voteLoss)
    }
}

extension Heartbeat {
    func encode(into out: inout ByteBuffer) {
        out.writeField(1, varint: sequence)
        out.writeField(2, bool: isReply)
        out.writeField(3, varint: epoch.rawValue)
    }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        self.init(sequence: 0, isReply: false, epoch: Epoch(0))
        while try reader.next() {
            switch reader.field {
            case 1: sequence = try reader.varint()
            case 2: isReply = try reader.bool()
            case 3: epoch = try reader.epoch()
            default: try reader.skip()
            }
        }
    }
}

extension Gossip {
    func encode(into out: inout ByteBuffer) {
        out.writeField(1, varint: epoch.rawValue)
        out.writeField(2, bytes: content)
        if let wall { out.writePresent(3, zigzag: wall.milliseconds) }
    }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        var epoch = Epoch(0)
        var content: ByteBuffer?
        var wall: WallTime?
        while try reader.next() {
            switch reader.field {
            case 1: epoch = try reader.epoch()
            case 2: content = try reader.slice()
            case 3: wall = try reader.wallTime()
            default: try reader.skip()
            }
        }
        guard let content else { throw .missingField(2) }
        self.init(epoch: epoch, content: content, wall: wall)
    }
}

extension PropertiesUpdate {
    func encode(into out: inout ByteBuffer) {
        out.writeField(1, bytes: bucket)
        out.writeField(2) { properties.encode(into: &$0) }
        out.writeField(3, fixed64: time)
        out.writeField(4, varint: UInt64(author.rawValue))
    }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        var bucket: ByteBuffer?
        var properties: BucketProperties?
        var time: UInt64 = 0
        var author = MemberNumber(0)
        while try reader.next() {
            switch reader.field {
            case 1: bucket = try reader.slice()
            case 2: properties = try BucketProperties(decoding: reader.message())
            case 3: time = try reader.fixed64()
            case 4: author = try reader.member()
            default: try reader.skip()
            }
        }
        guard let bucket else { throw .missingField(1) }
        guard let properties else { throw .missingField(2) }
        self.init(bucket: bucket, properties: properties, time: time, author: author)
    }
}

// The fields are those of `Properties` in layout.proto: there they are a bucket type's, here a bucket's overrides.
extension BucketProperties {
    func encode(into out: inout ByteBuffer) {
        out.write(atMost: 10 * 20) {
            $0.optional(1, r)
            $0.optional(2, w)
            $0.optional(3, pr)
            $0.optional(4, pw)
            $0.optional(5, dw)
            $0.optional(6, nodeConfirms)
            $0.optional(7, basicQuorum)
            $0.optional(8, notfoundOK)
            $0.optional(9, sloppy)
            $0.optional(10, returnBody)
        }
        if let timeout { out.writePresent(11, varint: UInt64(clamping: timeout.nanoseconds)) }
    }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        self.init()
        while try reader.next() {
            switch reader.field {
            case 1: r = try reader.quorum()
            case 2: w = try reader.quorum()
            case 3: pr = try reader.quorum()
            case 4: pw = try reader.quorum()
            case 5: dw = try reader.quorum()
            case 6: nodeConfirms = try reader.quorum()
            case 7: basicQuorum = try reader.bool()
            case 8: notfoundOK = try reader.bool()
            case 9: sloppy = try reader.bool()
            case 10: returnBody = try reader.bool()
            case 11: timeout = TimeSpan(nanoseconds: Int64(clamping: try reader.varint()))
            default: try reader.skip()
            }
        }
    }
}

extension Introduce {
    func encode(into out: inout ByteBuffer) {
        out.writeField(1, varint: epoch.rawValue)
        out.writePresent(2, fixed64: store)
    }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        var epoch = Epoch(0)
        var store: UInt64?
        while try reader.next() {
            switch reader.field {
            case 1: epoch = try reader.epoch()
            case 2: store = try reader.fixed64()
            default: try reader.skip()
            }
        }
        guard let store else { throw .missingField(2) }
        self.init(epoch: epoch, store: store)
    }
}

extension IntroduceReply {
    func encode(into out: inout ByteBuffer) {
        out.writeField(1, varint: epoch.rawValue)
        out.writePresent(2, bool: knownBefore)
        for known in known { out.writeField(3) { known.encode(into: &$0) } }
        out.writeField(4, varint: round)
        out.writeField(5, bool: mayHaveAccepted)
    }

    /// `knownBefore` must be there: an empty answer must not pass for "you are new".
    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        var epoch = Epoch(0)
        var knownBefore: Bool?
        var known: [KnownStore] = []
        var round: UInt64 = 0
        var mayHaveAccepted = false
        while try reader.next() {
            switch reader.field {
            case 1: epoch = try reader.epoch()
            case 2: knownBefore = try reader.bool()
            case 3: known.append(try KnownStore(decoding: try reader.message()))
            case 4: round = try reader.varint()
            case 5: mayHaveAccepted = try reader.bool()
            default: try reader.skip()
            }
        }
        guard let knownBefore else { throw .missingField(2) }
        self.init(epoch: epoch, knownBefore: knownBefore, known: known, round: round, mayHaveAccepted: mayHaveAccepted)
    }
}

extension KnownStore {
    func encode(into out: inout ByteBuffer) {
        out.writeField(1, varint: UInt64(member.rawValue))
        out.writePresent(2, fixed64: store)
    }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        var member = MemberNumber(0)
        var store: UInt64?
        while try reader.next() {
            switch reader.field {
            case 1: member = try reader.member()
            case 2: store = try reader.fixed64()
            default: try reader.skip()
            }
        }
        guard let store else { throw .missingField(2) }
        self.init(member, store: store)
    }
}
