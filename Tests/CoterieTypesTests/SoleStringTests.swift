// The short ways for a key that is one string lead where the long ones do.

import CoterieCausality
import CoteriePrimitives
import NIOCore
import Testing

@testable import CoterieRedisTypes
@testable import CoterieTypes

@Suite struct SoleStringTests {
    private static let end = WallTime(milliseconds: 1_000)
    private static let assignments: [RedisOperation] = [
        .assign("1"), .assign(""), .assign("2", .until(end)), .assign("", .until(end)), .assign("3", .kept),
    ]
    private static let others: [RedisOperation] = [
        .remove, .setLifetime(nil), .setLifetime(end), .add(RedisNumber(1 << 60), to: .string, isWhole: true),
    ]

    /// The first time is that of a clock which is behind the writer's.
    @Test(arguments: assignments + others, [1, 999, 1_000] as [Int64])
    func itIsAsIfDecoded(last: RedisOperation, time: Int64) throws {
        let now = WallTime(milliseconds: time)
        for first in Self.assignments + Self.others {
            var keeper = Keeper(1, RedisUnion.self)
            for operation in [first, last] { _ = try? keeper.perform(operation, at: 500) }
            let (object, value) = (keeper.object, try RedisUnion.value(of: keeper.object))
            let content = value.content(at: now)
            #expect(RedisUnion.end(of: object) == value.until)
            #expect(RedisUnion.isThere(object, at: now) == (content != .nothing))
            let plain = RedisUnion.plainString(of: object, at: now).map(RedisValue.Content.string)
            // A string that keeps a TTL has a continuation beside it.
            let isSole = Self.assignments.contains(last) && (last != .assign("3", .kept) || object.siblings.count == 1)
            #expect(plain ?? (isSole ? .nothing : content) == content)
            let occasion = Occasion(minter: keeper.identity, now: now)
            for operation in Self.assignments {
                var writer = try RedisWriter(object, .all, occasion)
                let change = (try? writer.perform(operation)).map { writer.change }
                #expect((try? RedisUnion.apply(operation, to: object, occasion)) == change)
                #expect(assignedInPlace(operation, object, now).map { [$0] } ?? change?.payloads == change?.payloads)
            }
        }
    }

    private func assignedInPlace(_ operation: RedisOperation, _ object: CausalObject, _ now: WallTime) -> ByteBuffer? {
        let bytes = operation.canonicalBytes()
        var isPlain = false
        let payload = ByteBuffer(atMost: bytes.readableBytes + PlainEntry.growth) { writer in
            object.encoded().withUnsafeReadableBytes { encoded in
                guard let own = SoleObject(encoded) else { return }
                isPlain = bytes.withUnsafeReadableBytes {
                    RedisUnion.assign($0, over: own.dot.map { _ in own.payload }, at: now, into: &writer)
                }
            }
        }
        return isPlain ? payload : nil
    }

    @Test(arguments: assignments + others + [.assign("4", .forEver, .absent)])
    func anAssignmentIsReadInPlaceAsStrictlyAsItIsDecoded(operation: RedisOperation) {
        let whole = Array(buffer: operation.canonicalBytes())
        var variants = [whole, whole + [0]]
        for place in whole.indices {
            variants.append(Array(whole[..<place]))
            for byte in [0, 1, 2, 0x80] as [UInt8] {
                variants.append(whole)
                variants[variants.count - 1][place] = byte
            }
        }
        for bytes in variants {
            var isAssignment = false
            if case .assign(_, let lifetime, .none)? = try? RedisOperation(decoding: ByteBuffer(bytes: bytes), as: "") {
                isAssignment = lifetime != .kept
            }
            #expect(bytes.withUnsafeBytes(RedisUnion.isAssignment) == isAssignment, "\(bytes)")
        }
    }
}
