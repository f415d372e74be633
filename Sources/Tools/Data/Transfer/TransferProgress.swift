// What an import or export has done so far, and how it says so: progress and bad rows on standard error, then a summary.

import CoterieAPI
import CoterieCommandSupport
import CoterieConfig
import Synchronization

/// The summary, as `--json` prints it.
struct TransferReport: Encodable, Sendable {
    struct Problem: Encodable, Sendable {
        var line: Int?
        var key: JSONValue?
        /// Of a Redis server, unless it is 0.
        var database: Int?
        let reason: String
    }

    var written = 0
    /// The bucket held just this already.
    var unchanged = 0
    /// Expired, or deleted since it was listed.
    var gone = 0
    var failed = 0
    /// The first `mostProblems`; standard error has all.
    var problems: [Problem] = []
    var milliseconds = 0

    static let mostProblems = 1_000

    /// `1,200 written, 3 failed`.
    var counts: String {
        let others = [(unchanged, "unchanged"), (gone, "expired or deleted"), (failed, "failed")].filter { $0.0 > 0 }
        return ([(written, "written")] + others).map { "\(grouped($0)) \($1)" }.joined(separator: ", ")
    }

    var summary: String {
        let rate = (written + unchanged) * 1_000 / max(milliseconds, 1)
        return "\(counts) in \(milliseconds / 1_000).\(milliseconds % 1_000 / 100) s (\(grouped(rate)) keys/s)"
    }
}

final class TransferProgress: Sendable {
    enum Outcome: Sendable {
        case written, unchanged, gone
        case failed(RowFault)
    }

    private let counted = Mutex(TransferReport())
    private let start = ContinuousClock.now
    /// What stands before a line's number.
    private let file: String
    private let output = Output.error

    init(file: String = "") { self.file = file }

    var report: TransferReport {
        var report = counted.withLock { $0 }
        report.milliseconds = Int((ContinuousClock.now - start).seconds * 1_000)
        return report
    }

    func count(_ outcome: Outcome, at place: Row.Place) {
        counted.withLock { report in
            switch outcome {
            case .written: report.written += 1
            case .unchanged: report.unchanged += 1
            case .gone: report.gone += 1
            case .failed(let fault): tell(fault, at: place, &report)
            }
        }
    }

    /// Runs `body`. Meanwhile a terminal has a line that moves, and a log gets a line every ten seconds.
    /// - Parameter isShown: false where the data itself goes to the terminal.
    func watch(isShown: Bool = true, _ body: () async throws -> Void) async throws {
        let ticker = Task {
            while isShown {
                try await Task.sleep(for: output.isTerminal ? .milliseconds(250) : .seconds(10))
                erase()
                output.write(report.summary + (output.isTerminal ? "" : "\n"))
            }
        }
        var failure: (any Error)?
        do { try await body() } catch { failure = error }
        ticker.cancel()
        _ = await ticker.result
        erase()
        guard let failure else { return }
        if report.written > 0, !(failure is ExportFile.ReaderGone) { output.line("stopped after \(report.counts)") }
        throw failure
    }

    /// Prints the summary, and fails if a row did.
    func finish(_ title: String, json: Bool, on destination: Output) throws {
        let report = report
        destination.line(json ? try JSONText.of(report) : "\(title): \(report.summary)")
        if report.failed > 0 { throw CommandFailure(.badData, "") }
    }

    private func tell(_ fault: RowFault, at place: Row.Place, _ report: inout TransferReport) {
        var problem = TransferReport.Problem(reason: fault.reason)
        let name: String
        switch place {
        case .line(let number): (problem.line, name) = (number, "\(file):\(number)")
        case .key(let key, let database):
            (problem.key, problem.database) = (JSONValue(bytes: key), database == 0 ? nil : database)
            name = "key \(JSONValue(bytes: key).line)" + (database == 0 ? "" : " of database \(database)")
        }
        report.failed += 1
        if report.problems.count < TransferReport.mostProblems { report.problems.append(problem) }
        erase()
        output.line("\(name): \(fault.reason)".printable)
    }

    private func erase() {
        if output.isTerminal { output.write("\r\u{1B}[K") }
    }
}
