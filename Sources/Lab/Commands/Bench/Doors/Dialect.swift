// What differs between the doors that answer in the order of their requests: how a get and a put are said.

import CoterieRing
import NIOCore

/// One connection's share of a protocol.
protocol Dialect: SendableMetatype {
    /// What its channel reads and writes.
    associatedtype Inbound
    associatedtype Outbound

    init(_ plan: BenchPlan, at endpoint: Endpoint)

    /// Adds the handlers that make bytes of `Outbound`, and `Inbound` of bytes.
    static func prepare(_ pipeline: ChannelPipeline.SynchronousOperations) throws

    /// Says what has to be said before the first request.
    /// - Returns: whether an answer comes for it.
    mutating func greet() -> Bool
    mutating func ask(_ request: BenchRequest)
    /// What was said since the last call.
    mutating func takeOutput() -> [Outbound]

    mutating func receive(_ part: Inbound)
    /// The next whole answer; nil where more has to come.
    mutating func nextAnswer() throws(ForeignAnswer) -> BenchAnswer?
}

extension Dialect {
    static func prepare(_ pipeline: ChannelPipeline.SynchronousOperations) throws {}

    mutating func greet() -> Bool { false }
}

/// What has come is no answer to a get or a put: something else listens there.
struct ForeignAnswer: Error {}
