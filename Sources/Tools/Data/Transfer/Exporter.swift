// Lists a bucket, and reads its keys with many requests in flight.

import CoterieClient
import NIOCore

struct Exporter {
    private static let mostReads = 512
    private static let mostBytes = 64 << 20

    let source: TransferBucket
    let format: FileFormat
    let progress: TransferProgress

    func run(into file: ExportFile) async throws {
        let records = RecordCodec(kind: source.kind)
        let table = CSVRecords(kind: source.kind)
        if format == .csv { try file.write(table.header) }
        try await withThrowingTaskGroup(of: String.self) { reads in
            var (waiting, window) = (0, 1)
            for try await key in source.bucket.keys(r: source.options.r, pageTimeout: source.pageTimeout) {
                while waiting >= window, let line = try await reads.next() {
                    waiting -= 1
                    // Sizes are known only afterwards: the window opens step by step, and shuts at a large value.
                    window = max(1, min(window + 1, Self.mostReads, Self.mostBytes / max(line.utf8.count, 1)))
                    try file.write(line)
                }
                waiting += 1
                reads.addTask { [self] in
                    guard let entry = try await read(key) else { return "" }
                    let record = records.record(of: entry)
                    return format == .csv ? table.line(of: record) : JSONLines.line(of: record)
                }
            }
            while let line = try await reads.next() { try file.write(line) }
        }
    }

    private func read(_ key: ByteBuffer) async throws -> Entry? {
        do {
            let entry = try await source.entry(of: key)
            progress.count(entry == nil ? .gone : .written, at: .key(key))
            return entry
        } catch let fault as RowFault {
            progress.count(.failed(fault), at: .key(key))
            return nil
        }
    }
}
