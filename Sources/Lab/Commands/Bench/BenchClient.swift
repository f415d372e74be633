// What a worker's requests go through, and what it hears of them: the same for all doors.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore

/// A get or a put.
struct BenchRequest {
    let key: ObjectKey
    /// Nil: it is read.
    var value: ByteBuffer?
    /// What a put replaces.
    var context: VersionVector?
}

/// How a request ended. Only the native door tells contexts.
enum BenchAnswer: Equatable {
    case found(values: Int, context: VersionVector? = nil)
    case stored(context: VersionVector? = nil)
    case failed(BenchFailure)
}

/// A request that has not succeeded, in the words of its door.
package struct BenchFailure: Error, Equatable, CustomStringConvertible {
    let code: String
    let message: String
    var outcome = Failure.Outcome.notApplied

    package var description: String { "\(code): \(message)" }
}

protocol BenchReceiver: AnyObject {
    /// Once for each request, perhaps from within `submit`.
    func answered(_ tag: Int, _ answer: BenchAnswer)
}

/// Connections to a cluster. Confined to its event loop.
protocol BenchClient: AnyObject, Sendable {
    var eventLoop: any EventLoop { get }
    /// Where the door tells it.
    var layout: Layout? { get }
    var isFullyConnected: Bool { get }
    /// What is wrong, where nothing is connected or being tried; else nil.
    var connectionTrouble: String? { get }

    /// Begins to connect. `receiver` is retained until `close`.
    func start(for receiver: any BenchReceiver)
    func submit(_ request: consuming BenchRequest, tag: Int)
    /// Waits for no answer.
    func close() -> EventLoopFuture<Void>
}
