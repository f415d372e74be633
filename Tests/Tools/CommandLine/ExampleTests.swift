// The console examples of the README and of the manual's start and clients pages are run, in their order, each page on a
// real cluster of five, and what they print is compared with what stands there. What differs from run to run (contexts,
// vtags, times) is made equal first; the ports are moved to free ones.

import CoterieTestSupport
import CoterieServer
import Foundation
import Testing

@testable import CoterieOperatingCommands

/// One command of a page, and what the page says that it prints.
private struct Example {
    var command: String
    var output: [String] = []

    /// Whether the page says that the output comes only once replicas have caught up.
    var isEventual: Bool { command.hasSuffix("# may take a moment") }
}

/// The README and the pages under docs/, by their paths from the repository's root.
private enum Manual {
    static let root = Repository.root

    static func text(of page: String) -> String {
        (try? String(contentsOf: root.appending(path: page), encoding: .utf8)) ?? ""
    }

    /// The pages that have examples, and either need `redis-cli` or do not.
    static func pages(usingRedis: Bool) -> [String] {
        let manual = ["docs/start", "docs/clients"].flatMap { folder in
            let names = try? FileManager.default.contentsOfDirectory(atPath: root.appending(path: folder).path)
            return (names ?? []).sorted().map { "\(folder)/\($0)" }
        }
        return (["README.md"] + manual).filter { page in
            let examples = examples(of: page)
            return !examples.isEmpty && examples.contains { $0.command.contains("redis-cli") } == usingRedis
        }
    }

    /// The commands of all `console` blocks.
    static func examples(of page: String) -> [Example] {
        var examples: [Example] = []
        var isConsole = false
        for line in text(of: page).split(separator: "\n", omittingEmptySubsequences: false).map(String.init) {
            if line.hasPrefix("```") {
                isConsole = line == "```console"
            } else if isConsole, line.hasPrefix("$ ") {
                examples.append(Example(command: String(line.dropFirst(2))))
            } else if isConsole, !examples.isEmpty {
                examples[examples.count - 1].output.append(line)
            }
        }
        return examples
    }
}

@Suite(.serialized) struct ExampleTests {
    @Test func thePagesAreFound() {
        #expect(Set(Manual.pages(usingRedis: false)).isSuperset(of: ["README.md", "docs/start/first-cluster.md"]))
        #expect(Manual.pages(usingRedis: true).contains("docs/clients/redis.md"))
    }

    @Test(arguments: Manual.pages(usingRedis: false))
    func commandsPrintWhatThePageSays(_ page: String) async throws { try await run(page) }

    @Test(arguments: Manual.pages(usingRedis: true))
    func redisCommandsPrintWhatThePageSays(_ page: String) async throws { try await run(page) }

    @Test func theClusterFileOfThreeMachinesIsAccepted() async throws {
        let scratch = try Scratch()
        let page = Manual.text(of: "docs/operating/three-machines.md")
        let block = try #require(page.components(separatedBy: "```yaml\n").dropFirst().first)
        try block.components(separatedBy: "```")[0]
            .write(toFile: scratch.path + "/cluster.yaml", atomically: true, encoding: .utf8)
        let ran = try await Binary.run(
            ["serve", "--config", "cluster.yaml", "--node", "n3", "--data", "data", "--show-settings"], in: scratch)
        #expect(ran.status == 0, "\(ran.errors)")
        #expect(ran.output.contains("6379"))
    }

    @Test func theReferenceListsEveryExitCode() throws {
        let sections = Manual.text(of: "docs/reference/errors.md").components(separatedBy: "## Exit codes")
        let listed = try #require(sections.last).matches(of: #/\n\| (\d+) \|/#).compactMap { Int32($0.output.1) }
        #expect(listed == ExitStatus.allCases.map(\.rawValue).sorted())
    }

