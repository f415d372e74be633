// Configurations that tests start from.

import CoterieServer
import CoterieTestSupport
import Testing

func file(_ more: String = "") throws -> ClusterFile {
    try ClusterFile(parsing: yaml(more), path: "node.yaml")
}

/// Loads node n1, with whatever else is said.
func load(
    _ more: String = "", environment: [String: String] = [:], flags: [String] = []
) throws -> NodeSettings.Loaded {
    let named = ["--node", "n1", "--data", "d"] + flags
    return try NodeSettings.load(
        file: file(more), environment: environment, flags: NodeSettings.assignments(inFlags: named))
}

/// The message of the `SettingsError` that `body` throws; fails the test where it throws none.
func message(_ body: () throws -> Void) -> String {
    do {
        try body()
        Issue.record("no error was thrown")
        return ""
    } catch {
        return "\(error)"
    }
}
