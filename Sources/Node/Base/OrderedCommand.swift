// What the coordinator hands to the ordering machine, and what it gets back.

import CoterieCausality
import CoteriePrimitives
import CoterieTypes
import CoterieWire

/// A request that this owner is to order. The ordering machine reports its outcome exactly once, by the deadline.
package struct OrderedCommand {
    /// The coordinator's request id.
    package let id: UInt64
    package let group: Group
    package let request: ClientRequest
    package let rule: TypeRule
    package let deadline: Instant

    package init(id: UInt64, group: Group, request: ClientRequest, rule: TypeRule, deadline: Instant) {
        (self.id, self.group, self.request, self.rule, self.deadline) = (id, group, request, rule, deadline)
    }
}

/// What an ordered command came to.
package enum OrderedOutcome {
    /// A majority stands behind the reply. `object` is what a reply with a body is to show: a read's result is in the reply itself.
    case answered(ClientReply, object: CausalObject)
    /// It was not ordered, or nobody knows whether it was.
    case failed(Failure)
    /// Nothing was applied, and another owner may be able to order it.
    case elsewhere(Failure)
    /// Nothing was applied: other replicas must perform something first.
    case demands(String, [TypeDemand])
}
