// Writes the rows of a source with many requests in flight. Rows of one key are written one after another, in the source's
// order: the last one wins, and none becomes a sibling of another.

import CoterieClient
import NIOCore

struct Importer {
    /// Enough to fill the nodes' batches and to share their fsyncs.
    private static let mostRows = 2_048
    private static let mostBytes = 64 << 20

    let target: TransferBucket
    let progress: TransferProgress

    func run(_ source: inout some RowSource) async throws {
        var fresh = FreshKeys(bucketIsEmpty: target.gainsFromFreshKeys ? await target.seemsEmpty() : false)
        try await withThrowingTaskGroup(of: (key: ByteBuffer, bytes: Int, wasThere: Bool).self) { writes in
            var (busy, bytes) = (Set<ByteBuffer>(), 0)
            while let rows = try await source.next() {
                for row in rows {
                    guard let entry = entry(of: row) else { continue }
                    while busy.count >= Self.mostRows || bytes >= Self.mostBytes || busy.contains(entry.key),
                        let done = try await writes.next()
                    {
                        busy.remove(done.key)
                        bytes -= done.bytes
                        fresh.note(wasThere: done.wasThere)
                    }
                    busy.insert(entry.key)
                    bytes += row.bytes
                    let isFresh = fresh.admit(entry.key)
                    writes.addTask { [self] in
                        (entry.key, row.bytes, try await write(entry, isFresh: isFresh, at: row.place))
                    }
                }
            }
            while try await writes.next() != nil {}
        }
    }

    private func entry(of row: Row) -> Entry? {
        switch row.entry {
        case .success(let entry): return entry
        case .failure(let fault):
            progress.count(.failed(fault), at: row.place)
            return nil
        }
    }

    /// - Returns: whether the key was found to have a value.
    private func write(_ entry: Entry, isFresh: Bool, at place: Row.Place) async throws -> Bool {
        do {
            let (outcome, wasThere) = try await target.replace(entry, isFresh: isFresh)
            progress.count(outcome, at: place)
            return wasThere
        } catch let fault as RowFault {
            progress.count(.failed(fault), at: place)
            return false
        }
    }
}
