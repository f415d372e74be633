// Logs name members as commands do.

import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import Logging
import Synchronization
import Testing

@testable import CoterieServer

@Suite struct NoteLogTests {
    private final class Fields: Sendable {
        let last = Mutex<Logger.Metadata>([:])
    }

    private struct Recorder: LogHandler {
        let fields = Fields()
        var metadata: Logger.Metadata = [:]
        var logLevel = Logger.Level.trace

        subscript(metadataKey key: String) -> Logger.Metadata.Value? {
            get { metadata[key] }
            set { metadata[key] = newValue }
        }

        func log(event: LogEvent) { fields.last.withLock { $0 = event.metadata ?? [:] } }
    }

    private func fields(of note: Note) throws -> [String: String] {
        let recorder = Recorder()
        note.write(to: Logger(label: "test") { _ in recorder }, naming: try Layout(first: file().cluster))
        return recorder.fields.last.withLock { $0.mapValues(\.description) }
    }

    @Test func membersHaveTheirNamesAndKeysStayAsTheyAre() throws {
        let key = ObjectKey(type: "default", bucket: "b", key: "m2")
        #expect(
            try fields(of: .causalityFault(key, peer: MemberNumber(3), text: "m1:7x#5 is from m2, not m9"))
                == ["key": "default/b/m2", "from": "n3", "text": "n1:7x#5 is from n2, not m9"])
        #expect(try fields(of: .hintsDropped(MemberNumber(2), waiting: 1, bytes: 1))["for"] == "n2")
        let move = SlotMove(partition: PartitionIndex(4), slot: 1, to: MemberNumber(3))
        #expect(try fields(of: .slotTakenOver(move, keys: 0, bytes: 0))["slot"] == "p4 slot 1 to n3")
    }
}
