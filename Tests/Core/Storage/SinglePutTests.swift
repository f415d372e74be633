// A put by itself is a batch of that put: so all that is shown of batches holds of it, through crashes too.

import CoteriePrimitives
import CoterieSimulation
import CoterieStorage
import NIOCore
import Testing

@Suite struct SinglePutTests {
    /// Through new segments, checkpoints, compaction, each limit and a full disk.
    @Test(arguments: 1 ... 3 as ClosedRange<UInt64>)
    func itHasTheSameFilesAndRefusals(seed: UInt64) throws {
        var settings = LogEngine.Settings.tiny
        (settings.limits.maxKeyBytes, settings.limits.maxValueBytes, settings.limits.maxBatchBytes) = (8, 100, 130)
        let disks = [SimulatedDisk(seed: 1), SimulatedDisk(seed: 1)]
        let engines = try disks.map { try LogEngine.open(disk: $0, settings: settings) }
        var draws = SeededGenerator(seed: seed)
        func some(_ most: Int) -> ByteBuffer { ByteBuffer(repeating: UInt8(draws.below(3)), count: draws.below(most)) }
        func refusal(_ body: () throws -> Void) -> StorageFailure? {
            if case .failure(let error) = Result(catching: body) { error as? StorageFailure } else { nil }
        }
        var wasFull = false
        for step in 0 ..< 600 {
            let (key, value, note) = (some(10), some(110), some(20))
            let batch = Batch([Change(group: group(1), key: key, action: .put(value), note: note)])
            let single = refusal { try engines[0].put(value, note: note, digest: 0, group(1), key) }
            let batched = refusal { try engines[1].apply(batch) }
            try #require(single == batched && engines[0].get(group(1), key) == engines[1].get(group(1), key))
            if case .diskFull = single { wasFull = true }
            guard step % 5 == 0 else { continue }
            let files = try zip(engines, disks).map { engine, disk in
                disk.faults.capacity = (300 ..< 330).contains(step) ? 0 : nil
                _ = engine.barrier(.durable)
                engine.settle(on: disk)
                return try disk.list().sorted().map(disk.content)
            }
            let areAlike = files[0] == files[1]
            try #require(areAlike, "step \(step): files of \(files.map { $0.compactMap { $0?.count } }) bytes")
        }
        #expect(wasFull && disks[0].operations.removals > 0)
    }

    @Test func itsDigestGoesWithItsRecord() throws {
        let engine = try LogEngine.open(disk: SimulatedDisk(seed: 1), settings: LogEngine.Settings())
        let (key, value) = (ByteBuffer(string: "k"), ByteBuffer(string: "v"))
        func digest(becoming next: UInt64? = nil) -> UInt64? {
            var found: UInt64?
            key.withUnsafeReadableBytes { _ = engine.withCached(group(1), $0) { (found, $1) = ($1, next ?? $1) } }
            return found
        }
        try engine.put(value, note: ByteBuffer(), digest: 7, group(1), key)
        #expect([digest(becoming: 8), digest()] == [7, 8])
        try engine.apply(Batch([Change(group: group(1), key: key, action: .put(value))]))
        #expect(digest() == 0)
        try engine.apply(Batch([Change(group: group(1), key: key, action: .remove)]))
        #expect(digest() == nil)
    }
}
