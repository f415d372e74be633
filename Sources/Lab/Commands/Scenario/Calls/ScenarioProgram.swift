// The programs that a scenario runs, in the directory of its cluster.

import CoterieCommandSupport
import CoterieServer
import CoterieSimulation
import Foundation
import Subprocess
import Synchronization

#if canImport(System)
    import System
#else
    import SystemPackage
#endif

/// Runs one program to its end.
struct ScenarioProgram: Sendable {
    struct Ending: Sendable {
        /// 128 more than the signal, if one ended it.
        let code: Int
        let errors: String
        let peakBytes: Int
    }

    let coterie: String
    let directory: String
    /// The program gets a signal when this step is ended. Nil: it is left to finish.
    let progress: CallPlay.Progress?

    private var isEnding: Bool { progress?.isEnding.load(ordering: .relaxed) ?? false }

    /// Answers with the standard output, followed by the standard error. The numbers of a JSON output are figures.
    func run(_ words: [String], input: String, expecting code: Int) async throws -> CallAnswer {
        var lines: [String] = []
        let ending = try await run(words, input: input, endedBy: .interrupt, wholeLinesOnly: false) {
            lines.append(String(decoding: $0, as: UTF8.self))
        }
        let output = lines.joined(separator: "\n")
        let text = "\(output)\n\(ending.errors)".trimmingCharacters(in: .whitespacesAndNewlines)
        guard ending.code == code || isEnding && ending.code == ExitStatus.interrupted.rawValue else {
            return CallAnswer(text: "exit code \(ending.code), not \(code): \(text)", isFailure: true)
        }
        var sums = ["peak_bytes": Double(ending.peakBytes)]
        if words.contains("--json"), let json = try? JSONSerialization.jsonObject(with: Data(output.utf8)) {
            CallAnswer.add(numbersOf: json, to: &sums)
        }
        return CallAnswer(text: text, figures: sums.mapValues(Template.text))
    }

    func run(
        _ words: [String], input: String = "", endedBy signal: Signal, wholeLinesOnly: Bool = true,
        onLine: (ArraySlice<UInt8>) throws -> Void
    ) async throws -> Ending {
        // The reader has checked the first word as it is written, but a variable may have made it longer.
        guard let name = words.first, Call.programs.contains(name) else {
            throw CommandFailure(.usage, "allowed are \(Call.programs.joined(separator: ", "))")
        }
        try LocalFiles.makeDirectory(directory)
        // The caller's login and settings are for another cluster.
        let foreign = ProcessInfo.processInfo.environment.keys.filter { $0.hasPrefix("COTERIE_") }
        let removed = Dictionary(
            uniqueKeysWithValues: foreign.map { (Environment.Key(stringLiteral: $0), String?.none) })
        let result = try await Subprocess.run(
            name == "coterie" ? .path(FilePath(URL(fileURLWithPath: coterie).path)) : .name(name),
            arguments: Arguments(Array(words.dropFirst())), environment: .inherit.updating(removed),
            workingDirectory: FilePath(directory), input: .array(Array(input.utf8)), output: .sequence,
            error: .string(limit: 64 << 20)
        ) { child in
            try await withThrowingTaskGroup(of: Int.self) { group in
                group.addTask {
                    var (peak, isSignalled) = (0, false)
                    while (try? await Task.sleep(for: .milliseconds(20))) != nil {
                        peak = Self.peakBytes(of: child.processIdentifier.value) ?? peak
                        guard isEnding, !isSignalled else { continue }
                        try? child.send(signal: signal)
                        isSignalled = true
                    }
                    return peak
                }
                var rest: [UInt8] = []
                for try await buffer in child.standardOutput {
                    var (start, index) = (0, rest.count)
                    buffer.withUnsafeBytes { rest += $0 }
                    while let end = rest[index...].firstIndex(of: UInt8(ascii: "\n")) {
                        try onLine(rest[start ..< end])
                        (start, index) = (end + 1, end + 1)
                    }
                    rest.removeFirst(start)
                }
                if !wholeLinesOnly, !rest.isEmpty { try onLine(rest[...]) }
                group.cancelAll()
                return try await group.next() ?? 0
            }
        }
        let code =
            switch result.terminationStatus {
            case .exited(let code): Int(code)
            case .signaled(let signal): 128 + Int(signal)
            }
        return Ending(code: code, errors: result.standardError, peakBytes: result.closureResult)
    }

    /// The most memory that a process has had (`VmHWM` of proc_pid_status(5)). Nil where the system does not tell.
    static func peakBytes(of pid: Int32) -> Int? {
        let status = FileManager.default.contents(atPath: "/proc/\(pid)/status") ?? Data()
        let rest = String(decoding: status, as: UTF8.self).components(separatedBy: "VmHWM:").dropFirst().first
        return rest.flatMap { Int($0.drop(while: \.isWhitespace).prefix(while: \.isNumber)) }.map { $0 << 10 }
    }
}
