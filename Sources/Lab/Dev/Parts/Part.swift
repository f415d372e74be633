// Parts of the store by themselves, each a loop that a profiler can count.

import CoterieCausality
import CoteriePrimitives
import CoterieRESP
import CoterieRedisCommands
import CoterieRedisTypes
import CoterieNodeMachine
import CoterieRiak
import CoterieRing
import CoterieSimulation
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore

/// One part, measured by doing it again and again.
struct Part: Sendable {
    let name: String
    /// How many operations one call of the loop does.
    let operations: Int
    /// Builds what the part needs; the function that it gives is what is measured.
    let prepare: @Sendable () throws -> () throws -> Void

    static let all = whole + messages + causality + collections + storage + doors
}

extension Part {
    /// What reaches no optimiser: a result that nobody reads need not be worked out.
    @inline(never) @_optimize(none)
    static func use(_ value: some Any) {}

    private static func key(_ number: Int, type: String = "lww") -> ObjectKey {
        ObjectKey(type: type, bucket: "bench", key: "key:\(1_000_000 + number)")
    }

    private static let value = ByteBuffer(repeating: 0x78, count: 100)
    static let dot = Dot(
        ReplicaID(member: MemberNumber(1), incarnation: Incarnation(nonce: 0x1234_5678_9abc_def0, sub: 0)), 1_000)

    private static func object(_ dot: Dot) -> CausalObject {
        var object = CausalObject()
        object.write(dot: dot, payload: value, observed: VersionVector())
        return object
    }

    /// Requests through three machines: N=3, R=W=2, sixteen at a time.
    private static let whole = [
        Part(name: "get", operations: 320) {
            let circle = try MachineCircle()
            let keys = (0 ..< 320).map { key($0) }
            circle.perform(
                keys.map { ClientRequest(key: $0, operation: .put(Content(value), context: nil, condition: nil)) })
            let batches = stride(from: 0, to: 320, by: 16).map { start in
                keys[start ..< start + 16].map { ClientRequest(key: $0, operation: .get) }
            }
            return { for batch in batches { circle.perform(batch) } }
        },
        writes("put") { ClientRequest(key: key($0), operation: .put(Content(value), context: nil, condition: nil)) },
        writes("update: a SET", set),
        writes("ordered: an INCR", increment),
        ofAField("hash of 1,000: HGET") { _ in .get },
        ofAField("hash of 1,000: HSET") { assigning([$0]) },
    ]

    private static func set(_ number: Int) -> ClientRequest {
        ClientRequest(
            key: key(number, type: RedisUnion.name),
            operation: .update(RedisOperation.assign(value).canonicalBytes(), context: nil, id: nil))
    }

    private static func increment(_ number: Int) -> ClientRequest {
        let key = key(number, type: RedisUnion.name)
        var options = RequestOptions()
        options.ordered = .all
        let command = Arguments([ByteBuffer(string: "INCR"), key.key])
        options.procedure = Procedure(RedisProcedure(.commands([command])).canonicalBytes())
        let operation = RedisOperation.procedure(.conditional).canonicalBytes()
        return ClientRequest(key: key, operation: .update(operation, context: nil, id: nil), options: options)
    }

    private static func assigning(_ names: [ByteBuffer]) -> CoterieWire.Operation {
        .update(RedisOperation.fields(names.map { RedisPair($0, value) }).canonicalBytes(), context: nil, id: nil)
    }

    private static func ofAField(
        _ name: String, _ operation: @escaping @Sendable (ByteBuffer) -> CoterieWire.Operation
    ) -> Part {
        Part(name: name, operations: 16) {
            let (circle, key) = (try MachineCircle(), key(0, type: RedisUnion.name))
            let names = (0 ..< 1_000).map { ByteBuffer(string: "field \($0)") }
            circle.perform([ClientRequest(key: key, operation: assigning(names))])
            let batch = names.suffix(16).map { name in
                var request = ClientRequest(key: key, operation: operation(name))
                request.options.projection = Projection(onto: [name])
                return request
            }
            circle.perform(batch)
            return { circle.perform(batch) }
        }
    }

