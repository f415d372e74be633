// Simulations in child processes of this executable, so that a run that traps takes only its own process along.

import CoterieOperatingCommands
import CoterieServer
import Foundation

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

    private static let executable = Bundle.main.executablePath ?? CommandLine.arguments[0]

    /// Runs a child that follows `orders`, and passes on each line that it prints.
    static func run(_ arguments: [String], orders: AsyncStream<Order>, onLine: (String) -> Void) async -> Ending {
        let child: PipedProcess
        do {
            child = try Spawn(executable: executable, arguments: ["sim"] + arguments).startPiped()
        } catch {
            let reason = "cannot run a worker of the simulator: \(error)"
            return Ending(status: ExitStatus.internalFault.rawValue, isSignal: false, errors: [reason])
        }
        async let errors = child.errors.reduce([String]()) { $1.isEmpty ? $0 : $0.suffix(19) + [$1] }
        await withTaskGroup { group in
            group.addTask {
                for await order in orders {
                    switch order {
                    case .seed(let seed): child.send(line: "\(seed)")
                    case .noMoreSeeds: child.closeInput()
                    case .kill: child.kill()
                    }
                }
            }
            for await line in child.output { onLine(line) }
            group.cancelAll()
        }
        if Task.isCancelled { child.kill() }
        let (status, isSignal) = await child.wait()
        return Ending(status: status, isSignal: isSignal, errors: await errors)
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
