// Arbitrary keys, values, types and deadlines go through `coterie export` and `coterie import`, and must come out as the same bytes.
// The Swift client writes and reads them, so that no mistake of the export can hide one of the import.

import CoterieClient
import CoteriePrimitives
import CoterieRedisTransfer
import CoterieRedisTypes
import CoterieRing
import CoterieTypes
import CoterieWire
import Foundation
import NIOCore
import NIOHTTP1
import Testing

@testable import CoterieCommandSupport
@testable import CoterieOperatingCommands

@Suite(.serialized) struct TransferPropertyTests {
    private static let types: [(name: String, kind: TypeKind)] = [
        ("default", .siblings), ("lww", .lww), ("counters", .counter), ("sets", .set), ("gsets", .gset),
        ("flags", .flag), ("registers", .register), ("maxima", .max), ("minima", .min), ("maps", .map),
        ("redis", .redis),
    ]
    private static let formats = ["jsonl", "csv"]

    @Test(arguments: [1] as [UInt64]) func anImportGivesEachKeyTheExportedBytesAndDeadline(seed: UInt64) async throws {
        try await Scratch.withCluster { scratch in
            var configuration = CoterieClient.Configuration(seeds: try scratch.cluster().members.map(\.peer))
            configuration.types = .standard
            let client = try CoterieClient(configuration: configuration)
            var draws = Draws(generator: SeededGenerator(seed: seed))
            for (type, kind) in Self.types {
                try await copy(type, kind, &draws, client, scratch)
            }
            try await replaceDeadlines(client, scratch)
            await client.close()
        }
    }

    private func run(_ line: String, _ scratch: Scratch, status: Int32 = 0) async throws -> String {
        let ran = try await Binary.run(line.split(separator: " ").map(String.init), in: scratch)
        try #require(ran.status == status, "\(line): \(ran)")
        return ran.output
    }

