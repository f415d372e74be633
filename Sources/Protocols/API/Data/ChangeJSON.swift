// The events of a change feed as JSON, for HTTP and for `coterie watch`.
//
//     {"key":"alice","context":"Ag…","siblings":[{"vtag":"…","contentType":"text/plain","value":"milk",…}]}
//     {"key":"home","context":"Ag…","value":7}
//     {"key":"jobs","context":"Ag…","redisType":"list","fetch":true}
//     {"key":"bob","deleted":true}
//     {"cursor":"AQ…","caughtUp":true}

import CoterieCausality
import CoteriePrimitives
import CoterieRedisCommands
import CoterieRedisTypes
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// A key in its state after a change.
package struct ChangeJSON: Encodable {
    package let key: JSONValue
    /// True, or absent.
    package private(set) var deleted: Bool?
    private var context: String?
    private var siblings: [SiblingJSON]?
    /// Of a replicated type.
    package private(set) var value: JSONValue?
    private var redisType: JSONValue?
    private var expiresAtMs: JSONValue?
    /// True, or absent. The elements of a Redis collection lie in pages, so `value` is missing and the key has to be read.
    package private(set) var fetch: Bool?
    /// Why the value cannot be shown, as for a counter that has overflowed. The feed goes on.
    package private(set) var error: String?

    package init(_ object: CausalObject, of key: ObjectKey, kind: TypeKind, types: TypeRegistry) {
        self.key = JSONValue(bytes: key.key)
        guard !object.siblings.isEmpty else {
            deleted = true
            return
        }
        context = CausalContext(object.context, of: key).text
        do {
            if kind.holdsContents {
                siblings = try StoredValues(object, of: key, kind: kind).values.map(SiblingJSON.init)
            } else if kind != .redis {
                value = try TypeJSON.value(types[kind.rawValue].value(of: object), of: kind.rawValue)
            } else if case let state = try RedisState(object, .outline), state.tree != nil {
                (fetch, redisType) = (true, state.family.map { .string($0.typeName) })
            } else {
                show(try RedisUnion.value(of: object))
            }
        } catch {
            self.error = "\(error)"
        }
    }

    /// Takes the key's value, which may be newer than the event if it was fetched.
    package mutating func show(_ state: RedisValue) {
        let members = state.family == nil ? [:] : RedisJSON.shown(state)
        (value, redisType, expiresAtMs) = (members["value"], members["redisType"], members["expiresAtMs"])
        fetch = nil
        if state.family == nil { (deleted, context) = (true, nil) }
    }

    /// The value could not be fetched.
    package mutating func show(problem: String) { error = problem }

    /// Without its line feed.
    package var line: String { JSONWriter.line(of: self) }
}

/// Follows the changes that it covers.
package struct CursorJSON: Encodable {
    private let cursor: String
    private let caughtUp: Bool

    package init(_ cursor: FeedCursor, isCaughtUp: Bool) { (self.cursor, caughtUp) = (cursor.description, isCaughtUp) }
}
