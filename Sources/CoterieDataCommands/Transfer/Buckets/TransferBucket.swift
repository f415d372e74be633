// A bucket of any kind as import and export see it: read all that a key holds, or make it hold just what a row says.

import CoterieCausality
import CoterieClient
import CoterieCommandSupport
import CoterieHTTP
import CoteriePrimitives
import CoterieRedisTransfer
import CoterieRedisTypes
import CoterieRing
import CoterieServer
import CoterieWire
import NIOCore

/// Its methods throw a `RowFault` where one key is at fault, and else what stops the transfer.
struct TransferBucket: Sendable {
    typealias Replacement = (outcome: TransferProgress.Outcome, wasThere: Bool)

    /// Long enough for the cluster to notice that a node has died.
    private static let pauses: [Duration] = [.milliseconds(100), .milliseconds(500), .seconds(2), .seconds(4)]
    private static let faultsOfOneKey: Set<CoterieError.Code> = [
        .badRequest, .keyTooLarge, .valueTooLarge, .tooManySiblings, .badOperation, .operationRefused,
        .unreadableContent,
    ]

    let client: CoterieClient
    let bucket: Bucket
    let kind: TypeKind
    private(set) var options: RequestOptions

    /// Reads one key, which teaches the client the layout, and fails early on a wrong name, quorum or login.
    init(_ name: String, type: String, _ flags: RequestFlags, _ session: DataSession) async throws {
        client = session.client
        bucket = client.bucket(name, type: type)
        options = flags.options
        try await Self.probe(bucket, options)
        guard let known = client.layout?.bucketType(named: type) else {
            throw CoterieError(.unreachable, "no node has told the layout of the cluster")
        }
        kind = known.kind
    }

    private static func probe(_ bucket: Bucket, _ options: RequestOptions) async throws {
        do { _ = try await bucket.read("coterie", options: options) } catch {
            // A collection in pages may happen to have this name.
            if error.code != .unreadableContent { throw error }
        }
    }

    var name: String { ((bucket.type == "default" ? "" : "\(bucket.type)/") + bucket.name).printable }
    var pageTimeout: Duration? { options.timeout.map { .nanoseconds($0.nanoseconds) } }

    /// Whether a plain value is written faster to a key that is known to have none.
    var gainsFromFreshKeys: Bool { kind == .siblings }

    /// False also for a user who may not list.
    func seemsEmpty() async -> Bool {
        var keys = bucket.keys(pageTimeout: pageTimeout).makeAsyncIterator()
        do { return try await keys.next() == nil } catch { return false }
    }

    func objectKey(_ key: ByteBuffer) -> ObjectKey {
        ObjectKey(type: ByteBuffer(string: bucket.type), bucket: ByteBuffer(string: bucket.name), key: key)
    }

    /// As the replicas hold it.
    func object(of key: ByteBuffer) async throws -> CausalObject {
        let reply = try await client.perform(ClientRequest(key: objectKey(key), operation: .get, options: options))
        guard case .object(let object) = reply.result else { throw RowFault("a read was answered as a write") }
        return object
    }

    /// Nil where the key has no value.
    func entry(of key: ByteBuffer) async throws -> Entry? {
        try await retrying { _ in
            if kind == .redis { return try await redisValue(of: key).map { Entry(key: key, data: .redis($0)) } }
            switch try await bucket.read(key, options: options) {
            case .contents(let found): return found.isEmpty ? nil : Entry(key: key, data: .contents(found.values))
            case .typed(let found):
                guard found.isThere else { return nil }
                let value = try TypeJSON.value(found.value, of: found.type)
                return Entry(key: key, data: .typed(value), expires: found.receipt.expires)
            }
        }
    }

    /// - Parameter isFresh: the key is known to have no value.
    func replace(_ entry: Entry, isFresh: Bool) async throws -> Replacement {
        try await retrying { isFirst in
            switch entry.data {
            case .contents(let contents): try await put(contents, at: entry.key, isFresh: isFresh && isFirst)
            case .redis(let value): (try await assign(value, to: entry.key), false)
            case .typed(let value): (try await expiring(at: entry.expires).change(entry.key, to: value), false)
            }
        }
    }

    /// The same bucket, whose writes have that deadline unless `--ttl` says otherwise.
    private func expiring(at deadline: WallTime?) -> TransferBucket {
        var copy = self
        copy.options.ttl = options.ttl ?? deadline.map { TTL(until: $0, at: .present) }
        return copy
    }

    private func put(_ contents: [Content], at key: ByteBuffer, isFresh: Bool) async throws -> Replacement {
        let found = isFresh || kind == .lww ? nil : try await bucket.get(key, options: options)
        if let found, options.ttl == nil, found.values.count == contents.count,
            Set(found.values.map(\.undated)) == Set(contents)
        {
            return (.unchanged, true)
        }
        // With one context for all, each replaces what was found, and none the others.
        for content in contents {
            try await bucket.put(key, content, context: found?.context, options: expiring(at: content.expires).options)
        }
        return (.written, found?.isEmpty == false)
    }

    /// Begins `body` anew while the cluster is in trouble.
    private func retrying<Result>(_ body: (_ isFirst: Bool) async throws -> Result) async throws -> Result {
        var attempt = 0
        while true {
            do {
                return try await body(attempt == 0)
            } catch let fault as RedisKeyFault {
                throw RowFault("\(fault)")
            } catch let error as CoterieError {
                if Self.faultsOfOneKey.contains(error.code) { throw RowFault("\(error)") }
                guard attempt < Self.pauses.count, mayRetry(after: error) else { throw error }
                try await Task.sleep(for: Self.pauses[attempt])
                attempt += 1
            }
        }
    }

    private func mayRetry(after error: CoterieError) -> Bool {
        // An addition that is yet to appear would count twice.
        error.outcome == .unknown ? kind != .counter && kind != .map : error.exitStatus == .quorumNotMet
    }
}

extension Content {
    fileprivate var undated: Content {
        var content = self
        content.written = nil
        return content
    }
}
