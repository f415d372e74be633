// The lines of the real path: what each writes beforehand, what it asks, and what it must be answered.

import CoterieCausality
import CoterieLoad
import CoteriePrimitives
import CoterieRiak
import CoterieTypes
import CoterieWire
import NIOCore

extension Part {
    static let requests = strings + objects + replicatedTypes + orderedCommands + indexes

    private init(_ name: String, _ line: @escaping @Sendable () -> RequestLine) {
        self.init(name: name) { try line().measure(as: name, times: $0) }
    }

    // MARK: Keys and values

    private static let keys = 2_000

    /// Scatters numbers one to one over `0 ..< count`, so requests that are under way together have different keys.
    private static func draw(_ number: Int, of count: Int = keys) -> Int { number * 7_919 % count }

    /// Ten bytes.
    private static func word(_ number: Int) -> String { "\(1_000_000_000 + number)" }

    /// 180 bytes.
    private static func value(_ number: Int) -> String { word(number) + String(repeating: "v", count: 170) }

    private static func key(_ number: Int, in type: String) -> ObjectKey {
        ObjectKey(type: type, bucket: "parts", key: word(number))
    }

    /// Writes each key through each node, so that its context has three entries. `keys` must be no multiple of 3.
    private static func throughEachNode(
        _ spoken: LoadProtocol, _ write: @escaping (_ key: Int, _ pass: Int) -> Exchange
    ) -> RequestLine.Fill {
        RequestLine.Fill(spoken: spoken, count: SteppedCluster.nodes * keys) { write($0 % keys, $0 / keys) }
    }

    // MARK: Redis

    private static func redis(_ words: [String], _ reply: String) -> Exchange {
        Exchange(request: .redis(words)) { _, bytes in String(buffer: bytes) == reply }
    }

    private static func bulk(_ text: String) -> String { "$\(text.utf8.count)\r\n\(text)\r\n" }
    private static func array(_ texts: [String]) -> String { "*\(texts.count)\r\n" + texts.map(bulk).joined() }

    private static func set(_ key: Int, to number: Int) -> Exchange {
        redis(["SET", word(key), value(number)], "+OK\r\n")
    }

    private static func get(_ number: Int) -> Exchange {
        redis(["GET", word(draw(number))], bulk(value(draw(number))))
    }

    private static func onStrings(pipeline: Int = 1, rounds: Int, _ exchange: @escaping (Int) -> Exchange)
        -> RequestLine
    {
        let fill = throughEachNode(.redis) { key, _ in set(key, to: key) }
        return RequestLine(spoken: .redis, pipeline: pipeline, rounds: rounds, fill: fill, exchange: exchange)
    }

    private static let strings = [
        Part("GET, pipeline 12") { onStrings(pipeline: 12, rounds: 24, get) },
        Part("GET") { onStrings(rounds: 24, get) },
        Part("MGET of 8") {
            onStrings(rounds: 6) { number in
                let keys = (8 * number ..< 8 * number + 8).map { draw($0) }
                return redis(["MGET"] + keys.map(word), array(keys.map(value)))
            }
        },
        Part("SET, pipeline 12") { onStrings(pipeline: 12, rounds: 24) { set(draw($0), to: $0) } },
        Part("SET") { onStrings(rounds: 24) { set(draw($0), to: $0) } },
    ]

    /// An ordered command is written by its group's holder, whichever node it is sent to.
    private static func onEachKey(_ write: @escaping (Int) -> Exchange) -> RequestLine.Fill {
        RequestLine.Fill(spoken: .redis, count: keys, exchange: write)
    }

    private static func increments(pipeline: Int) -> RequestLine {
        RequestLine(spoken: .redis, pipeline: pipeline, fill: onEachKey { redis(["INCR", word($0)], ":1\r\n") }) {
            redis(["INCR", word(draw($0))], ":\(2 + $0 / keys)\r\n")
        }
    }