    private func run(_ page: String) async throws {
        let scratch = try Scratch()
        let base = try #require(PortCheck.freeBasePort(nodes: 5))
        let bin = try Self.programs(in: scratch)
        let up = try await Binary.run(
            ["local", "up", "--nodes", "5", "--base-port", "\(base)", "--detach"], in: scratch)
        try #require(up.status == 0, "\(up.errors)")
        for example in Manual.examples(of: page) {
            let command = Self.moved(example.command, to: base)
            let wanted = Self.moved(example.output.joined(separator: "\n"), to: base)
            var printed = try await Self.shell(command, path: bin, in: scratch)
            if example.isEventual, Self.normalised(printed) != Self.normalised(wanted) {
                _ = await eventually {
                    printed = (try? await Self.shell(command, path: bin, in: scratch)) ?? ""
                    return Self.normalised(printed) == Self.normalised(wanted)
                }
            }
            #expect(
                Self.normalised(printed) == Self.normalised(wanted),
                "$ \(command)\nprinted:\n\(printed)\n\(page) says:\n\(wanted)")
        }
        _ = try await Binary.run(["local", "down"], in: scratch)
    }

    /// A folder with `coterie`, and with a `redis-cli` that prints as it does on a terminal.
    private static func programs(in scratch: Scratch) throws -> String {
        let bin = scratch.path + "/bin"
        let binary = try Binary.path
        try FileManager.default.createDirectory(atPath: bin, withIntermediateDirectories: true)
        try FileManager.default.createSymbolicLink(atPath: bin + "/coterie", withDestinationPath: binary)
        let script = "#!/bin/sh\nexec '\(try Binary.installed("redis-cli"))' --no-raw \"$@\"\n"
        try script.write(toFile: bin + "/redis-cli", atomically: true, encoding: .utf8)
        try FileManager.default.setAttributes([.posixPermissions: 0o755], ofItemAtPath: bin + "/redis-cli")
        return bin
    }

    /// Makes equal what differs from run to run.
    private static func normalised(_ text: String) -> String {
        var text = text
        for (pattern, name) in [
            (#"\bAg[A-Za-z0-9_-]{6,}"#, "CONTEXT"), (#"\b[0-9A-Za-z]{22}\b"#, "VTAG"),
            (#"\d{4}-\d\d-\d\dT[0-9:.]+Z"#, "TIME"), (#"after \d+\.\d+ s"#, "after SECONDS"),
            (#"(?m)^VTAG|(?<=  )VTAG {1,}"#, "VTAG "), (#" +"#, " "),
        ] {
            text = text.replacingOccurrences(of: pattern, with: name, options: .regularExpression)
        }
        return withSiblingsInOrder(text)
    }

    /// Siblings come in an order that says nothing: their lines are sorted, without their numbers.
    private static func withSiblingsInOrder(_ text: String) -> String {
        let lines = text.split(separator: "\n", omittingEmptySubsequences: false).map(String.init)
        let siblings = lines.filter { $0.contains(#/^\d+ VTAG /#) }.map { String($0.drop { $0 != "V" }) }.sorted()
        var next = siblings.makeIterator()
        return lines.map { line in line.contains(#/^\d+ VTAG /#) ? next.next() ?? line : line }.joined(separator: "\n")
    }

    /// The page's ports, moved to those of this run.
    private static func moved(_ text: String, to base: Int) -> String {
        var text = text
        for node in 1 ... 5 {
            for (prefix, offset) in [("127.0.0.1:", 0), ("127.0.0.1:", 1_000), ("-p ", -1_000)] {
                text = text.replacingOccurrences(
                    of: "\(prefix)\(7_100 + offset + node)", with: "\(prefix)\(base + offset + node)")
            }
        }
        return text
    }

    private static func shell(_ command: String, path: String, in scratch: Scratch) async throws -> String {
        let environment = ["PATH": path + ":" + (ProcessInfo.processInfo.environment["PATH"] ?? "")]
        let ran = try await Binary.start(
            ["-c", "exec 2>&1\n" + command], in: scratch, environment: environment, of: "/bin/sh"
        )
        .end()
        var text = ran.output
        while text.hasSuffix("\n") { text.removeLast() }
        return text
    }
}
