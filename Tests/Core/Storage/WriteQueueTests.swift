// Megabytes that wait for the disk lie in several chunks.

import CoteriePrimitives
import CoterieSimulation
import NIOCore
import Testing

@testable import CoterieStorage

@Suite struct WriteQueueTests {
    private let disk = SimulatedDisk(seed: 1)
    private let values = [400_000, 400_000, 400_000, 10, 1_500_000, 10, 700_000, 700_000].enumerated()
        .map { ByteBuffer(repeating: UInt8($0), count: $1) }

    /// Two segments are needed, and no record is found but in the queue or on the disk.
    private func open() throws -> LogEngine {
        var settings = LogEngine.Settings.still
        (settings.segmentBytes, settings.recentBytes) = (3 << 20, 0)
        return try LogEngine.open(disk: disk, settings: settings)
    }

    private func filled() throws -> LogEngine {
        let engine = try open()
        for (key, value) in values.enumerated() {
            try engine.put(value, note: ByteBuffer(), digest: 0, group(0), bytes("\(key)"))
        }
        _ = engine.barrier(.durable)
        return engine
    }

    private func missing(in engine: LogEngine) -> [Int] {
        engine.checkInvariants()
        return values.indices.filter { engine.get(group(0), bytes("\($0)")) != .found(values[$0]) }
    }

    @Test func theyAreWrittenInPiecesAndReadMeanwhile() throws {
        let engine = try filled()
        #expect(missing(in: engine) == [])
        let work = try #require(engine.nextFlush())
        let pieces = work.steps.compactMap { step in
            if case .append(let bytes, _) = step { bytes.readableBytes / 100_000 } else { nil }
        }
        #expect(pieces == [8, 4, 15, 7, 7])
        #expect(missing(in: engine) == [])
    }

    @Test(arguments: [500_000, 1_000_000, 2_000_000, 3_000_000, 4_000_000])
    func aDiskThatIsFullWithinAnyOfThemLosesNone(capacity: Int) throws {
        let engine = try filled()
        disk.faults.capacity = capacity
        engine.settle(on: disk)
        #expect(missing(in: engine) == [])
        disk.faults.capacity = nil
        engine.probeWritable()
        #expect(engine.settle(on: disk) == [.writableChanged(.writable)])
        disk.crash()
        #expect(missing(in: try open()) == [])
    }
}