    private static func pairs(_ fields: Int) -> [String] { (0 ..< fields).flatMap { [word($0), word($0)] } }

    private static func onHashes(_ exchange: @escaping (Int) -> Exchange) -> RequestLine {
        let fill = onEachKey { redis(["HSET", word($0)] + pairs(20), ":20\r\n") }
        return RequestLine(spoken: .redis, fill: fill, exchange: exchange)
    }

    private static func onLargeHash(_ exchange: @escaping (Int) -> Exchange) -> RequestLine {
        let fill = RequestLine.Fill(spoken: .redis, count: 1) { _ in
            redis(["HSET", "hash"] + pairs(1_000), ":1000\r\n")
        }
        return RequestLine(spoken: .redis, rounds: 6, fill: fill, exchange: exchange)
    }

    private static let members = 50_000

    /// The member `2n` has the rank and the score `draw(n)`. Odd members are free.
    private static func onSortedSet(_ exchange: @escaping (Int) -> Exchange) -> RequestLine {
        // In one command, because a new tree is built far faster than one grows.
        let fill = RequestLine.Fill(spoken: .redis, count: 1) { _ in
            let entries = (0 ..< members).flatMap { ["\(draw($0, of: members))", word(2 * $0)] }
            return redis(["ZADD", "ranking"] + entries, ":\(members)\r\n")
        }
        return RequestLine(spoken: .redis, rounds: 6, fill: fill, exchange: exchange)
    }

    private static let orderedCommands = [
        Part("INCR") { increments(pipeline: 1) },
        Part("INCR, pipeline 12") { increments(pipeline: 12) },
        Part("native put if absent") {
            func create(_ number: Int) -> Exchange {
                let content = Content(ByteBuffer(string: value(number)))
                return write(key(number, in: "default"), .put(content, context: nil, condition: .absent))
            }
            return RequestLine(spoken: .native, fill: .init(spoken: .native, count: keys, exchange: create)) {
                create(keys + $0)
            }
        },
        Part("HSET, 20 fields") {
            onHashes { redis(["HSET", word(draw($0)), word($0 % 20), word(20 + $0)], ":0\r\n") }
        },
        Part("HGETALL, 20 fields") { onHashes { redis(["HGETALL", word(draw($0))], array(pairs(20))) } },
        Part("HSET, 1,000 fields") {
            onLargeHash { redis(["HSET", "hash", word(draw($0, of: 1_000)), word(1_000 + $0)], ":0\r\n") }
        },
        Part("HGET, 1,000 fields") {
            onLargeHash { redis(["HGET", "hash", word(draw($0, of: 1_000))], bulk(word(draw($0, of: 1_000)))) }
        },
        Part("ZADD, 50,000 members") {
            onSortedSet { number in
                let neighbour = draw(number, of: members)
                let member = word(2 * (neighbour + number / members * members) + 1)
                return redis(["ZADD", "ranking", "\(draw(neighbour, of: members))", member], ":1\r\n")
            }
        },
        Part("ZRANK, 50,000 members") {
            onSortedSet { number in
                let member = draw(number, of: members)
                return redis(["ZRANK", "ranking", word(2 * member)], ":\(draw(member, of: members))\r\n")
            }
        },
    ]

    // MARK: Objects

    /// A reply without a value says no more than that the write has succeeded.
    private static func write(_ key: ObjectKey, _ operation: CoterieWire.Operation) -> Exchange {
        Exchange(request: LoadRequest(.object(ClientRequest(key: key, operation: operation)))) { reply, _ in
            reply.found == nil
        }
    }

    private static func put(_ key: Int, _ number: Int, indexes: [NamedValue] = []) -> Exchange {
        var content = Content(ByteBuffer(string: value(number)))
        if !indexes.isEmpty { content.indexes = indexes }
        return write(Self.key(key, in: "lww"), .put(content, context: nil, condition: nil))
    }

