// What the commands with subcommands answer alike.

import CoterieRedisCommands

extension RESPError {
    /// For words that fit no subcommand.
    /// - Parameter known: the subcommands that are served, so that only the number of their arguments can be wrong.
    static func subcommand(of arguments: Arguments, known: [Word]) -> Self {
        let (command, subcommand) = (arguments.text(0), arguments.text(1).prefix(64))
        if known.contains(arguments.word(1)) { return .wrongCount(for: "\(command)|\(subcommand)") }
        return .bad("unknown subcommand '\(subcommand)'. Try \(command.uppercased()) HELP.")
    }
}

extension RESPValue {
    static func help(for command: String, _ subcommands: [String]) -> Self {
        let head = "\(command) <subcommand> [<arg> [value] [opt] ...]. Subcommands are:"
        return .array(([head] + subcommands + ["HELP"]).map { .simple($0) })
    }

    /// A map whose keys are these names.
    static func fields(_ fields: KeyValuePairs<String, RESPValue>) -> Self {
        .map(fields.flatMap { [.string($0), $1] })
    }
}
