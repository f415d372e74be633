// Files and variables that users write: read as editors save them, refused quickly and precisely where they are wrong.

import ArgumentParser
import CoterieLab
import Foundation
import Testing

@testable import CoterieCommandSupport
@testable import CoterieExperimentCommands

@Suite struct UsersFilesTests {
    private let scratch: Scratch

    init() throws { scratch = try Scratch() }

    private static let cluster = """
        cluster:
          name: local
          replicas: 1
          nodes:
            - {name: n1, number: 1, peer: "127.0.0.1:7101", http: "127.0.0.1:8101"}

        """
    private static let serve = "serve --show-settings --node n1 --data d --config"
    private static let scenario = "title: t\nstory: s\n"
    private static let model = "lab model --trials 1 --latency"

    /// Runs the command with a file of these bytes as its last argument.
    private func run(_ command: String, on bytes: Data, environment: [String: String] = [:]) async throws -> Ran {
        try bytes.write(to: URL(fileURLWithPath: scratch.path + "/file"))
        let words = command.split(separator: " ").map(String.init) + ["file"]
        return try await Binary.run(words, in: scratch, environment: environment)
    }

    private static func variants(of text: String) throws -> [Data] {
        let windows = text.replacing("\n", with: "\r\n")
        return [windows, "\u{FEFF}" + text, "\u{FEFF}" + windows].map { Data($0.utf8) }
            + [try #require(windows.data(using: .utf16))]
    }

    @Test(arguments: [
        (serve, cluster + "durability: os\n"), ("scenario check", scenario + "workload: {requests: 5}\n"),
        (model, "{\"w\": {\"constant\": 2},\n\"a\": {\"uniform\": [1, 4]}}\n"),
        ("history convert --from edn --to json", "{:type :invoke, :f :read, :process 0, :value [1 nil]}\n"),
    ])
    func aFileReadsTheSameHoweverItWasSaved(_ command: String, _ text: String) async throws {
        let clean = try await run(command, on: Data(text.utf8))
        #expect(clean.status == 0, "\(clean.errors)")
        for bytes in try Self.variants(of: text) {
            let ran = try await run(command, on: bytes)
            #expect(ran.output == clean.output, "\(ran.errors)")
        }
    }

    @Test func aWorkloadReadsTheSameHoweverItWasSaved() throws {
        let text = "# A comment\nrecordcount=50\nreadproportion=0.25\nupdateproportion : 0.75\n"
        for bytes in try Self.variants(of: text) + [Data(text.replacing("\n", with: "\r").utf8)] {
            try bytes.write(to: URL(fileURLWithPath: scratch.path + "/file"))
            let mix = try RequestMix.chosen(by: scratch.path + "/file")
            #expect(mix.keys == 50 && mix.read == 0.25 && mix.update == 0.75)
        }
    }

    /// Eleven levels of ten aliases each, the last of which is `l11`.
    private static let aliases =
        "l0: &l0 [x]\n"
        + (1 ... 11).map { "l\($0): &l\($0) [\(String(repeating: "*l\($0 - 1), ", count: 10))]\n" }.joined()

    private static let refusals: [(command: String, text: String, message: String)] = [
        ("history judge", "", "file: the history has no operations"),
        ("history judge", "\n \n", "file: the history has no operations"),
        ("history convert --from edn", "; nothing\n", "file: the history has no operations"),
        ("sim digests --compare", "", "file: has no digests"),
        (model, "{\"w\": {\"constant\": 2},\n  \"a\": oops}", "file:2:8: is not JSON"),
        (model, "", "file:1:1: is not JSON"),
        (model, "{\"w\": 1,\r\n\"w\": 2}", "file:2:7: has \"w\" twice"),
        (model, "{\"w\": {\"constant\": 2}, \"a\": {\"uniform\": [1, 4, 9]}}", "takes two values, not 3"),
        ("scenario check", aliases, "aliases expand to more than the limit of 1MiB"),
        (serve, aliases + "? *l11\n: x\n", "aliases expand to more than the limit of 1MiB"),
        (serve, String(repeating: "[", count: 99) + String(repeating: "]", count: 99), "the limit of 64 levels"),
        ("scenario run", scenario + "timeline: [{put: k, value: v, bytes: 100MiB}]", "the limit of 32MiB"),
        ("scenario run", scenario + "workload: {value bytes: 1 to 1TiB}", "the limit of 32MiB"),
        ("scenario run", scenario + "workload: {large value bytes: 1GiB}", "the limit of 32MiB"),
        ("scenario run", scenario + "workload: {value bytes: 15MiB}", "the limit of 2GiB"),
        ("scenario run", scenario + "workload: {value bytes: 1MiB, duration: 1m}", "the limit of 2GiB"),
        ("scenario run", scenario + "timeline: [{after: 106751d, heal: all}]", "the limit of 1d"),
        ("scenario run", scenario + "timeline: [{clock jump: n1, by: -106751d}]", "the limit of 18250d"),
    ]

    @Test(arguments: refusals)
    func aWrongFileIsRefusedWithItsCause(_ command: String, _ text: String, _ message: String) async throws {
        let ran = try await run(command, on: Data(text.utf8))
        #expect(ran.status == (command == Self.serve ? 78 : 65))
        #expect(ran.errors.contains(message), "\(ran.errors)")
    }

    @Test func aliasesWithinTheLimitWork() async throws {
        let text = Self.cluster + "http: &shared {maxConnections: 77}\nresp: *shared  # 2 * 77\n"
        let ran = try await run(Self.serve, on: Data(text.utf8))
        #expect(ran.output.contains(/resp.maxConnections +77/), "\(ran.errors)")
    }

    @Test func aByteThatIsNotUTF8IsNamedByItsPosition() async throws {
        let ran = try await run(Self.serve, on: Data("a: 1\n# caf".utf8) + [0xE9])
        #expect(ran.errors.contains("file:2:6: is not UTF-8"), "\(ran.errors)")
    }

    @Test(arguments: [
        ("scenario check /dev/zero", "larger than the limit of 1MiB"),
        ("bench --node 127.0.0.1:1 --workload /dev/zero", "larger than the limit of 1MiB"),
        ("sim growth --nodes 1000", "MiB of memory, and the limit is"),
        ("sim growth --nodes 4 --seconds 9999999999999", "allowed are 1 to 10000"),
    ])
    func aJobThatIsTooLargeIsRefused(_ command: String, _ message: String) async throws {
        let ran = try await Binary.run(command.split(separator: " ").map(String.init), in: scratch)
        #expect(ran.errors.contains(message), "\(ran.errors)")
    }

    @Test(arguments: [
        ("tcp://10.0.0.7:6379", "--resp-port 6380", "", "6380"), ("nonsense", "--resp-port 6380", "", "6380"),
        ("tcp://10.0.0.7:6379", "", "resp: {port: 6381}", "6381"), ("", "", "resp: {port: 6381}", "6381"),
        ("", "", "", "0"), ("tcp://10.0.0.7:6379", "", "", nil), ("nonsense", "", "resp: {port: 6381}", nil),
    ])
    func aVariableCountsOnlyWhereItIsMeant(_ value: String, _ flag: String, _ yaml: String, _ port: String?)
        async throws
    {
        let ran = try await run(
            Self.serve.replacing("serve", with: "serve \(flag)"), on: Data((Self.cluster + yaml).utf8),
            environment: ["COTERIE_RESP_PORT": value, "COTERIE_LOG_LEVEL": ""])
        #expect(ran.output.firstMatch(of: /resp\.port +(\d+)/).map { String($0.output.1) } == port, "\(ran.errors)")
        #expect(ran.status == (port == nil ? 78 : 0))
    }

    @Test func anAddressOnTheCommandLineWinsOverAMalformedList() throws {
        let options = try ClusterOptions.parse(["--node", "127.0.0.1:7101"])
        #expect(try options.find(environment: ["COTERIE_NODES": "tcp://x"]).isChosen)
    }
}
