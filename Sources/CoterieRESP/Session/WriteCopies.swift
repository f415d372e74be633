// What `WAIT` and `WAITAOF` answer from. A receipt counts the copies at the time of a write's answer, and no later ones.

import CoterieWire

/// The fewest copies that were confirmed for any of one connection's writes since its last `WAIT`.
struct WriteCopies {
    private var fewest: (stored: Int, durable: Int)?
    private var isReported = false

    @inline(__always)
    mutating func note(_ reply: ClientReply) {
        guard case .stored = reply.result, reply.receipt.written != nil else { return }
        let (stored, durable) = (reply.receipt.met, reply.receipt.metDurable)
        let before = (isReported ? nil : fewest) ?? (stored, durable)
        (fewest, isReported) = ((min(before.stored, stored), min(before.durable, durable)), false)
    }

    /// The same again until there is another write; nil if there never was one.
    mutating func report() -> (stored: Int, durable: Int)? {
        isReported = true
        return fewest
    }
}