    /// Each format's target has a default TTL. A key there is absent, has another value, or has the same value and perhaps another deadline.
    private func copy(
        _ type: String, _ kind: TypeKind, _ draws: inout Draws, _ client: CoterieClient, _ scratch: Scratch
    )
        async throws
    {
        let source = Store(client: client, type: type, bucket: "source", kind: kind)
        let targets = Self.formats.map { Store(client: client, type: type, bucket: $0, kind: kind) }
        let keys = (0 ..< 24).map {
            ByteBuffer(bytes: draws.bytes().readableBytesView + [UInt8(65 + $0)] + draws.bytes().readableBytesView)
        }
        for key in keys {
            let writes = draws.writes(of: kind)
            try await source.write(writes, to: key, until: draws.deadline())
            for target in targets {
                let earlier = [[], writes, draws.writes(of: kind)][draws.generator.below(3)]
                try await target.write(earlier, to: key, until: draws.deadline())
            }
        }
        for target in targets {
            if kind != .redis {
                let answer = try await HTTPCall(
                    endpoint: try scratch.cluster().members[0].http, method: .PUT,
                    path: "/types/\(type)/buckets/\(target.bucket)/props",
                    headers: [("Content-Type", "application/json")],
                    body: ByteBuffer(string: #"{"props":{"ttl":"1d"}}"#), timeout: .seconds(30)
                ).perform()
                try #require(answer.status == 204)
            }
            let file = "\(type).\(target.bucket)"
            _ = try await run("export source \(file) --type \(type)", scratch)
            _ = try await run("import \(target.bucket) \(file) --type \(type)", scratch)
            for key in keys {
                let (wanted, found) = (try await source.state(of: key), try await target.state(of: key))
                #expect(!wanted.isEmpty && found == wanted, "\(file): key \(Array(buffer: key))")
            }
        }
        guard kind != .lww, kind != .redis else { return }
        #expect(try await run("import csv \(type).jsonl --type \(type)", scratch).contains(" 0 written, 24 unchanged"))
    }

    /// `--ttl`, and rows whose deadline has passed or cannot be.
    private func replaceDeadlines(_ client: CoterieClient, _ scratch: Scratch) async throws {
        let key = ByteBuffer(string: "k")
        for (type, kind, value) in [
            ("default", TypeKind.siblings, #""v""#), ("sets", .set, #"["v"]"#), ("redis", .redis, #""v""#),
        ] {
            let store = Store(client: client, type: type, bucket: "timed", kind: kind)
            func load(_ deadline: String, _ flags: String = "", status: Int32 = 0) async throws -> [Bool] {
                try scratch.write(#"{"key":"k","value":\#(value),"expiresAtMs":\#(deadline)}"#, to: "row.jsonl")
                _ = try await run("import timed row.jsonl --type \(type) \(flags)", scratch, status: status)
                return try await store.state(of: key).map { $0.deadline != nil }
            }
            #expect(try await load("null") == [false])
            if kind != .redis { #expect(try await load("1900000000000000", status: 65) == [false]) }
            #expect(try await load("null", "--ttl 1h") == [true])
            #expect(try await load("1", "--ttl never") == [false])
            #expect(try await load("1") == [])
        }
    }
}

private enum Write {
    case put(Content)
    case update(ByteBuffer)
    case redis(RedisValue.Content)
}

/// One bucket, as the Swift client uses it.
private struct Store {
    struct Value: Hashable {
        let bytes: [UInt8]
        let deadline: WallTime?
    }

    let client: CoterieClient
    let type: String
    let bucket: String
    let kind: TypeKind

    private func name(_ key: ByteBuffer) -> ObjectKey {
        ObjectKey(type: ByteBuffer(string: type), bucket: ByteBuffer(string: bucket), key: key)
    }

    func write(_ writes: [Write], to key: ByteBuffer, until deadline: WallTime?) async throws {
        var options = RequestOptions()
        // Every owner has the write, so that the export's listing finds the key.
        (options.ttl, options.w) = (deadline.map { TTL(until: $0, at: .present) }, .all)
        for write in writes {
            switch write {
            case .put(let content): try await client.bucket(bucket, type: type).put(key, content, options: options)
            case .update(let operation):
                _ = try await client.perform(
                    ClientRequest(
                        key: name(key), operation: .update(operation, context: nil, id: nil), options: options))
            case .redis(let content):
                try await RemoteKey(name(key), through: client).replace(with: RedisValue(content, until: deadline))
            }
        }
    }

    /// One value for each sibling, ascending; none if the key is absent.
    func state(of key: ByteBuffer) async throws -> [Value] {
        if kind == .redis {
            let value = try await RemoteKey(name(key), through: client).read()
            return value.content == .nothing
                ? [] : [Value(bytes: Array(buffer: value.canonicalBytes()), deadline: value.until)]
        }
        switch try await client.bucket(bucket, type: type).read(key) {
        case .typed(let found):
            return found.isThere ? [Value(bytes: Array(buffer: found.value), deadline: found.receipt.expires)] : []
        case .contents(let found):
            return found.values.map { content in
                var content = content
                content.written = nil
                return Value(bytes: Array(buffer: content.encoded()), deadline: content.expires)
            }.sorted { $0.bytes.lexicographicallyPrecedes($1.bytes) }
        }
    }
}

/// Data of the pieces that CSV, JSON, Unicode and the names of a map's fields treat specially.
private struct Draws {
    private static let pieces: [[UInt8]] =
        [
            "a", "5", "\"", ",", "\n", "\r", "\t", " ", "=", "-", "'", "\\", "_", "\u{301}", "\u{600}", "🏽", "\u{FEFF}",
            "\0",
        ].map { Array($0.utf8) } + [[0xFF]]
    /// Different bytes, and equal as Swift's strings.
    private static let twins = ["\u{E9}", "e\u{301}"].map { ByteBuffer(string: $0) }

    var generator: SeededGenerator

    mutating func bytes() -> ByteBuffer {
        if generator.chance(1, in: 2) { return Self.twins[generator.below(2)] }
        return ByteBuffer(bytes: (0 ..< generator.below(4)).flatMap { _ in generator.pick(Self.pieces) ?? [] })
    }

    mutating func deadline() -> WallTime? {
        guard generator.chance(1, in: 2) else { return nil }
        return WallTime(milliseconds: WallTime.present.milliseconds + 3_600_000 + Int64(generator.below(1 << 40)))
    }

    mutating func writes(of kind: TypeKind) -> [Write] {
        switch kind {
        case .siblings: (0 ... generator.below(5) / 3).map { _ in .put(content()) }
        case .lww: [.put(content())]
        case .redis: [.redis(redis())]
        default: [.update(operation(of: kind, depth: 0))]
        }
    }

    private mutating func several() -> [ByteBuffer] { (0 ... generator.below(3)).map { _ in bytes() } }
    private mutating func text() -> String { String(buffer: bytes()) }
    private mutating func number() -> Int64 { generator.pick([0, 1, -5, 7, 1 << 61 + 1, -(1 << 61)]) ?? 0 }

    private mutating func content() -> Content {
        guard generator.chance(1, in: 3) else { return Content(bytes(), contentType: text()) }
        return Content(
            bytes(), charset: text(), metadata: [NamedValue(text(), text())], indexes: [NamedValue("age_int", "5")],
            links: [Link(bucket: text(), key: text(), tag: text())])
    }

    private mutating func operation(of kind: TypeKind, depth: Int) -> ByteBuffer {
        switch kind {
        case .counter: return CounterOperation.add(number()).canonicalBytes()
        case .set: return SetOperation(adds: several()).canonicalBytes()
        case .gset: return ElementList(several()).canonicalBytes()
        case .flag: return true.canonicalBytes()
        case .register: return bytes().canonicalBytes()
        case .max, .min: return number().canonicalBytes()
        default:
            let kinds: [TypeKind] = [.counter, .set, .gset, .flag, .register, .max, .min] + (depth < 2 ? [.map] : [])
            let fields = Set(
                (0 ... generator.below(12)).map { _ in Field(bytes(), type: generator.pick(kinds)?.rawValue ?? "") })
            let updates = fields.sorted().map {
                MapOperation.Update($0, operation(of: TypeKind(rawValue: $0.type), depth: depth + 1))
            }
            return MapOperation(updates: updates).canonicalBytes()
        }
    }

    private mutating func redis() -> RedisValue.Content {
        switch generator.below(6) {
        case 0: return .hash(of: several().map { RedisPair($0, bytes()) })
        case 1: return .set(of: several())
        case 2:
            let scores: [Double] = [0.1, -3, 1e300, .leastNonzeroMagnitude, 9_007_199_254_740_994, 1e19, -.infinity]
            return .sortedSet(of: several().map { RedisScore($0, generator.pick(scores) ?? 0) })
        case 3:
            var sketch = DistinctSketch()
            sketch.insert(bytes())
            return .sketch(sketch)
        case 4: return .list(several())
        default: return .string(bytes())
        }
    }
}
