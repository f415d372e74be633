// Asks before something that cannot be undone.

import ArgumentParser
import CoterieConfig
import Foundation

/// `--yes`, or a question on the terminal.
package struct Confirmation: ParsableArguments {
    @Flag(name: .long, help: "Do not ask for a confirmation.")
    var yes = false

    package init() {}

    /// Returns if the user has given `--yes`, or types the name.
    /// - Parameter loss: what is about to happen, as a sentence without its full stop.
    package func require(_ loss: String, byTyping name: String) throws(CommandFailure) {
        if yes { return }
        guard isatty(STDIN_FILENO) == 1 else { throw CommandFailure(.usage, "\(loss): confirm with --yes") }
        Output.error.write("\(loss).\nType \(name.printable) to go on: ")
        guard readLine() == name else { throw CommandFailure(.failed, "not confirmed: nothing was changed") }
    }
}
