// Users' text stays text in tables, logs and reports.

import CoterieServer
import Foundation
import Logging
import Testing

@testable import CoterieCommandSupport
@testable import CoterieExperimentCommands
@testable import CoterieLab
@testable import CoterieOperatingCommands

@Suite struct UsersTextTests {
    private static let name = "a\u{1B}[31m\nb\u{9B}c\u{202E}d\u{2028}e\u{7F}"
    private static let shown = #"a\u001b[31m\nb\u009bc\u202ed\u2028e\u007f"#

    @Test func controlsAreEscapedAndOtherTextIsLeftAlone() {
        #expect(Self.name.printable == Self.shown)
        #expect("Grüße שלום 👩‍👩‍👧 C:\\x".printable == "Grüße שלום 👩‍👩‍👧 C:\\x")
    }

    @Test(arguments: [name, #"k\" level=critical x=\""#, "\"\u{301} x=1", "back\\", "a\u{A0}b", ""])
    func aLoggedValueIsOneFieldThatReadsBack(_ value: String) throws {
        let output = Output(descriptor: 2, isTerminal: false, environment: [:])
        for (format, before, after) in [(NodeSettings.LogFormat.logfmt, " key=", ""), (.json, "\"key\":", "}")] {
            let line = LineLogHandler(level: .info, format: format, output: output)
                .line(level: .warning, message: "m", fields: [("key", value)])
            #expect(!line.hasControls)
            let field = line[try #require(line.firstRange(of: before)).upperBound...].dropLast(after.count)
            #expect(try JSONDecoder().decode(String.self, from: Data(field.utf8)) == value)
        }
    }

    @Test func aColouredTerminalGetsOnlyTheProgramsOwnStyles() {
        let output = Output(descriptor: 1, isTerminal: true, environment: [:])
        let lines = CartText.lines([Cart.Item(name: Self.name, amount: 1)], of: "alice", on: output)
        #expect(lines.last == "     1  " + Self.shown)
        let mixed = output.styled("x", .bold, .red) + "\u{1B}[2J\u{1B}]0;title\u{7}"
        #expect(mixed.escapingControls(keepingStyles: true) == "\u{1B}[1;31mx\u{1B}[0m\\u001b[2J\\u001b]0;title\\u0007")
    }

    @Test(arguments: [name, "it's", "'\u{301}; echo x", "$HOME", ""])
    func aSuggestedCommandNamesTheSameKey(_ key: String) async throws {
        #expect(!key.shellQuoted.hasControls)
        let scratch = try Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let shell = try Binary.start(["-c", "printf %s \(key.shellQuoted)"], in: scratch, of: "/bin/bash")
        #expect(await shell.end().output == key)
    }

    @Test func theLabsReportEscapesMarkupBeforeACombiningMark() {
        #expect(HTML.escaped("<\u{301}\"\u{301}\u{202E}") == "&lt;\u{301}&quot;\u{301}\u{FFFD}")
    }

    @Test func noCommandPrintsAControlCharacterOfAKeyOrAName() async throws {
        let name = Self.name
        try await Scratch.withCluster { scratch in
            for command in [
                ["cart", "add", name, name], ["cart", "show", name], ["explain", "carts", name, "--type", "maps"],
                ["explain", "carts", name, "--type", "maps", "--dot"], ["map", "get", "carts", name],
                ["cart", "show", name, "--json"], ["cart", "checkout", name], ["put", name, name, name],
                ["put", name, name, "two"], ["get", name, name], ["get", name, name, "--json"], ["ring", name, name],
                ["explain", name, name], ["set", "add", "b", name, name], ["set", "members", "b", name],
                ["set", "remove", "b", name, name + "?"], ["delete", name, name], ["get", name, name],
            ] {
                let ran = try await Binary.run(command, in: scratch)
                let text = ran.output + ran.errors
                #expect(text.contains("u001b"), "\(command.map(\.printable)): \(text.printable)")
                #expect(!text.replacing("\n", with: "").hasControls, "\(text.printable)")
                #expect(!text.contains("[31m\n"), "\(text.printable)")
            }
            // Values are data: a pipe gets their bytes.
            for (write, read, end) in [(["put"], ["get"], ""), (["register", "set"], ["register", "get"], "\n")] {
                _ = try await Binary.run(write + ["b", "raw", name], in: scratch)
                #expect(try await Binary.run(read + ["b", "raw"], in: scratch).output == name + end)
            }
        }
    }
}
