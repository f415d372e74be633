// Recording at the client's door: from requests and replies as they travel.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire

extension History {
    /// A request is about to be sent. A put's payload should be one of `ValueID.payload`'s.
    ///
    /// - Parameter replacesHeld: beyond its context a put or a delete replaces whatever its owner holds, and reads no others for it.
    @discardableResult
    public mutating func call(
        _ request: ClientRequest, by process: ProcessNumber, replacesHeld: Bool = false, at now: Instant
    ) -> RecordID {
        let options = request.options
        let isWrite = request.operation.isWrite
        let asked = Asked(
            quorum: isWrite ? options.w : options.r, primary: isWrite ? options.pw : options.pr,
            durable: isWrite ? options.dw : nil, sloppy: options.sloppy, notfoundOK: options.notfoundOK)
        let least = replacesHeld ? VersionVector() : nil
        switch request.operation {
        case .get:
            return call(.get, key: request.key, by: process, floor: options.floor, asked: asked, at: now)
        case .put(let content, let context, let condition):
            return call(
                .put(ValueID(reading: content.value)), key: request.key, by: process, context: context ?? least,
                replacesFound: replacesHeld || context == nil && condition?.namesAValue == true,
                isConditional: condition != nil,
                asked: asked, at: now)
        case .delete(let context, let condition):
            return call(
                .delete, key: request.key, by: process, context: context ?? least,
                replacesFound: replacesHeld || context == nil,
                isConditional: condition != nil, asked: asked, at: now)
        case .update(let operation, let context, _):
            let action = Action(operation, of: rule(of: request.key).kind)
            return call(action, key: request.key, by: process, context: context, asked: asked, at: now)
        }
    }

    /// Its answer is there.
    ///
    /// - Parameter shown: what the laws see of an object; by default what its key's type makes of it.
    public mutating func complete(
        _ id: RecordID, with reply: ClientReply, at now: Instant, shown: ((CausalObject) -> Reply)? = nil
    ) {
        let shown = shown ?? { [kind = kind(of: id)] in Reply($0, of: kind) }
        switch reply.result {
        case .object(let object):
            // A write that is answered with an object alone is a delete that found nothing.
            let isDelete = place(of: id).map { records[$0].action.isWrite } ?? false
            complete(
                id, isDelete ? .nothingToDelete : .ok, reply: shown(object), receipt: reply.receipt, at: now)
        case .stored(let context, let object):
            complete(
                id, .ok, reply: Reply(context: context, siblings: object.map(shown)?.siblings), receipt: reply.receipt,
                at: now)
        case .failed(let failure):
            complete(id, Outcome(failure), code: failure.code, receipt: reply.receipt, at: now)
        }
    }

    private func kind(of id: RecordID) -> TypeKind { place(of: id).map { rule(of: records[$0].key).kind } ?? .siblings }

    /// It failed before or without a node's answer.
    public mutating func complete(_ id: RecordID, failure: Failure, at now: Instant) {
        complete(id, Outcome(failure), code: failure.code, at: now)
    }
}

extension Outcome {
    init(_ failure: Failure) {
        switch failure.outcome {
        case .notApplied: self = .notApplied
        case .unknown: self = .unknown
        }
    }
}

extension Reply {
    /// An object as an answer shows it: the values are read out of the payloads.
    public init(_ object: CausalObject) {
        self.init(context: object.context, siblings: object.siblings.map(SeenValue.init))
    }
}

extension SeenValue {
    /// A sibling whose payload is a `Content`.
    public init(_ sibling: Sibling) {
        do throws(ContentError) {
            let content = try Content(decoding: sibling.payload)
            self.init(dot: sibling.dot, value: ValueID(reading: content.value), written: content.written)
        } catch {
            self.init(dot: sibling.dot, value: .unreadable)
        }
    }
}

extension Condition {
    /// Whether a write under it that brings no context replaces the value that it was compared with.
    fileprivate var namesAValue: Bool {
        switch self {
        case .present, .anyVtag, .unmodified: true
        case .absent, .noVtag, .unmodifiedSince, .modifiedSince: false
        }
    }
}
