// The manual's pages of settings and commands say what the program says.

import CoterieTestSupport
import ArgumentParser
import CoterieServer
import Foundation
import Testing

@testable import CoterieCommandLine

@Suite struct ReferenceTests {
    private static let folder = Repository.root.appendingPathComponent("docs/reference")

    @Test(arguments: ["settings.md", "commands.md"])
    func theCommittedPageIsCurrent(_ name: String) throws {
        let committed = try String(contentsOf: Self.folder.appendingPathComponent(name), encoding: .utf8)
        let current = try #require(try ReferenceCommand.pages()[name])
        let changes = current.split(separator: "\n").difference(from: committed.split(separator: "\n"))
        #expect(changes.isEmpty, "docs/reference/\(name) is out of date: run `make reference`")
    }

    @Test func thePagesHaveEverySettingAndEveryCommand() throws {
        let pages = try ReferenceCommand.pages()
        for setting in SettingsTable.all {
            #expect(pages["settings.md"]?.ranges(of: "| `\(setting.name)` |").count == 1, "\(setting.name)")
        }
        for command in CoterieCommand.configuration.subcommands where command.configuration.shouldDisplay {
            #expect(pages["commands.md"]?.contains("| `\(command._commandName)") == true, "\(command)")
        }
    }

    @Test func theHelpGroupsItsCommands() {
        let headings = CoterieCommand.helpMessage().split(separator: "\n").filter { $0.hasSuffix("SUBCOMMANDS:") }
        #expect(headings == ["RUN A CLUSTER", "DATA", "OPERATE", "EXPERIMENT"].map { "\($0) SUBCOMMANDS:" })
    }

    @Test func theHelpShowsTheCommonSettingsUnlessAllAreAskedFor() async throws {
        let scratch = try Scratch()
        defer { withExtendedLifetime(scratch) {} }
        let common = try await Binary.run(["serve", "--help-settings"], in: scratch).output
        let all = try await Binary.run(["serve", "--help-settings", "--all"], in: scratch).output
        #expect((15 ... 30).contains(common.ranges(of: "takes:").count))
        #expect(common.contains("--resp-port") && !common.contains("--membership-gossip-fanout"))
        #expect(all.ranges(of: "takes:").count == SettingsTable.all.count)
    }

    @Test func theHelpUsesStandardTerms() {
        // After a space, so that the names of settings and flags do not count.
        let jargon = #/ (markers?|arrears|refill\w*|stand-ins?|lifetimes?|judged|a law|processor time|the doors?)\b/#
        for text in [CoterieCommand._dumpHelp(), SettingsHelp.text()] {
            #expect(text.matches(of: jargon).map { String($0.output.0) } == [])
        }
    }
}
