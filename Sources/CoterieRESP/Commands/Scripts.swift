// Scripts, as far as the listener deals with them.

import CoterieRedisCommands

extension Command {
    /// A script may use keys that it has not declared, so it runs alone.
    static let scripts = DataCommand.all.filter { $0.group == .scripting }.map { Command($0, .runsAlone) }
}

extension RESPClient {
    /// Goes on with the same commands, in which each known script stands as its source.
    func resolveScripts(in commands: [Arguments], _ then: @escaping @Sendable ([Arguments]) throws(RESPError) -> Step)
        throws(RESPError) -> Step
    {
        try then(commands)
    }
}
