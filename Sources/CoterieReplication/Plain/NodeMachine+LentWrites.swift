// To make a request of a door's bytes, hand it on and free it is a tenth of what a plain write takes at its coordinator. One that can join
// an open batch needs none: all that would be worked out for it is that of the batch. So a door may *lend* the bytes first.
//
// What must hold: **a lent write that is taken leaves the machine as its request would have; of one that is not nothing is stored, minted or answered.**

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
        guard !plain.open.isEmpty, mayStorePlainly, underWay < limits.maxRequestsInFlight,
            key.count <= limits.surelyAllowedKeyBytes,
            operation.count <= min(PlainWrites.longestValue, limits.maxValueBytes)
        else { return false }
        let (now, partition) = (clocks.bounded(now), layout.partition(ofKey: key))
        for place in plain.open.indices.reversed() {
            let batch = plain.open[place]
            let group = Group(partition: partition, n: batch.plan.group.n)
            guard let type = batch.lending, reachesOwners(batch, of: group), batch.isOfBucket(of: key) else { continue }
            guard !batch.isFull, mayWritePlainly(in: group, isTyped: true, now),
                let assignment = assignment(
                    of: key, in: group, observed: nil,
                    { type.assign(operation, over: $0, at: now.wall, into: &plain.payload) })
            else { return false }
            return mint(assignment, of: key, in: group, with: batch, for: .door(token), timeLeft: nil, now)
        }
        return false
    }

    /// `handle` as behind a door that lends what it can: for simulations and tests.
    package func handleLending(_ input: Input, at now: Now, into effects: inout Effects) {
        if case .client(let token, let request) = input, case .update(let operation, nil, nil) = request.operation,
            request.options == RequestOptions(),
            request.key.bytes.withUnsafeReadableBytes({ key in
                operation.withUnsafeReadableBytes { update(lent: key, by: $0, for: token, at: now) }
            })
        {
            return
        }
        handle(input, at: now, into: &effects)
    }
}
