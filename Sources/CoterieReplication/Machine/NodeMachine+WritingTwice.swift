// Records that a node must not forget without knowing it: its votes, and the layout under which it speaks.
//
// A log takes rot of its last write for a write that was never finished, and cuts it off without a word (Alagappan et al.,
// "Protocol-Aware Recovery for Consensus-Based Storage", 2018). So such a record counts only when a write that began after it
// was durable is durable too.

import CoteriePrimitives
import CoterieStorage
import NIOCore

extension NodeMachine {
    /// Lets something wait until a record that was just applied is durable, and a second write of it behind that.
    func awaitTwice(_ record: MetadataChange, then waiting: AwaitingBarrier) {
        barriers.await(.writtenOnce(record, then: waiting), .durable)
    }

    /// The record is durable: it is written once more, as it is by now. Once for each record, however many wait for it.
    func writeAgain(_ record: MetadataChange, then waiting: AwaitingBarrier, _ now: Now, _ effects: inout Effects) {
        do throws(StorageFailure) {
            if writtenTwice[record.name] != record.value {
                let newest = engine.metadata(record.name) ?? record.value
                try engine.apply(Batch(metadata: [MetadataChange(name: record.name, value: newest)]))
                writtenTwice[record.name] = record.value
            }
            barriers.await(waiting, .durable)
        } catch {
            effects.append(.note(.writesRefused(error)))
            failed(waiting, error, now, &effects)
        }
    }
}