    private static func writes(_ name: String, _ request: @escaping @Sendable (Int) -> ClientRequest) -> Part {
        Part(name: name, operations: 320) {
            let circle = try MachineCircle()
            let batches = stride(from: 0, to: 320, by: 16).map { ($0 ..< $0 + 16).map(request) }
            return { for batch in batches { circle.perform(batch) } }
        }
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
                    request: ClientRequest(key: key(1), operation: .get)))),
        roundTrip(
            "message: its answer",
            .response(Response(id: requestID, reply: ClientReply(result: .object(object(dot)), receipt: receipt)))),
        roundTrip(
            "message: store",
            .store(
                Store(
                    exchange: 7, epoch: Epoch(1), round: 3, group: Group(partition: PartitionIndex(5), n: 3),
                    key: key(1),
                    object: object(dot).encoded(), event: Store.Event(dot: dot, previous: 0), durable: true))),
        roundTrip(
            "message: store reply",
            .storeReply(StoreReply(exchange: 7, epoch: Epoch(1), status: .stored(durable: true)))),
        roundTrip(
            "message: fetch",
            .fetch(
                Fetch(
                    exchange: 7, epoch: Epoch(1), group: Group(partition: PartitionIndex(5), n: 3), key: key(1),
                    digest: 42, timeLeft: .seconds(1)))),
        roundTrip(
            "message: fetch reply", .fetchReply(FetchReply(exchange: 7, epoch: Epoch(1), round: 3, status: .same))),
    ]

    private static let causality = [
        Part(name: "object: decode and encode", operations: 1_000) {
            let encoded = object(dot).encoded()
            return { for _ in 0 ..< 1_000 { use(try CausalObject(decoding: encoded).encoded()) } }
        },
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
        },
        Part(name: "clock: add an event", operations: 1_000) {
            var clock = PartitionClock()
            var counter: UInt64 = 0
            return {
                for _ in 0 ..< 1_000 {
                    counter += 1
                    _ = clock.add(Dot(dot.replica, counter))
                }
            }
        },
    ]

    private static let storage = [
        Part(name: "log: put", operations: 1_000) {
            let engine = try LogEngine.open(disk: SimulatedDisk(seed: 1))
            let group = Group(partition: PartitionIndex(5), n: 3)
            let keys = (0 ..< 1_000).map { key($0).bytes }
            return { for key in keys { try engine.put(value, note: ByteBuffer(), group, key) } }
        },
        Part(name: "log: get", operations: 1_000) {
            let engine = try LogEngine.open(disk: SimulatedDisk(seed: 1))
            let group = Group(partition: PartitionIndex(5), n: 3)
            let keys = (0 ..< 1_000).map { key($0).bytes }
            for key in keys { try engine.apply(Batch([Change(group: group, key: key, action: .put(value))])) }
            return { for key in keys { use(engine.get(group, key)) } }
        },
    ]

    private static let doors = [
        Part(name: "native: read a put", operations: 1_000) {
            let put = ClientRequest(key: key(1), operation: .put(Content(value), context: nil, condition: nil))
            let frame = Frame(.request(Request(id: requestID, epoch: Epoch(1), timeLeft: .seconds(1), request: put)))
            return { for _ in 0 ..< 1_000 { use(try Message.decode(frame)) } }
        },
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
        Part(name: "Redis: read a SET", operations: 1_000) {
            let command = ByteBuffer(string: "*3\r\n$3\r\nSET\r\n$12\r\nkey:00000001\r\n$3\r\nxxx\r\n")
            return {
                var reader = CommandReader(maxBytes: 1 << 20, maxArguments: 1 << 10)
                for _ in 0 ..< 1_000 {
                    reader.receive(command)
                    use(try reader.next())
                }
            }
        },
        Part(name: "Riak: read a put", operations: 1_000) {
            var frame = ByteBuffer()
            frame.writeInteger(UInt32(1 + 120))
            frame.writeInteger(UInt8(11))
            frame.writeRepeatingByte(0x0a, count: 120)
            let bytes = frame
            return {
                var reader = FrameReader(maxBytes: 1 << 20)
                for _ in 0 ..< 1_000 {
                    reader.receive(bytes)
                    use(try reader.next())
                }
            }
        },
    ]
}
