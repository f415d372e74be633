import CoteriePrimitives
import NIOCore
import Testing

@testable import CoterieStorage

@Suite struct CheckpointWriterTests {
    private static let keys = 60_000

    /// Sets a key's location. Returns whether its page was copied for that.
    @discardableResult
    private func set(_ number: Int, in index: inout GroupIndex) -> Bool {
        Array("key \(1_000_000 + number)".utf8).withUnsafeBytes { key in
            func address() -> UnsafeRawPointer? {
                index.place(of: key).flatMap { index.branches[$0].pages[$1].bytes.withUnsafeBytes(\.baseAddress) }
            }
            let before = address()
            _ = index.set(key, Location(segment: 1, offset: UInt32(number), length: 1, checksum: 0))
            return address() != before
        }
    }

    @Test func onlyPagesThatAreStillToBeWrittenAreCopiedWhenTheyChange() {
        var index = GroupIndex()
        for number in 0 ..< Self.keys { set(number, in: &index) }
        var writer = CheckpointWriter(
            position: LogPosition(segment: 1, offset: 0), segments: [], metadata: [:],
            groups: [(Group(partition: PartitionIndex(0), n: 3), index)], digest: ContentDigest())
        #expect(writer.next(limit: index.bytes * 2 / 3) != nil)
        #expect(!set(0, in: &index))
        #expect(set(Self.keys - 1, in: &index))
        #expect(writer.next(limit: index.bytes) != nil)
        #expect(!set(Self.keys * 9 / 10, in: &index))
        #expect(writer.next(limit: index.bytes) == nil)
    }
}
