// The rows of the section `scripts`. They count at the node that runs a script, which is the holder of its keys.

import CoteriePrimitives
import CoterieRESP
import CoterieScripting

extension SettingsTable {
    static let scripts: [Setting] = [
        .count(
            "scripts.maxSteps", \.resp.scripts.steps, 1_000 ... 1_000_000_000_000,
            "The most Lua instructions in one run of a script; a command counts as 250."),
        .size(
            "scripts.maxBytes", \.resp.scripts.bytes, 1 << 20 ... 16 << 30, "The most memory for one run of a script."),
        .span(
            "scripts.maxTime", \.resp.scripts.time, .milliseconds(1) ... .seconds(60),
            "The most CPU time for one script, transaction or command such as LREM. The node serves nothing else meanwhile."
        ),
    ]
}
