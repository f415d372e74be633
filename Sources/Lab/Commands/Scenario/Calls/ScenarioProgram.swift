// The programs that a scenario runs, in the directory of its cluster.

import CoterieCommandSupport
import CoterieOperatingCommands
import CoterieServer
import CoterieSimulation
import Foundation
import Synchronization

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
        let ending = try await run(words, input: input, endedBy: SIGINT) { lines.append($0) }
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
        _ words: [String], input: String = "", endedBy signal: Int32, onLine: (String) throws -> Void
    ) async throws -> Ending {
        // The reader has checked the first word as it is written, but a variable may have made it longer.
        guard let name = words.first, Call.programs.contains(name) else {
            throw CommandFailure(.usage, "allowed are \(Call.programs.joined(separator: ", "))")
        }
        try LocalFiles.makeDirectory(directory)
        // The caller's login and settings are for another cluster.
        let foreign = ProcessInfo.processInfo.environment.keys.filter { $0.hasPrefix("COTERIE_") }
        let removed = Dictionary(uniqueKeysWithValues: foreign.map { ($0, String?.none) })
        let program = name == "coterie" ? URL(fileURLWithPath: coterie).path : name
        // The shell only changes the directory and searches the path. It does not interpret the words.
        let arguments = ["-c", #"cd -- "$0" && exec "$@""#, directory, program] + words.dropFirst()
        let child = try Spawn(executable: "/bin/sh", arguments: arguments, environment: removed).startPiped()
        async let errors = child.errors.reduce("") { $0 + $1 + "\n" }
        let sampler = Task {
            var (peak, isSignalled) = (0, false)
            while (try? await Task.sleep(for: .milliseconds(20))) != nil {
                peak = Self.peakBytes(of: child.pid) ?? peak
                if isEnding, !exchange(&isSignalled, with: true) { child.kill(with: signal) }
            }
            return peak
        }
        child.send(input)
        child.closeInput()
        var (failure, isLast): ((any Error)?, Bool) = (nil, true)
        for await line in child.output {
            guard failure == nil else {
                isLast = false
                break
            }
            do { try onLine(line) } catch { failure = error }
        }
        if !isLast || Task.isCancelled { child.kill() }
        sampler.cancel()
        let peak = await sampler.value
        let (status, isSignal) = await child.wait()
        // A signal may cut off the last line.
        if let failure, !(isLast && isSignal) { throw failure }
        return Ending(code: Int(status) + (isSignal ? 128 : 0), errors: await errors, peakBytes: peak)
    }

    /// The most memory that a process has had (`VmHWM` of proc_pid_status(5)). Nil where the system does not tell.
    static func peakBytes(of pid: Int32) -> Int? {
        let status = FileManager.default.contents(atPath: "/proc/\(pid)/status") ?? Data()
        let rest = String(decoding: status, as: UTF8.self).components(separatedBy: "VmHWM:").dropFirst().first
        return rest.flatMap { Int($0.drop(while: \.isWhitespace).prefix(while: \.isNumber)) }.map { $0 << 10 }
    }
}
