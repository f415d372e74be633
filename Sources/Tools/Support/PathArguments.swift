// Refuses a URL in the place of a path, for all commands at once: `s3://host/monday` would otherwise name a local folder `s3:`.
//
// An option or argument is a path if its `completion` is `.file` or `.directory`. Only the parser's description of a command says that,
// and only the parsed command has the values. Both list options and arguments in the order of their declaration.

import ArgumentParser
import CoterieConfig
import Foundation

extension ParsableCommand {
    /// Throws if one of the command's paths is a URL.
    /// - Parameter words: what the command was parsed from.
    package func checkPaths(among words: [String]) throws {
        guard words.contains(where: { $0.contains("://") }) else { return }
        let values = Self.texts(in: self)
        let declared = try JSONDecoder().decode(Description.self, from: Data(Self._dumpHelp().utf8)).command.arguments
        for (argument, texts) in zip(declared.filter { $0.kind != "flag" }, values) where argument.isPath {
            if let objection = texts.lazy.compactMap(UserFile.objection(toPath:)).first {
                throw CommandFailure(.usage, objection.printable)
            }
        }
    }

    /// The texts that were given for each option and argument; none for those of other types.
    private static func texts(in arguments: Any) -> [[String]] {
        Mirror(reflecting: arguments).children.flatMap { child -> [[String]] in
            if let group = child.value as? any GroupWrapper { return texts(in: group.parsed) }
            guard let value = (child.value as? any ValueWrapper)?.parsed else { return [] }
            return [value as? [String] ?? (value as? String).map { [$0] } ?? []]
        }
    }
}

/// The fields of the parser's `ToolInfoV0` that are needed here; its package does not export that type.
private struct Description: Decodable {
    struct Command: Decodable {
        let arguments: [Argument]
    }

    struct Argument: Decodable {
        struct Payload: Decodable {}

        let kind: String
        /// An enum case by its name.
        let completionKind: [String: Payload]?

        var isPath: Bool { completionKind?["file"] != nil || completionKind?["directory"] != nil }
    }

    let command: Command
}

private protocol ValueWrapper {
    var parsed: Any { get }
}

private protocol GroupWrapper {
    var parsed: Any { get }
}

extension Option: ValueWrapper {
    fileprivate var parsed: Any { wrappedValue }
}

extension Argument: ValueWrapper {
    fileprivate var parsed: Any { wrappedValue }
}

extension OptionGroup: GroupWrapper {
    fileprivate var parsed: Any { wrappedValue }
}
