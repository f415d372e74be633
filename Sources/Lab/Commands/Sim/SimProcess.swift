// Simulations in child processes of this executable, so that a run that traps takes only its own process along.

import CoterieServer
import Foundation
import Subprocess

#if canImport(System)
    import System
#else
    import SystemPackage
#endif

/// One `coterie sim` child.
enum SimProcess {
    /// How a child ended.
    struct Ending: Sendable {
        /// Its exit code, or the signal that killed it.
        let status: Int32
        let isSignal: Bool
        /// The last lines of its standard error.
        let errors: [String]
    }

    /// What a running child is told.
    enum Order: Sendable {
        case seed(UInt64)
        case noMoreSeeds
        case kill
    }

    private static let executable = Executable.path(FilePath(Bundle.main.executablePath ?? CommandLine.arguments[0]))
    /// Far more than a crash report or a shrunk plan takes.
    private static let maxOutputBytes = 16 << 20

    /// Runs a child that follows `orders`, and passes on each line that it prints.
    static func run(_ arguments: [String], orders: AsyncStream<Order>, onLine: (String) -> Void) async -> Ending {
        do {
            let result = try await Subprocess.run(
                executable, arguments: Arguments(["sim"] + arguments), input: .inputWriter, output: .sequence,
                error: .string(limit: maxOutputBytes)
            ) { child in
                try await withThrowingTaskGroup { group in
                    group.addTask {
                        // An order fails if the child has just died, which its ending reports.
                        for await order in orders {
                            switch order {
                            case .seed(let seed): _ = try? await child.standardInputWriter.write("\(seed)\n")
                            case .noMoreSeeds: try? await child.standardInputWriter.finish()
                            case .kill: try? child.send(signal: .kill)
                            }
                        }
                    }
                    let lines = child.standardOutput.strings(
                        separatedBy: .unicodeScalarSequence(["\n"]), bufferingPolicy: .unbounded)
                    for try await line in lines { onLine(line) }
                    group.cancelAll()
                }
            }
            let errors = result.standardError.split(separator: "\n").suffix(20).map(String.init)
            switch result.terminationStatus {
            case .exited(let code): return Ending(status: code, isSignal: false, errors: errors)
            case .signaled(let signal): return Ending(status: signal, isSignal: true, errors: errors)
            }
        } catch {
            let reason = "cannot run a worker of the simulator: \(error)"
            return Ending(status: ExitStatus.internalFault.rawValue, isSignal: false, errors: [reason])
        }
    }

    /// Runs a child that is given at most one seed, and collects what it prints.
    static func output(of arguments: [String], seed: UInt64? = nil) async -> (lines: [String], ending: Ending) {
        let (orders, order) = AsyncStream<Order>.makeStream()
        if let seed { order.yield(.seed(seed)) }
        order.yield(.noMoreSeeds)
        var lines: [String] = []
        let ending = await run(arguments, orders: orders) { lines.append($0) }
        return (lines, ending)
    }
}
