// The two halves of the log store's crash test, which needs a process that it can kill.

import ArgumentParser
import CoterieCommandSupport
import CoterieFileDisk
import CoterieServer
import Foundation

struct CrashWriterCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "crash-writer",
        abstract: "Write batches to a store until killed, and print which are acknowledged and fsynced.",
        discussion: """
            Examples:
              coterie-dev crash-writer /tmp/store 7 > /tmp/trace
              coterie-dev crash-writer /tmp/store 7 --limit 1000
            """)

    @Argument(help: "The store's directory.", completion: .directory) var directory: String
    @Argument(help: "The random seed for the batches.") var seed: UInt64
    @Option(help: ArgumentHelp("Stop by itself after so many batches.", valueName: "batches")) var limit = Int.max

    func run() throws {
        do {
            try CrashWriter.run(directory: directory, seed: seed, limit: limit)
        } catch {
            throw CommandFailure(.ioError, "\(error)")
        }
    }
}

struct CrashVerifyCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "crash-verify",
        abstract: "Cut a killed writer's store back to what was fsynced, and compare it with what was acknowledged.",
        discussion: """
            Examples:
              coterie-dev crash-verify /tmp/store 7 /tmp/trace
            """)

    @Argument(help: "The store's directory; changed by this command.", completion: .directory) var directory: String
    @Argument(help: "The writer's seed.") var seed: UInt64
    @Argument(help: "The writer's output.", completion: .file()) var trace: String

    func run() throws {
        guard let bytes = FileManager.default.contents(atPath: trace) else {
            throw CommandFailure(.ioError, "\(trace) cannot be read")
        }
        let trace = CrashTrace(String(decoding: bytes, as: UTF8.self))
        do {
            try trace.cutBack(directory)
            var verifier = CrashVerifier(seed: seed)
            let number = try verifier.verify(directory, acknowledged: trace.acknowledged)
            Output.standard.line(
                "\(trace.acknowledged) batches acknowledged, the store holds \(number), all as they were")
        } catch {
            throw CommandFailure(.ioError, "\(error)")
        }
    }
}
