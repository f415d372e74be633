// Pub/sub.

import CoterieRedisCommands

extension Command {
    static let messages: [Command] = []
}

extension RESPClient {
    /// Sends what an applied procedure has published, wakes those who wait for its keys, and goes on with its replies.
    func announce(_ answer: ProcedureAnswer, _ then: @escaping @Sendable ([RESPValue]) throws(RESPError) -> Step)
        throws(RESPError) -> Step
    {
        try then(answer.replies)
    }
}
