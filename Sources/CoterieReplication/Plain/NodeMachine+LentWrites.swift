// To make a request of a door's bytes, hand it on and free it is a tenth of what a plain write takes at its coordinator. One that can join
// an open batch needs none: all that would be worked out for it is that of the batch. So a door may *lend* the bytes first.
//
// What must hold: **a lent write that is taken leaves the machine as its request would have; of one that is not nothing is stored, minted or answered.**

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

extension NodeMachine {
    /// What `Input.client` does of an update without context, id and options, where that has no effect before the tick ends. O(bytes).
    /// - Parameter key: the bytes of an `ObjectKey`. Neither they nor those of the operation are kept.
    /// - Returns: false where nothing is done: it is to be asked for as any request.
    public func update(
        lent key: UnsafeRawBufferPointer, by operation: UnsafeRawBufferPointer, for token: ReplyToken, at now: Now
    ) -> Bool {
        guard mayTakeLent(key, bytes: operation.count),
            let (batch, group) = openBatch(for: key, where: { $0.lending != nil }), let type = batch.lending
        else { return false }
        let now = clocks.bounded(now)
        guard mayWritePlainly(in: group, isTyped: true, now),
            let assignment = assignment(
                of: key, in: group, observed: nil,
                { type.assign(operation, over: $0, at: now.wall, into: &plain.payload) })
        else { return false }
        return mint(assignment, of: key, in: group, with: batch, for: .door(token), timeLeft: nil, now)
    }

    /// The same of `Input.connection` with the message of a put.
    public func put(lent put: BarePut, from connection: ConnectionToken, at now: Now) -> Bool {
        remembered.forget(before: put.firstIncomplete, of: put.id)
        return put.withBytes { key, value in
            guard mayTakeLent(key, bytes: Content.bytes(ofBare: value.count)),
                put.context?.count ?? 0 <= limits.maxContextEntries, remembered.isNew(put.id),
                let (batch, group) = openBatch(
                    for: key, where: { $0.takesBarePuts && $0.options.timeout == put.timeout })
            else { return false }
            let now = clocks.bounded(now)
            guard !isOver(put.timeLeft, now), mayWritePlainly(in: group, isTyped: false, now) else { return false }
            let assignment = assignment(of: key, in: group, observed: put.context) { own in
                batch.plan.rule.put(over: own, observed: put.context, at: now.wall, into: &plain.payload) {
                    Content.encode(bare: value, written: $1, into: &$0)
                }
            }
            guard let assignment else { return false }
            let target = ReplyTarget.connection(connection, put.id)
            return mint(assignment, of: key, in: group, with: batch, for: target, timeLeft: put.timeLeft, now)
        }
    }

    /// `bytes`: what `Limits.maxValueBytes` counts.
    @inline(__always)
    private func mayTakeLent(_ key: UnsafeRawBufferPointer, bytes: Int) -> Bool {
        !plain.open.isEmpty && mayStorePlainly && underWay < limits.maxRequestsInFlight
            && key.count <= limits.surelyAllowedKeyBytes && bytes <= min(PlainWrites.longestValue, limits.maxValueBytes)
    }

    /// The one of such writes that the key's would join, and its group there; nil also where that has no room.
    @inline(__always)
    private func openBatch(
        for key: UnsafeRawBufferPointer, where isOfSuchWrites: (WriteBatch) -> Bool
    ) -> (WriteBatch, Group)? {
        let partition = layout.partition(ofKey: key)
        for place in plain.open.indices.reversed() {
            let batch = plain.open[place]
            let group = Group(partition: partition, n: batch.plan.group.n)
            guard isOfSuchWrites(batch), reachesOwners(batch, of: group), batch.isOfBucket(of: key) else { continue }
            return batch.isFull ? nil : (batch, group)
        }
        return nil
    }

    /// `handle` as behind doors that lend what they can: for simulations and tests.
    package func handleLending(_ input: Input, at now: Now, into effects: inout Effects) {
        if plain.open.isEmpty || !lend(input, at: now) { handle(input, at: now, into: &effects) }
    }

    private func lend(_ input: Input, at now: Now) -> Bool {
        switch input {
        case .client(let token, let request):
            guard case .update(let operation, nil, nil) = request.operation, request.options == RequestOptions()
            else { return false }
            return request.key.bytes.withUnsafeReadableBytes { key in
                operation.withUnsafeReadableBytes { update(lent: key, by: $0, for: token, at: now) }
            }
        case .connection(let message, let connection):
            return BarePut(message).map { put(lent: $0, from: connection, at: now) } ?? false
        default: return false
        }
    }
}
