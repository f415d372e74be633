// What all machines of one node have in common. None of it is protocol state.

import CoteriePrimitives
import CoterieTypes
import CoterieWire

/// A node's identity, its configuration, its metrics and its source of correlation ids.
@usableFromInline package final class NodeContext {
    @usableFromInline package let me: MemberNumber
    /// Random, and new at each start: it names this incarnation.
    package let nonce: UInt64
    @usableFromInline package let settings: ReplicationSettings
    @usableFromInline package let limits: Limits
    package let types: TypeRegistry
    /// Nil: requests with a procedure are refused.
    package let procedures: (any ProcedureRunner)?
    /// Written by all machines, and read only for the status.
    @usableFromInline package var counters = Counters()
    private var lastCorrelationID: UInt64

    package init(
        me: MemberNumber, nonce: UInt64, settings: ReplicationSettings, limits: Limits, types: TypeRegistry,
        procedures: (any ProcedureRunner)? = nil
    ) {
        self.procedures = procedures
        self.me = me
        self.nonce = nonce
        self.settings = settings
        self.limits = limits
        self.types = types
        lastCorrelationID = nonce
    }

    /// A number that is never 0. Ids count from the nonce, so that no reply to an earlier incarnation fits one.
    package func nextCorrelationID() -> UInt64 {
        lastCorrelationID &+= 1
        if lastCorrelationID == 0 { lastCorrelationID = 1 }
        return lastCorrelationID
    }
}
