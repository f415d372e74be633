// Scripts travel as their source. The listener turns `EVALSHA` into `EVAL` where it knows the script.

import NIOCore

extension DataCommand {
    static let scripting = [
        script("EVAL", "script", .writes, "Runs a Lua script"),
        script("EVAL_RO", "script", .reads(.holder), "Runs a Lua script that only reads"),
        script("EVALSHA", "sha1", .writes, "Runs a script that was loaded"),
        script("EVALSHA_RO", "sha1", .reads(.holder), "Runs a script that was loaded, and only reads"),
    ]

    private static func script(_ name: String, _ first: String, _ access: Access, _ summary: String) -> DataCommand {
        let isReadOnly = if case .reads = access { true } else { false }
        let hasSource = first == "script"
        return DataCommand(
            name, "\(first) numkeys [key ...] [argument ...]", .scripting, access, keys: .counted(at: 2), summary
        ) { (execution, arguments) throws(RESPError) in
            let count = try arguments.whole(2)
            guard count <= arguments.count - 3 else {
                throw .bad("Number of keys can't be greater than number of args")
            }
            guard count >= 0 else { throw .bad("Number of keys can't be negative") }
            guard hasSource else { throw RESPError("NOSCRIPT No matching script. Please use EVAL.") }
            let rest = arguments.dropFirst(3)
            return try execution.run(
                script: arguments[1], keys: Array(rest.prefix(Int(count))),
                arguments: Array(rest.dropFirst(Int(count))),
                isReadOnly: isReadOnly)
        }
    }
}
