// A procedure holds up its thread while it runs. The commands read no clock, so whoever runs them tells the time.

import CoteriePrimitives

/// Bounds how long procedures hold up one thread: each by itself, and all that run in a row. Confined to that thread.
package protocol ProcedurePace: AnyObject {
    /// The CPU time that one procedure may take.
    var limit: TimeSpan { get }
    /// About the CPU time since `startTimer`.
    var timeUsed: TimeSpan { get }
    /// No procedure may begin before the thread has done its other work.
    var isExhausted: Bool { get }
    /// The thread was exhausted a moment ago, and no script may begin yet.
    var isResting: Bool { get }

    func startTimer()
    /// These two enclose each procedure that counts towards `isExhausted`.
    func begin()
    func end()
}

extension RESPError {
    /// A listener sends the procedure again for as long as its client waits.
    static let busy = Self("TRYAGAIN the key's owner is busy with long scripts or commands; nothing was applied")

    static func outOfTime(_ limit: TimeSpan) -> Self {
        let text =
            "ERR the command exceeded its limit of \(limit) of CPU time (scripts.maxTime); nothing was applied: "
            + "do the work in smaller parts"
        return Self(text, isFatal: true)
    }
}
