// Codecs of the layout chain's messages.

import CoteriePrimitives
import NIOCore

extension Ballot {
    func encode(into out: inout ByteBuffer) {
        out.writeField(1, varint: number)
        out.writeField(2, fixed64: nonce)
    }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        self = .none
        while try reader.next() {
            switch reader.field {
            case 1: number = try reader.varint()
            case 2: nonce = try reader.fixed64()
            default: try reader.skip()
            }
        }
    }
}

extension Prepare {
    func encode(into out: inout ByteBuffer) {
        out.writeField(1, varint: epoch.rawValue)
        out.writeField(2) { ballot.encode(into: &$0) }
        out.writeField(3, bool: restores)
        if demanded != .none { out.writeField(4) { demanded.ballot.encode(into: &$0) } }
        out.writeField(5, varint: demanded.epoch.rawValue)
    }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        self.init(epoch: Epoch(0), ballot: .none)
        while try reader.next() {
            switch reader.field {
            case 1: epoch = try reader.epoch()
            case 2: ballot = try Ballot(decoding: reader.message())
            case 3: restores = try reader.bool()
            case 4: demanded.ballot = try Ballot(decoding: reader.message())
            case 5: demanded.epoch = try reader.epoch()
            default: try reader.skip()
            }
        }
    }
}

extension Promised {
    func encode(into out: inout ByteBuffer) {
        out.writeField(1, varint: epoch.rawValue)
        out.writeField(2) { ballot.encode(into: &$0) }
        switch outcome {
        case .promised(let pledge): out.writeField(3) { pledge.encode(into: &$0) }
        case .refused(let ballot): out.writeField(4) { ballot.encode(into: &$0) }
        case .voteless: out.writeField(5, bool: true)
        }
    }

    /// One of the outcomes must be there: an empty answer must not pass for a promise.
    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        var epoch = Epoch(0)
        var ballot = Ballot.none
        var outcome: Outcome?
        while try reader.next() {
            switch reader.field {
            case 1: epoch = try reader.epoch()
            case 2: ballot = try Ballot(decoding: reader.message())
            case 3: outcome = .promised(try Pledge(decoding: reader.message()))
            case 4: outcome = .refused(try Ballot(decoding: reader.message()))
            case 5: if try reader.bool() { outcome = .voteless }
            default: try reader.skip()
            }
        }
        guard let outcome else { throw .missingField(3) }
        self.init(epoch: epoch, ballot: ballot, outcome: outcome)
    }
}

extension Pledge {
    /// Also the form in which a voter records what it has promised.
    public func encode(into out: inout ByteBuffer) {
        if let accepted { out.writeField(1) { accepted.encode(into: &$0) } }
        if restored != .none { out.writeField(2) { restored.ballot.encode(into: &$0) } }
        for other in others { out.writeField(3) { other.encode(into: &$0) } }
        out.writeField(4, varint: restored.epoch.rawValue)
    }

    public init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        self.init()
        while try reader.next() {
            switch reader.field {
            case 1: accepted = try AcceptedLayout(decoding: reader.message())
            case 2: restored.ballot = try Ballot(decoding: reader.message())
            case 3: others.append(try RestoredVoter(decoding: reader.message()))
            case 4: restored.epoch = try reader.epoch()
            default: try reader.skip()
            }
        }
    }
}

extension AcceptedLayout {
    func encode(into out: inout ByteBuffer) {
        out.writeField(1) { ballot.encode(into: &$0) }
        out.writeField(2, bytes: layout)
    }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        var ballot = Ballot.none
        var layout: ByteBuffer?
        while try reader.next() {
            switch reader.field {
            case 1: ballot = try Ballot(decoding: reader.message())
            case 2: layout = try reader.slice()
            default: try reader.skip()
            }
        }
        guard let layout else { throw .missingField(2) }
        self.init(ballot: ballot, layout: layout)
    }
}

extension RestoredVoter {
    func encode(into out: inout ByteBuffer) {
        out.writeField(1, varint: UInt64(member.rawValue))
        out.writeField(2) { restored.ballot.encode(into: &$0) }
        out.writeField(3, varint: restored.epoch.rawValue)
    }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        self.init(MemberNumber(0), .none)
        while try reader.next() {
            switch reader.field {
            case 1: member = try reader.member()
            case 2: restored.ballot = try Ballot(decoding: reader.message())
            case 3: restored.epoch = try reader.epoch()
            default: try reader.skip()
            }
        }
    }
}

extension Accept {
    func encode(into out: inout ByteBuffer) {
        out.writeField(1, varint: epoch.rawValue)
        out.writeField(2) { ballot.encode(into: &$0) }
        out.writeField(3, bytes: layout)
    }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        var epoch = Epoch(0)
        var ballot = Ballot.none
        var layout: ByteBuffer?
        while try reader.next() {
            switch reader.field {
            case 1: epoch = try reader.epoch()
            case 2: ballot = try Ballot(decoding: reader.message())
            case 3: layout = try reader.slice()
            default: try reader.skip()
            }
        }
        guard let layout else { throw .missingField(3) }
        self.init(epoch: epoch, ballot: ballot, layout: layout)
    }
}

extension Accepted {
    func encode(into out: inout ByteBuffer) {
        out.writeField(1, varint: epoch.rawValue)
        out.writeField(2) { ballot.encode(into: &$0) }
        if let refused { out.writeField(3) { refused.encode(into: &$0) } }
    }

    init(decoding reader: consuming ProtobufReader) throws(ProtobufError) {
        self.init(epoch: Epoch(0), ballot: .none)
        while try reader.next() {
            switch reader.field {
            case 1: epoch = try reader.epoch()
            case 2: ballot = try Ballot(decoding: reader.message())
            case 3: refused = try Ballot(decoding: reader.message())
            default: try reader.skip()
            }
        }
    }
}
