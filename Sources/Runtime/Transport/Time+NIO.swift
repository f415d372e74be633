// The machines' times as SwiftNIO has them.

import CoteriePrimitives
import NIOCore

extension TimeSpan {
    package var timeAmount: TimeAmount { .nanoseconds(nanoseconds) }
}

extension Instant {
    @inlinable package init(_ deadline: NIODeadline) { self.init(nanoseconds: Int64(deadline.uptimeNanoseconds)) }

    package var deadline: NIODeadline { .uptimeNanoseconds(UInt64(max(0, nanoseconds))) }
}
