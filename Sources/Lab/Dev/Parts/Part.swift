// What `make parts` counts, and the parts that no request's line covers: the client's share of the codec, and siblings.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// One line of the budget.
struct Part: Sendable {
    /// What was done within the part's profile.
    struct Tally {
        let operations: Int
        /// Nil for a part without nodes.
        var records: Int?
        var messages: Int?
    }

    let name: String
    /// Builds what the part needs, and runs its loop so many times within `Callgrind.profile`.
    let measure: @Sendable (_ times: Int) throws -> Tally

    /// The short loops come first, while no cluster has left its memory behind.
    static let all = messages + causality + collections + requests
}

/// A part has not done what it is meant to count.
struct PartFailure: Error, CustomStringConvertible {
    let description: String

    init(_ description: String) { self.description = description }
}

extension Part {
    /// - Parameter prepare: returns a loop of so many operations, all of which is counted.
    init(name: String, operations: Int, prepare: @escaping @Sendable () throws -> () throws -> Void) {
        self.init(name: name) { times in
            let loop = try prepare()
            // Once before: what is made at the first use is not the part's.
            try loop()
            try Callgrind.profile(name) { for _ in 0 ..< times { try Callgrind.counted(loop) } }
            return Tally(operations: operations * times)
        }
    }

    /// What reaches no optimiser: a result that nobody reads need not be worked out.
    @inline(never) @_optimize(none)
    static func use(_ value: some Any) {}

    private static let key = ObjectKey(type: "lww", bucket: "bench", key: "key:1000001")
    private static let value = ByteBuffer(repeating: 0x78, count: 100)
    static let dot = Dot(
        ReplicaID(member: MemberNumber(1), incarnation: Incarnation(nonce: 0x1234_5678_9abc_def0, sub: 0)), 1_000)

    private static func object(_ dot: Dot) -> CausalObject {
        var object = CausalObject()
        object.write(dot: dot, payload: value, observed: VersionVector())
        return object
    }

    private static func roundTrip(_ name: String, _ message: Message) -> Part {
        Part(name: name, operations: 1_000) {
            {
                for _ in 0 ..< 1_000 {
                    var bytes = ByteBuffer()
                    message.encode(into: &bytes)
                    var decoder = FrameDecoder(maxFrameBytes: 1 << 20)
                    decoder.append(bytes)
                    if let frame = try decoder.next() { use(try Message.decode(frame)) }
                }
            }
        }
    }

    private static let requestID = RequestID(origin: 0x1234_5678_9abc_def0, sequence: 100_000)
    private static let receipt = Receipt(
        coordinator: MemberNumber(1), epoch: Epoch(1), asked: AskedQuorum(n: 3, quorum: 2), met: 2, metPrimary: 2,
        responders: [1, 2].map { Responder(member: MemberNumber($0), role: .primary, answer: .value) },
        duration: .microseconds(300), round: 3)

    /// Encoded, cut into a frame, decoded.
    private static let messages = [
        roundTrip(
            "message: a get",
            .request(
                Request(
                    id: requestID, epoch: Epoch(1), timeLeft: .seconds(1),
                    request: ClientRequest(key: key, operation: .get)))),
        roundTrip(
            "message: its answer",
            .response(Response(id: requestID, reply: ClientReply(result: .object(object(dot)), receipt: receipt)))),
        Part(name: "native: read a put's answer", operations: 1_000) {
            let receipt = Receipt(
                coordinator: MemberNumber(1), epoch: Epoch(1), asked: AskedQuorum(n: 3, quorum: 2), met: 2,
                metPrimary: 2, metDurable: 2,
                responders: [1, 2].map { Responder(member: MemberNumber($0), role: .primary, answer: .durable) },
                duration: .milliseconds(1), written: dot, round: 7)
            let reply = ClientReply(result: .stored(context: VersionVector([dot]), object: nil), receipt: receipt)
            let frame = Frame(.response(Response(id: requestID, reply: reply)))
            return { for _ in 0 ..< 1_000 { use(try Message.decode(frame)) } }
        },
    ]

    private static let causality = [
        Part(name: "object: merge two siblings", operations: 1_000) {
            let other = ReplicaID(member: MemberNumber(2), incarnation: dot.replica.incarnation)
            let (mine, theirs) = (object(dot), object(Dot(other, 9)))
            return {
                for _ in 0 ..< 1_000 {
                    var merged = mine
                    merged.merge(theirs)
                    use(merged)
                }
            }
        }
    ]
}
