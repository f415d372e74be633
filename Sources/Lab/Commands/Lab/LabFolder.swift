// Where the results of a run lie.

import CoterieCommandSupport
import CoterieHistory
import CoterieLab
import CoterieServer
import Foundation

/// A folder of results.
struct LabFolder: Sendable {
    let path: String
    var results: String { path + "/results.json" }
    var table: String { path + "/results.csv" }
    var page: String { path + "/report.html" }
    var log: String { path + "/latencies.hlog" }

    /// Whether results can be written; those of an earlier run stay until there are new ones.
    func check() throws {
        try LocalFiles.makeDirectory(path, for: .anybody)
        let probe = path + "/.probe"
        try LocalFiles.write("", to: probe, for: .anybody)
        try FileManager.default.removeItem(atPath: probe)
    }

    func write(_ results: LabResults, _ log: HistogramLog) throws {
        try LocalFiles.makeDirectory(path, for: .anybody)
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes, .prettyPrinted]
        try LocalFiles.write(
            String(decoding: try encoder.encode(results), as: UTF8.self) + "\n", to: self.results, for: .anybody)
        try LocalFiles.write(results.csv, to: table, for: .anybody)
        try LocalFiles.write(log.text, to: self.log, for: .anybody)
        try LocalFiles.write(ReportPage(results).html, to: page, for: .anybody)
    }

    /// As `coterie history judge` reads it.
    func write(_ history: History, of setting: QuorumSetting) throws {
        let name = "\(setting)".replacingOccurrences(of: "=", with: "").replacingOccurrences(of: " ", with: "-")
        try history.export(to: "\(path)/history-\(name).jsonl", .json)
    }

    func read() throws -> LabResults {
        guard FileManager.default.fileExists(atPath: results) else {
            throw CommandFailure(
                .usage, "\(path): there is no results.json; coterie lab run --output \(path) makes one")
        }
        let file = try JSONFile(results)
        guard let read = try? file.decode(LabResults.self), read.format == LabResults.currentFormat
        else { throw CommandFailure(.badData, "\(results): these are no results that this version can read") }
        return read
    }
}
