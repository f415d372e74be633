// A checkpoint gives way to the log, and is never outrun by it for that.

import CoterieStorage
import NIOCore
import Testing

@testable import CoterieServer

@Suite struct CheckpointPaceTests {
    private var pace = CheckpointPace()
    private var now = NIODeadline.uptimeNanoseconds(1_000_000_000)

    private mutating func begin(_ lane: DiskWork.Lane, _ step: DiskWork.Step) {
        pace.note(DiskWork(id: 1, lane: lane, steps: [step]), at: now)
    }

    /// Of a checkpoint of a hundred pieces of 1,000 bytes, beside each tenth of which so many bytes are logged.
    private mutating func pauses(logging bytes: Int) -> Int {
        defer { begin(.background, .rename(file: "new", target: "checkpoint")) }
        return (0 ..< 100).count { piece in
            begin(.background, .append(ByteBuffer(repeating: 1, count: 1_000), file: "new"))
            if bytes > 0, piece % 10 == 0 {
                begin(.write, .append(ByteBuffer(repeating: 1, count: bytes), file: "log"))
            }
            now = now + .milliseconds(1)
            return pace.pause(afterPieceFrom: now - .milliseconds(1), to: now) != nil
        }
    }

    @Test mutating func itPausesBesideALogThatIsSlowerThanItself() {
        let counts = [0, 100, 5_000, 50_000, 100].map { pauses(logging: $0) }
        #expect(counts == [0, 100, 0, 0, 100])
    }
}
