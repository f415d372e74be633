// The load generator of `make bench`, the same for Coterie and for Valkey. Tests/Benchmarks/matrix/replay.py drives it.
//
// It reads a `Plan` as one line of JSON, connects, and prints an empty line. After another line of input it runs the
// plan, and prints an `Outcome` as JSON. So the caller can read the servers' CPU clocks around the load alone.

import Foundation

do {
    signal(SIGPIPE, SIG_IGN)
    let run = try Run(JSONDecoder().decode(Plan.self, from: Data((readLine() ?? "").utf8)))
    try FileHandle.standardOutput.write(contentsOf: Data("\n".utf8))
    guard readLine() != nil else { exit(1) }
    try FileHandle.standardOutput.write(contentsOf: JSONEncoder().encode(run.measure()) + Data("\n".utf8))
    // Closing the connections is work for the servers, so it waits until the caller has read their clocks.
    withExtendedLifetime(run) { _ = readLine() }
} catch {
    FileHandle.standardError.write(Data("\(error)\n".utf8))
    exit(1)
}
