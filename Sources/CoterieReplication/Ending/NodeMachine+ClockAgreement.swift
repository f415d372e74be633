// What a node does about TTLs while its clock is not confirmed by a majority (`WallClocks.isAgreed`).
//
// What must hold: **no key is removed, hidden or kept by a clock that only a minority has.** Until the clock is confirmed the node sweeps
// nothing, forwards updates of keys that have a TTL, and leaves listings that meet one to other owners. The Redis listener refuses the rest.
// Members tell their time as soon as they connect, and requests wait for that, so a node that starts in a healthy cluster refuses nothing.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

extension NodeMachine {
    /// Whether this node can tell that a key has expired.
    public var isClockAgreed: Bool { clocks.isAgreed || settings.omitted.contains(.agreeingOnTime) }

    /// Gossip without content: the membership would take up to a round of probes to speak to this member.
    func tellTime(to member: MemberNumber, _ now: Now, _ effects: inout Effects) {
        guard !settings.omitted.contains(.agreeingOnTime) else { return }
        let gossip = Gossip(epoch: layout.epoch, content: ByteBuffer(), wall: clocks.uncorrected(now))
        effects.append(.send(.gossip(gossip), to: member))
    }

    /// Whether a request for such a key may depend on a clock that is not confirmed yet.
    @inline(__always)
    func lacksClock(for rule: TypeRule) -> Bool {
        guard !isClockAgreed, case .typed(let type) = rule else { return false }
        return type.ending != nil
    }

    /// Until when the request is parked for the time of members that are about to tell it; nil: not at all.
    func waitForClock(_ coordination: Coordination, _ now: Now) -> Instant? {
        guard lacksClock(for: coordination.rule) else { return nil }
        let isStarting = clocks.age(at: now.monotonic) < settings.reconnectGrace * 2
        let isExpected = peers.keys.contains {
            clocks.lead(of: $0) == nil && (isReachable($0) || isStarting && mayComeBack($0))
        }
        let half = TimeSpan(nanoseconds: (coordination.deadline - coordination.started).nanoseconds / 2)
        let until = coordination.started + min(settings.reconnectGrace, half)
        return isExpected && now.monotonic < until ? until : nil
    }

    /// Whether the write would have to judge the TTL of this object without a confirmed clock. A `SET` judges none.
    func needsClock(_ coordination: Coordination, over object: CausalObject) -> Bool {
        guard lacksClock(for: coordination.rule), coordination.rule.end(of: object) != nil,
            case .update(let operation, _, _) = coordination.request.operation
        else { return false }
        return !operation.withUnsafeReadableBytes { coordination.rule.assigning?.isAssignment($0) == true }
    }

    /// Passes such a write to another owner.
    func forwardForClock(_ coordination: Coordination, _ slot: UInt64, _ now: Now, _ effects: inout Effects) {
        let why = "the key has a TTL, and a majority of the members has not confirmed this node's clock"
        leaveToAnotherOwner(coordination, because: why, slot, now, &effects)
    }

    /// Forwards a write that this owner may not take, or tells the member that sent it to try the next owner.
    func leaveToAnotherOwner(
        _ coordination: Coordination, because why: String, _ slot: UInt64, _ now: Now, _ effects: inout Effects
    ) {
        switch coordination.target {
        case .door, .connection:
            guard coordination.owners(where: { isReachable($0) }) > 0 else { break }
            return startForward(coordination, slot, now, &effects)
        case .member, .none: break
        }
        reject(coordination, slot, Failure(.notInSync, why), now, &effects)
    }
}
