// A bucket whose values are a program's own.

import CoterieTypes
import CoterieWire
import NIOCore

/// A bucket of values of one kind. A value itself: cheap to make, to copy and to send to another task.
///
/// ```swift
/// let profiles = client.bucket("profiles").values(of: Profile.self)
/// try await profiles.put("alice", Profile(name: "Alice", visits: 1))
/// let alice = try await profiles.get("alice")
/// ```
///
/// What `Bucket` says of contexts, siblings and outcomes holds here too.
public struct ValueBucket<Value: Sendable>: Sendable {
    /// The same keys, as contents.
    public let bucket: Bucket
    public let coding: ValueCoding<Value>

    /// Reads a key: every concurrent value, none where there is none.
    public func get(
        _ key: some ByteConvertible, atLeast floor: KeyContext? = nil, options: RequestOptions = RequestOptions()
    ) async throws(CoterieError) -> FetchedValues<Value> {
        var options = options
        // Without their bytes they could not be read.
        options.head = false
        let fetched: Fetched
        if let floor {
            fetched = try await bucket.get(key, atLeast: floor, options: options)
        } else {
            fetched = try await bucket.get(key, options: options)
        }
        var values: [Value] = []
        for content in fetched.values { values.append(try decode(content)) }
        return FetchedValues(
            values: values, context: fetched.context, isDeleted: fetched.isDeleted, receipt: fetched.receipt)
    }

    /// Stores a value in place of those that `context` has seen.
    @discardableResult
    public func put(
        _ key: some ByteConvertible, _ value: Value, context: KeyContext? = nil, condition: Condition? = nil,
        id: OperationID? = nil, options: RequestOptions = RequestOptions()
    ) async throws(CoterieError) -> Stored {
        try await bucket.put(key, try encode(value), context: context, condition: condition, id: id, options: options)
    }

    /// Reads, changes and writes back so that no concurrent update is lost, as `Bucket.update` without a resolver. The key's metadata,
    /// index terms and links stay.
    ///
    /// - Parameter change: from the present value, nil where there is none, to the new one; nil deletes the key.
    /// - Throws: what `change` throws, or `CoterieError`.
    @discardableResult
    public func update(
        _ key: some ByteConvertible, attempts: Int = 5, conflicts: Int = 100,
        options: RequestOptions = RequestOptions(), _ change: (Value?) async throws -> Value?
    ) async throws -> Updated {
        try await bucket.update(key, attempts: attempts, conflicts: conflicts, options: options) {
            content -> Content? in
            try await change(content.map(decode)).map(encode)?.inheriting(from: content)
        }
    }

    /// Reads, merges siblings, changes and writes back, as `Bucket.update` with a resolver. It needs no majority. The index terms and
    /// links of all siblings stay, and of metadata with one name the latest.
    ///
    /// - Parameters:
    ///   - merge: one value of two concurrent ones; the same whichever comes first, and however three are taken together.
    ///     What it does not keep of either is lost.
    ///   - change: from the present value, nil where there is none, to the new one; nil deletes the key.
    /// - Throws: what `merge` or `change` throws, or `CoterieError`.
    @discardableResult
    public func update(
        _ key: some ByteConvertible, merging merge: (Value, Value) throws -> Value, attempts: Int = 5,
        isIdempotent: Bool = false, options: RequestOptions = RequestOptions(),
        _ change: (Value?) async throws -> Value?
    ) async throws -> Updated {
        try await ReadModifyWrite(
            bucket, key, .sibling(isIdempotent: isIdempotent), attempts: attempts, options: options
        )
        .run {
            try await change(Self.merged($0.values.map(decode), by: merge)).map(encode)?.inheriting(from: $0.values)
        }
        .get()
    }

    /// The same where neither function can fail, so that every error is a `CoterieError`.
    @discardableResult
    public func update(
        _ key: some ByteConvertible, merging merge: (Value, Value) -> Value, attempts: Int = 5,
        isIdempotent: Bool = false, options: RequestOptions = RequestOptions(), _ change: (Value?) async -> Value?
    ) async throws(CoterieError) -> Updated {
        try await ReadModifyWrite(
            bucket, key, .sibling(isIdempotent: isIdempotent), attempts: attempts, options: options
        )
        .run { fetched throws(CoterieError) in
            try await change(Self.merged(fetched.values.map(decode), by: merge)).map(encode)?
                .inheriting(from: fetched.values)
        }.get()
    }

    /// Deletes the values that `context` has seen; without a context, those that a quorum read finds.
    @discardableResult
    public func delete(
        _ key: some ByteConvertible, context: KeyContext? = nil, condition: Condition? = nil, id: OperationID? = nil,
        options: RequestOptions = RequestOptions()
    ) async throws(CoterieError) -> Stored {
        try await bucket.delete(key, context: context, condition: condition, id: id, options: options)
    }

    private static func merged(_ values: [Value], by merge: (Value, Value) throws -> Value) rethrows -> Value? {
        try values.first.map { try values.dropFirst().reduce($0, merge) }
    }

    private func encode(_ value: Value) throws(CoterieError) -> Content {
        do {
            return Content(try coding.encode(value), contentType: coding.contentType)
        } catch {
            throw CoterieError(.badRequest, "a \(Value.self) cannot be stored as \(coding.contentType): \(error)")
        }
    }

    private func decode(_ content: Content) throws(CoterieError) -> Value {
        do {
            return try coding.decode(content.value)
        } catch {
            throw CoterieError(
                .unreadableContent, "a value of the type \(content.contentType) is no \(Value.self): \(error)")
        }
    }
}

/// What a read of a `ValueBucket` found.
public struct FetchedValues<Value: Sendable>: Sendable {
    /// The concurrent values, in an order that says nothing.
    public let values: [Value]
    /// Sent back with a write, says that the write replaces these values.
    public let context: KeyContext
    /// There is no value, and a delete is still known.
    public let isDeleted: Bool
    /// The quorum asked and met, and who answered.
    public let receipt: Receipt

    public var isEmpty: Bool { values.isEmpty }
    /// The one value; nil where there is none. Throws `has_siblings` where there are several.
    public var only: Value? { get throws(CoterieError) { try values.only(of: context.key, receipt) } }
}

extension Bucket {
    /// The same keys, with values of a program's own kind.
    public func values<Value: Codable & Sendable>(of type: Value.Type) -> ValueBucket<Value> {
        ValueBucket(bucket: self, coding: .json)
    }

    /// With an encoding of one's own.
    public func values<Value: Sendable>(as coding: ValueCoding<Value>) -> ValueBucket<Value> {
        ValueBucket(bucket: self, coding: coding)
    }
}
