// A bucket of any kind as import and export see it: read all that a key holds, or make it hold just what a row says.

import CoterieAPI
import CoterieCausality
import CoterieClient
import CoterieCommandSupport
import CoterieConfig
import CoteriePrimitives
import CoterieRedisTransfer
import CoterieRedisTypes
import CoterieRing
import CoterieWire
import NIOCore

/// Its methods throw a `RowFault` where one key is at fault, and else what stops the transfer.
struct TransferBucket: Sendable {
    typealias Replacement = (outcome: TransferProgress.Outcome, wasThere: Bool)

    /// Long enough for the cluster to notice that a node has died.
    private static let pauses: [Duration] = [.milliseconds(100), .milliseconds(500), .seconds(2), .seconds(4)]
    private static let faultsOfOneKey: Set<CoterieError.Code> = [
        .badRequest, .keyTooLarge, .valueTooLarge, .tooManySiblings, .badOperation, .operationRefused,
        .unreadableContent, .preconditionFailed,
    ]

    let client: CoterieClient
    let bucket: Bucket
    let kind: TypeKind
    /// Without a TTL: each write has that of its row.
    let options: RequestOptions
    /// `--ttl`, which replaces the rows' deadlines.
    private let ttl: TTL?

    /// Reads one key, which teaches the client the layout, and fails early on a wrong name, quorum or login.
    init(_ name: String, type: String, _ flags: RequestFlags, _ session: DataSession) async throws {
        client = session.client
        bucket = client.bucket(name, type: type)
        var options = flags.options
        ttl = options.ttl.take()
        self.options = options
        try await Self.probe(bucket, options)
        guard let known = try await client.knownLayout().bucketType(named: type) else {
            throw CoterieError(.unknownBucketType, "there is no bucket type \(type.quoted)")
        }
        kind = known.kind
    }

    private static func probe(_ bucket: Bucket, _ options: RequestOptions) async throws {
        do { _ = try await bucket.read("coterie", options: options) } catch {
            // A collection in pages may happen to have this name, and the user may be limited to other keys.
            if error.code != .unreadableContent, error.code != .forbidden { throw error }
        }
    }

    var name: String { ((bucket.type == "default" ? "" : "\(bucket.type)/") + bucket.name).printable }
    var pageTimeout: Duration? { options.timeout.map { .nanoseconds($0.nanoseconds) } }

    /// Whether a plain value is written faster to a key that is known to have none.
    var gainsFromFreshKeys: Bool { kind == .siblings }

    /// False also for a user who may not list.
    func seemsEmpty() async -> Bool {
        var keys = bucket.keys(r: options.r, pageTimeout: pageTimeout).makeAsyncIterator()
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

    /// Gives the key exactly the row's value and deadline. A row that has expired leaves the key absent.
    /// - Parameter isFresh: the key is known to have no value.
    func replace(_ row: Entry, isFresh: Bool) async throws -> Replacement {
        // `Bucket` would refuse it, but not every write goes through `Bucket`.
        guard row.key.readableBytes > 0 else { throw RowFault("bad_request: the key has 0 bytes") }
        let entry = ttl.map { row.expiring(at: $0.deadline(from: .present)) } ?? row
        switch entry.data {
        case .contents(let contents):
            return try await retrying { isFirst in try await put(contents, at: entry.key, isFresh: isFresh && isFirst) }
        case .redis(let value): return (try await retrying { _ in try await assign(value, to: entry.key) }, false)
        case .typed(let value): return (try await change(entry.key, to: value, until: entry.expires), false)
        }
    }

    /// The options of a write with this deadline. Without one it says `never`, so that neither the bucket's default nor the key's earlier
    /// deadline applies.
    func options(until deadline: WallTime?) throws(RowFault) -> RequestOptions {
        if let deadline, let latest = TTL.after(TTL.longest).deadline(from: .present), deadline > latest {
            throw RowFault(
                "\(ContentRecord.expiry) is more than \(TTL.after(TTL.longest)) ahead; it counts milliseconds since 1970"
            )
        }
        var options = options
        options.ttl = ttl ?? deadline.map(TTL.until) ?? .never
        return options
    }

    /// Unlike `Bucket`, it names no write by itself: the ids of a whole import would fill the partitions' ledgers.
    func perform(_ operation: CoterieWire.Operation, on key: ByteBuffer, _ options: RequestOptions) async throws
        -> Receipt
    {
        try await client.perform(ClientRequest(key: objectKey(key), operation: operation, options: options)).receipt
    }

    /// Begins `body` anew while the cluster is in trouble.
    func retrying<Result>(_ body: (_ isFirst: Bool) async throws -> Result) async throws -> Result {
        var attempt = 0
        while true {
            do {
                return try await body(attempt == 0)
            } catch let fault as RedisKeyFault {
                throw RowFault("\(fault)")
            } catch let error as CoterieError {
                let mayPass =
                    error.outcome == .unknown || error.exitStatus == .quorumNotMet || error.code == .preconditionFailed
                guard mayPass, attempt < Self.pauses.count else {
                    throw Self.faultsOfOneKey.contains(error.code) ? RowFault("\(error)") : error
                }
                try await Task.sleep(for: Self.pauses[attempt])
                attempt += 1
            }
        }
    }
}
