// `coterie reference`: writes the manual's pages of settings and commands. A test keeps the committed pages equal to them.

import ArgumentParser
import CoterieCommandSupport

struct ReferenceCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "reference", abstract: "Write settings.md and commands.md.", shouldDisplay: false)

    @Argument(help: "Where to write them.", completion: .directory) var directory: String

    /// The text of each page, by its file name.
    static func pages() throws -> [String: String] {
        let notice = "<!-- Generated from the program by `make reference`. Do not edit. -->"
        return ["settings.md": SettingsPage.blocks, "commands.md": try CommandsPage.blocks()].mapValues {
            ($0 + [notice]).joined(separator: "\n\n") + "\n"
        }
    }

    func run() throws {
        try LocalFiles.makeDirectory(directory, for: .anybody)
        for (name, text) in try Self.pages() { try LocalFiles.write(text, to: "\(directory)/\(name)", for: .anybody) }
    }
}

/// A Markdown table.
func markdownTable(_ titles: [String], _ rows: [[String]]) -> String {
    ([titles, titles.map { _ in "---" }] + rows)
        .map { cells in "| " + cells.map { $0.replacing("|", with: "\\|") }.joined(separator: " | ") + " |" }
        .joined(separator: "\n")
}
