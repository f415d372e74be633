// `FUZZ_TARGET=resp CoterieFuzzer CORPUS [flags]`: writes the seeds of a target into the corpus, and hands over to libFuzzer.

import CoterieFuzzing
import Foundation

@_silgen_name("LLVMFuzzerRunDriver")
func runFuzzer(
    _ count: UnsafeMutablePointer<Int32>,
    _ arguments: UnsafeMutablePointer<UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>>,
    _ test: @convention(c) (UnsafePointer<UInt8>?, Int) -> Int32
) -> Int32

enum Run {
    static let target = FuzzTarget(rawValue: ProcessInfo.processInfo.environment["FUZZ_TARGET"] ?? "")
}

guard let target = Run.target, CommandLine.arguments.count > 1 else {
    print(
        "usage: FUZZ_TARGET=\(FuzzTarget.allCases.map(\.rawValue).joined(separator: "|")) CoterieFuzzer CORPUS|INPUT [-flag=value …]"
    )
    exit(64)
}
// Nothing is written where the argument is a single input.
for (number, seed) in target.seeds.enumerated() {
    _ = FileManager.default.createFile(atPath: "\(CommandLine.arguments[1])/seed-\(number)", contents: Data(seed))
}
var (count, arguments) = (CommandLine.argc, CommandLine.unsafeArgv)
exit(
    runFuzzer(&count, &arguments) { bytes, count in
        Run.target?.run(Array(UnsafeBufferPointer(start: bytes, count: count)))
        return 0
    })