    private static func gets(_ spoken: LoadProtocol) -> RequestLine {
        RequestLine(spoken: spoken, rounds: 24, fill: throughEachNode(.native) { key, _ in put(key, key) }) { number in
            Exchange(request: .get(key(draw(number), in: "lww"))) { reply, _ in
                reply.values == [ByteBuffer(string: value(draw(number)))]
            }
        }
    }

    private static func puts(_ spoken: LoadProtocol) -> RequestLine {
        RequestLine(spoken: spoken, fill: throughEachNode(.native) { key, _ in put(key, key) }) { put(draw($0), $0) }
    }

    private static let objects = [
        Part("native get") { gets(.native) },
        Part("native put") { puts(.native) },
        Part("Riak get") { gets(.riak) },
        Part("HTTP GET") { gets(.http) },
        Part("HTTP PUT") { puts(.http) },
    ]

    // MARK: Replicated types

    private static func count(_ key: Int) -> Exchange {
        write(Self.key(key, in: "counters"), .update(CounterOperation.add(1).canonicalBytes(), context: nil, id: nil))
    }

    private static func add(_ elements: some Sequence<Int>, to key: Int) -> Exchange {
        let operation = SetOperation(adds: elements.map { ByteBuffer(string: word($0)) })
        return write(Self.key(key, in: "sets"), .update(operation.canonicalBytes(), context: nil, id: nil))
    }

    private static let replicatedTypes = [
        Part("native counter add") {
            RequestLine(spoken: .native, fill: throughEachNode(.native) { key, _ in count(key) }) { count(draw($0)) }
        },
        Part("native set add, 20 elements") {
            let fill = throughEachNode(.native) { key, pass in add(stride(from: pass, to: 20, by: 3), to: key) }
            return RequestLine(spoken: .native, fill: fill) { add([20 + $0], to: draw($0)) }
        },
        Part("native set add, 100,000 elements") {
            // In the order of the pages. Otherwise each update would rewrite most of the set.
            let hashes = (0 ..< 100_000).map {
                ByteBuffer(string: word($0)).withUnsafeReadableBytes(HashRanges.hash(of:))
            }
            let elements = hashes.indices.sorted { hashes[$0] < hashes[$1] }
            let fill = RequestLine.Fill(spoken: .native, count: 500, atOnce: 1) {
                add(elements[200 * $0 ..< 200 * $0 + 200], to: 0)
            }
            return RequestLine(spoken: .native, rounds: 6, fill: fill) { add([100_000 + $0], to: 0) }
        },
    ]

    // MARK: Indexes

    /// Through Riak's protocol. HTTP answers a query in a task, on a thread that cannot be stepped.
    private static func matches(of hits: Int) -> RequestLine {
        let terms = keys / hits
        let fill = throughEachNode(.native) { key, _ in
            put(key, key, indexes: [NamedValue("team_int", "\(key % terms)")])
        }
        return RequestLine(spoken: .riak, rounds: 2, fill: fill) { number in
            let term = draw(number, of: terms)
            // The field numbers are those of RpbIndexReq and RpbIndexResp.
            var query = ByteBuffer()
            query.writeFrame(RequestCode.index.rawValue) {
                $0.writeField(1, string: "parts")
                $0.writeField(2, string: "team_int")
                $0.writePresent(3, varint: 0)
                $0.writeField(4, string: "\(term)")
                $0.writeField(12, string: "lww")
            }
            return Exchange(request: LoadRequest(.rendered(query, replies: 1, writes: false))) { _, frame in
                var (fields, found) = (ProtobufReader(ByteBuffer(frame.readableBytesView.dropFirst(5))), [String]())
                while try fields.next() { found.append(try fields.string()) }
                return found.sorted() == stride(from: term, to: keys, by: terms).map(word)
            }
        }
    }

    private static let indexes = [
        Part("index, 10 hits") { matches(of: 10) },
        Part("index, 100 hits") { matches(of: 100) },
    ]
}
