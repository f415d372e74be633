// The payloads of a counter.
//
//     payload := version (1), kind (1 byte), rest
//     kind 1: an addition without a name; rest: amount
//     kind 2: an addition with a name; rest: amount, name (client 8 bytes, number varint)
//     kind 3: a fold of the minter's own additions; rest: sum, counter of the anchor
//     kind 4: an addition with a name that has a round; rest: amount, name, round varint
//     kind 5: a fold of an earlier life's additions; rest: sum, anchor's dot
//     kind 6: a closing; rest: the last dot that it closes, round varint
//     kind 7: what a reset took; rest: count varint, names that ascend, each with its round
//     kind 8: an exclusion (Outage.swift)
//     kind 9: a stamp (Counter+Retention.swift); rest: the last dot that it dates, milliseconds
//     kind 10: an expiry; rest: the last dot that it dates, round varint
//
// Clients get only the kinds 1 to 7.

import CoterieCausality
import CoteriePrimitives
import NIOCore

/// The payload behind one live dot of a counter.
enum CounterEntry: Hashable {
    /// One operation's amount.
    case addition(Int64, OperationID?)
    /// The sum of many additions of one life, which counts while the anchor is live: one of them.
    case fold(Int64, anchor: Dot)
    /// The additions of one life up to this dot are about to be folded. `before`: names of earlier rounds were closed by then.
    case closing(upTo: Dot, before: UInt64)
    /// The named operations that a reset took, ascending: made again, they do not count.
    case taken([OperationID])
    case exclusion(Exclusion)
    /// One incarnation's entries up to this dot were there at this time.
    case stamp(upTo: Dot, at: WallTime)
    /// The retention of the made-up ids up to this dot ended in this round.
    case expiry(upTo: Dot, round: UInt64)

    static let exclusionKind: UInt8 = 8

    /// What it adds to the value; nil where it does not count. `isNew`: whether an addition of that name still does.
    @inline(__always)
    func amount(in object: CausalObject, isNew: (OperationID) -> Bool) -> Int64? {
        switch self {
        case .addition(let amount, let id): id.map(isNew) ?? true ? amount : nil
        case .fold(let sum, let anchor): object.holds(anchor) ? sum : nil
        case .closing, .taken, .exclusion, .stamp, .expiry: nil
        }
    }

    init(_ sibling: Sibling) throws(TypeFault) {
        var reader = TypeReader(sibling.payload, of: "a payload of the type counter")
        try reader.version(newest: 1)
        switch try reader.byte("kind") {
        case 1: self = .addition(try reader.signed("amount"), nil)
        case 2: self = .addition(try reader.signed("amount"), try reader.name(hasRound: false))
        case 3:
            let sum = try reader.signed("sum")
            let counter = try reader.varint("anchor")
            guard (1 ..< sibling.dot.counter).contains(counter) else {
                throw reader.fault("the anchor \(counter) is not before \(sibling.dot)")
            }
            self = .fold(sum, anchor: Dot(sibling.dot.replica, counter))
        case 4: self = .addition(try reader.signed("amount"), try reader.name(hasRound: true))
        case 5:
            let sum = try reader.signed("sum")
            let anchor = try reader.dot("anchor")
            guard anchor.replica != sibling.dot.replica else { throw reader.fault("the anchor is the minter's own") }
            self = .fold(sum, anchor: anchor)
        case 6: self = .closing(upTo: try reader.dot("last dot"), before: try reader.varint("round"))
        case 7:
            let count = try reader.count("names")
            var names: [OperationID] = []
            for _ in 0 ..< count { names.append(try reader.name(hasRound: nil)) }
            try reader.expectAscending(names, "names", by: <)
            self = .taken(names)
        case Self.exclusionKind: self = .exclusion(try Exclusion(from: &reader))
        case 9: self = .stamp(upTo: try reader.dot("last dot"), at: WallTime(milliseconds: try reader.signed("time")))
        case 10: self = .expiry(upTo: try reader.dot("last dot"), round: try reader.varint("round"))
        case let other: throw reader.fault("there is no entry \(other)")
        }
        try reader.expectEnd()
    }

    /// - Parameter minter: whose dot it gets.
    func encoded(by minter: ReplicaID) -> ByteBuffer {
        var out = ByteBuffer(capacity: 32)
        func begin(_ kind: UInt8) { out.writeInteger(1 << 8 | UInt16(kind)) }
        switch self {
        case .addition(let amount, let id):
            begin(id.map { $0.round > 0 ? 4 : 2 } ?? 1)
            out.writeSigned(amount)
            if let id {
                out.writeName(id)
                if id.round > 0 { out.writeVarint(id.round) }
            }
        case .fold(let sum, let anchor):
            let isOwn = anchor.replica == minter
            begin(isOwn ? 3 : 5)
            out.writeSigned(sum)
            if isOwn { out.writeVarint(anchor.counter) } else { out.writeDot(anchor) }
        case .closing(let last, let round):
            begin(6)
            out.writeDot(last)
            out.writeVarint(round)
        case .taken(let names):
            begin(7)
            out.writeVarint(UInt64(names.count))
            for name in names {
                out.writeName(name)
                out.writeVarint(name.round)
            }
        case .exclusion(let exclusion):
            begin(Self.exclusionKind)
            exclusion.append(to: &out)
        case .stamp(let last, let time):
            begin(9)
            out.writeDot(last)
            out.writeSigned(time.milliseconds)
        case .expiry(let last, let round):
            begin(10)
            out.writeDot(last)
            out.writeVarint(round)
        }
        return out
    }
}

extension CounterEntry {
    /// The end of an addition's payload: its name.
    var encodedName: ByteBuffer {
        var out = ByteBuffer()
        if case .addition(_, let id?) = self {
            out.writeName(id)
            if id.round > 0 { out.writeVarint(id.round) }
        }
        return out
    }

    /// The same where it lies, empty of an addition without a name; nil of other payloads.
    @inline(__always)
    static func name(in payload: UnsafeRawBufferPointer) -> UnsafeRawBufferPointer? {
        var place = 2
        guard payload.varint(at: &place) != nil, payload[1] == 1 || payload[1] == 2 || payload[1] == 4 else {
            return nil
        }
        return .init(rebasing: payload[place...])
    }

    /// Whether a payload may be of the operation with this name. Nothing of an addition is decoded, since a counter that is much
    /// used has very many.
    @inline(__always)
    static func mayBe(of name: ByteBuffer, _ sibling: Sibling) -> Bool {
        sibling.payload.withUnsafeReadableBytes { payload in
            guard let own = Self.name(in: payload) else { return true }
            return name.withUnsafeReadableBytes { compareBytes(own, $0) == 0 }
        }
    }
}

extension ByteBuffer {
    fileprivate mutating func writeName(_ id: OperationID) {
        writeInteger(id.client)
        writeVarint(id.number)
    }
}

extension TypeReader {
    /// `hasRound`: nil where a round of 0 is written too.
    fileprivate mutating func name(hasRound: Bool?) throws(TypeFault) -> OperationID {
        let client = try fixed64("operation's client")
        let number = try varint("operation's number")
        guard hasRound != false else { return OperationID(client: client, number: number) }
        let round = try varint("operation's round")
        if round == 0, hasRound == true { throw fault("a name with a round has round 0") }
        return OperationID(client: client, number: number, round: round)
    }

    fileprivate mutating func dot(_ field: String) throws(TypeFault) -> Dot {
        guard let dot = take({ $0.readDot() }) else { throw fault("the \(field) is no dot") }
        return dot
    }
}
