// Short names for what every machine reads. Other modules inline them only because all that they name is `@usableFromInline`.

import CoterieCausality
import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire

/// A machine of a node, or a part of one.
@usableFromInline package protocol NodePart: AnyObject {
    var view: ClusterView { get }
}

extension NodePart {
    @inlinable package var me: MemberNumber { view.node.me }
    @inlinable package var settings: ReplicationSettings { view.node.settings }
    @inlinable package var limits: Limits { view.node.limits }
    @inlinable package var layout: Layout { view.layout }

    @inlinable package var counters: Counters {
        _read { yield view.node.counters }
        _modify { yield &view.node.counters }
    }

    /// Whether a test has switched this rule off.
    @inlinable package func omits(_ rule: OmittedRule) -> Bool { view.node.settings.omitted == rule }

    /// Answers a listener's request that involves no quorum.
    package func reply(_ result: ClientResult, to token: ReplyToken, _ effects: inout Effects) {
        effects.append(
            .reply(token, ClientReply(result: result, receipt: Receipt(coordinator: me, epoch: layout.epoch))))
    }

    /// Refuses an operator's request.
    package func refuse(_ token: ReplyToken, _ failure: Failure, _ effects: inout Effects) {
        counters.failures[failure.code, default: 0] += 1
        reply(.failed(failure), to: token, &effects)
    }

    /// Answers an operator whose change is durable, or has failed to become so.
    package func confirmChange(to token: ReplyToken, unless failure: StorageFailure?, _ effects: inout Effects) {
        let failed = failure.map { Failure($0.code, "the change could not be stored: \($0)", outcome: .unknown) }
        reply(failed.map { .failed($0) } ?? .stored(context: .init(), object: nil), to: token, &effects)
    }
}

extension StorageFailure {
    /// The stable code that a client sees.
    package var code: ErrorCode {
        switch self {
        case .diskFull: .diskFull
        case .io: .ioError
        case .valueTooLarge: .valueTooLarge
        case .keyTooLarge: .keyTooLarge
        }
    }
}
