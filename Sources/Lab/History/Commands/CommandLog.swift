// What the operations of a history mean as commands.

/// The commands of a run. A command with all its retries is one operation of the history, which has its interval, outcome and receipt.
public struct CommandLog: Sendable {
    struct Entry {
        let command: Command
        var result: CommandResult?
    }

    private(set) var entries: [RecordID: Entry] = [:]

    public init() {}

    public mutating func call(_ record: RecordID, _ command: Command) { entries[record] = Entry(command: command) }

    /// For an operation that succeeded, or whose condition did not hold.
    public mutating func complete(_ record: RecordID, _ result: CommandResult) { entries[record]?.result = result }
}
