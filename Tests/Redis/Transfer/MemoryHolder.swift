// Runs the real procedures over objects in memory, and lets a test step in between two requests.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisCommands
import CoterieRedisTypes
import CoterieTypes
import NIOCore

@testable import CoterieRedisTransfer

/// A test awaits one request at a time, so nothing here is used concurrently.
final class MemoryHolder: @unchecked Sendable {
    private var space: MemorySpace
    private(set) var requests = 0
    /// Runs before each request, with its number from 1.
    var before: (Int, RedisProcedure, _ isWrite: Bool) throws -> Void = { _, _, _ in }

    init(maxBytes: Int = .max) {
        let minter = ReplicaID(member: MemberNumber(1), incarnation: Incarnation(nonce: 1)).ordered
        var terms = SpaceTerms(
            home: ObjectKey(type: "redis", bucket: "redis", key: "k"), partition: PartitionIndex(0),
            occasion: Occasion(minter: minter, now: WallTime(milliseconds: 1_000)))
        terms.maxBytes = maxBytes
        space = MemorySpace([:], terms, .all)
    }

    var key: RemoteKey {
        var key = RemoteKey(name: ByteBuffer(string: "k")) { [self] procedure, isWrite in
            requests += 1
            try before(requests, procedure, isWrite)
            return try run(RedisProcedure(decoding: procedure.canonicalBytes(), as: "a procedure"), isWrite: isWrite)
        }
        (key.part.elements, key.atOnce.elements) = (100, 200)
        return key
    }

    @discardableResult
    func run(_ procedure: RedisProcedure, isWrite: Bool = true) throws -> ProcedureAnswer {
        try RedisRunner().run(procedure, rights: nil, isWrite: isWrite, in: space)
    }

    var storedPages: Int { space.objects.count { $0.key.isPage && !$0.value.siblings.isEmpty } }
    var hasLeftovers: Bool { space.objects[space.terms.home].map(RedisUnion.hasLeftovers) ?? false }

    /// Lets time pass, and then does what the owners do in the background.
    func collect(afterSeconds seconds: Int64 = 0) throws {
        var terms = space.terms
        terms.occasion.now = WallTime(milliseconds: terms.occasion.now.milliseconds + 1_000 * seconds)
        space = MemorySpace(space.objects, terms, .all, first: space.nextDot)
        var before: Dot
        repeat {
            before = space.nextDot
            try run(RedisProcedure(.collect))
        } while space.nextDot != before
    }

    /// The key as a reader finds it now.
    func value() throws -> RedisValue {
        guard case .bulk(let bytes)? = try run(RedisProcedure(.dump), isWrite: false).replies.last else {
            throw RedisKeyFault.unexpected
        }
        return try RedisValue(decoding: bytes, as: "a value")
    }

    /// A command of another client.
    func command(_ line: String) throws {
        try run(
            RedisProcedure(.commands([Arguments(line.split(separator: " ").map { ByteBuffer(string: String($0)) })])))
    }
}
