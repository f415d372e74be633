// What a command tells the listeners of all nodes: its messages, and the keys that it has made ready.

import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieTypes
import CoterieWire
import NIOCore

extension RESPClient {
    /// Sends what an applied procedure has published, wakes those who wait for its keys, and goes on with its replies.
    func announce(_ answer: ProcedureAnswer, _ then: @escaping @Sendable ([RESPValue]) throws(RESPError) -> Step)
        throws(RESPError) -> Step
    {
        statistics.usage.add(answer.lookups)
        if !answer.readied.isEmpty {
            node.broadcast(
                MessageTopic.readied.broadcast(database.bucket, answer.readied.canonicalBytes()), answers: nil)
        }
        guard !answer.publications.isEmpty else { return try then(answer.replies) }
        return .call { resume in
            let tally = Tally(answer.replies, awaiting: answer.publications.count) { replies in
                resume { () throws(RESPError) in try then(replies) }
            }
            for publication in answer.publications { self.send(publication, tally) }
        }
    }

    /// Also a script waits for the counts, which it has had already: that slows down a client that publishes faster than nodes deliver.
    private func send(_ publication: Publication, _ tally: Tally) {
        do throws(RESPError) {
            try checkPublishing(publication.message, to: publication.channel)
        } catch {
            return tally.take(.error(error), at: publication.reply)
        }
        send(publication.message, to: publication.channel, isSharded: publication.isSharded) {
            tally.take($0, at: publication.reply)
        }
    }

    /// - Parameter done: gets the number of receivers in the cluster.
    func send(
        _ message: ByteBuffer, to channel: ByteBuffer, isSharded: Bool, _ done: @escaping @Sendable (RESPValue) -> Void
    ) {
        let topic: MessageTopic = isSharded ? .shardMessage : .message
        node.broadcast(topic.broadcast(channel, message)) { answers in
            var sum: Int64 = 0
            for case .integer(let count) in MessageTopic.values(of: answers) { sum += count }
            done(.integer(sum))
        }
    }
}

/// A procedure's replies, while the counts of its messages' receivers come in. Confined to the event loop.
private final class Tally: @unchecked Sendable {
    private var replies: [RESPValue]
    private var awaited: Int
    private let done: ([RESPValue]) -> Void

    init(_ replies: [RESPValue], awaiting count: Int, _ done: @escaping ([RESPValue]) -> Void) {
        (self.replies, awaited, self.done) = (replies, count, done)
    }

    func take(_ value: RESPValue, at place: Int?) {
        if let place, replies.indices.contains(place) { replies[place] = value }
        awaited -= 1
        if awaited == 0 { done(replies) }
    }
}
