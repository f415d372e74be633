// The manual's page of commands, made from the description of itself that the argument parser gives as JSON.

import ArgumentParser
import CoterieCommandSupport
import CoterieDataCommands
import Foundation

/// docs/reference/commands.md.
enum CommandsPage {
    /// Headings, paragraphs and tables.
    static func blocks() throws -> [String] {
        let shared: [SharedOptions] = [
            ("cluster", try Command(ClusterOptions.self).options), ("request", try Command(RequestFlags.self).options),
        ]
        var blocks = [
            "# Commands",
            "`coterie COMMAND --help` explains each option and gives examples. "
                + "*cluster* and *request* stand for the [shared options](#shared-options).",
        ]
        for group in CoterieCommand.configuration.groupedSubcommands {
            let rows = try group.subcommands.flatMap { try Command($0).rows(under: [], shared: shared) }
            blocks += ["## \(group.name)", markdownTable(["command", "purpose", "options"], rows)]
        }
        let rows = shared.flatMap { name, options in options.map { ["*\(name)*", $0.spelling, $0.abstract ?? ""] } }
        return blocks + ["## Shared options", markdownTable(["group", "option", "meaning"], rows)]
    }
}

private typealias SharedOptions = (name: String, options: [Command.Parameter])

/// The fields of the parser's `CommandInfoV0` that the page needs; its package does not export that type.
private struct Command: Decodable {
    struct Parameter: Decodable, Equatable {
        struct Name: Decodable, Equatable {
            let name: String
        }

        let kind: String
        let shouldDisplay: Bool
        let isOptional: Bool
        let isRepeating: Bool
        let preferredName: Name?
        let valueName: String?
        let abstract: String?

        var spelling: String { "`--\(preferredName?.name ?? "")`" }

        var placeholder: String {
            let name = (valueName ?? "").uppercased() + (isRepeating ? "…" : "")
            return isOptional ? "[\(name)]" : name
        }
    }

    private struct Dump: Decodable {
        let command: Command
    }

    let commandName: String
    let abstract: String?
    let shouldDisplay: Bool?
    let subcommands: [Command]?
    let arguments: [Parameter]?

    init(_ type: any ParsableArguments.Type) throws {
        self = try JSONDecoder().decode(Dump.self, from: Data(type._dumpHelp().utf8)).command
    }

    private var parameters: [Parameter] { (arguments ?? []).filter(\.shouldDisplay) }

    var options: [Parameter] {
        parameters.filter { $0.kind != "positional" && !["help", "version"].contains($0.preferredName?.name) }
    }

    /// One row for each command that does something itself.
    func rows(under parents: [String], shared: [SharedOptions]) -> [[String]] {
        guard shouldDisplay != false, commandName != "help" else { return [] }
        let path = parents + [commandName]
        let below = (subcommands ?? []).flatMap { $0.rows(under: path, shared: shared) }
        guard below.isEmpty else { return below }
        let groups = shared.filter { $0.options.allSatisfy(options.contains) }
        let own = options.filter { option in !groups.contains { $0.options.contains(option) } }
        let usage = path + parameters.filter { $0.kind == "positional" }.map(\.placeholder)
        let names = own.map(\.spelling) + groups.map { "*\($0.name)*" }
        return [["`\(usage.joined(separator: " "))`", abstract ?? "", names.joined(separator: " ")]]
    }
}
