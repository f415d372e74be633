// Reading and changing one value where the store may hold several.

import CoteriePrimitives
import CoterieTypes
import CoterieWire

extension Bucket {
    /// Reads a key and makes one value of its siblings. Nothing is written: the siblings stay until a write with the
    /// returned context replaces them, as `update` does.
    public func get(
        _ key: some ByteConvertible, resolving resolver: some Resolver, options: RequestOptions = RequestOptions()
    ) async throws(CoterieError) -> Resolved {
        let fetched = try await get(key, options: options)
        return Resolved(
            value: try Self.resolve(fetched, with: resolver), siblings: fetched.values.count,
            context: fetched.context, isDeleted: fetched.isDeleted, receipt: fetched.receipt)
    }

    /// Reads a key, resolves its siblings, changes the value, and writes it in place of all that was read.
    ///
    /// ```swift
    /// try await carts.update("alice", resolving: CartUnion()) { cart in
    ///     String(buffer: cart?.value ?? ByteBuffer()) + "\nmilk"
    /// }
    /// ```
    /// Two updates at once are both kept, as siblings: the resolver of the next one brings them together. So this form
    /// needs no majority, and loses nothing only if the resolver keeps what each sibling did. Otherwise leave the resolver out.
    ///
    /// What is certainly not applied is read and written anew, up to `attempts` times, with a growing pause between. A
    /// write whose outcome is unknown ends the update with that error: if it was applied after all, a second one would
    /// change the value twice. Where a change made twice is the same as made once (adding to a set, setting a field),
    /// say `isIdempotent`: then it is read and written anew too.
    ///
    /// - Parameters:
    ///   - attempts: how often the key is read and written at most, at least 1.
    ///   - change: from the present value, nil where there is none, to the new one; nil deletes the key. It may be
    ///     called several times and should change nothing else.
    /// - Throws: what `change` throws, or `CoterieError`.
    @discardableResult
    public func update(
        _ key: some ByteConvertible, resolving resolver: some Resolver, attempts: Int = 5, isIdempotent: Bool = false,
        options: RequestOptions = RequestOptions(), _ change: (Content?) async throws -> Content?
    ) async throws -> Updated {
        try await ReadModifyWrite(self, key, .sibling(isIdempotent: isIdempotent), attempts: attempts, options: options)
            .run { try await change(Self.resolve($0, with: resolver)) }.get()
    }

    /// `update` for a change that makes text or bytes. The resolved value's metadata, index terms and links stay.
    @discardableResult
    public func update<Value: ByteConvertible>(
        _ key: some ByteConvertible, resolving resolver: some Resolver, attempts: Int = 5, isIdempotent: Bool = false,
        options: RequestOptions = RequestOptions(), _ change: (Content?) async throws -> Value
    ) async throws -> Updated {
        try await ReadModifyWrite(self, key, .sibling(isIdempotent: isIdempotent), attempts: attempts, options: options)
            .run { fetched in
                let current = try Self.resolve(fetched, with: resolver)
                return try await change(current).content.inheriting(from: current)
            }.get()
    }

    /// `update` for a change that cannot fail, so that every error is a `CoterieError`.
    @discardableResult
    public func update(
        _ key: some ByteConvertible, resolving resolver: some Resolver, attempts: Int = 5, isIdempotent: Bool = false,
        options: RequestOptions = RequestOptions(), _ change: (Content?) async -> Content?
    ) async throws(CoterieError) -> Updated {
        try await ReadModifyWrite(self, key, .sibling(isIdempotent: isIdempotent), attempts: attempts, options: options)
            .run { fetched throws(CoterieError) in try await change(Self.resolve(fetched, with: resolver)) }.get()
    }

    /// `update` for a change that makes text or bytes, and cannot fail.
    @discardableResult
    public func update<Value: ByteConvertible>(
        _ key: some ByteConvertible, resolving resolver: some Resolver, attempts: Int = 5, isIdempotent: Bool = false,
        options: RequestOptions = RequestOptions(), _ change: (Content?) async -> Value
    ) async throws(CoterieError) -> Updated {
        try await ReadModifyWrite(self, key, .sibling(isIdempotent: isIdempotent), attempts: attempts, options: options)
            .run { fetched throws(CoterieError) in
                let current = try Self.resolve(fetched, with: resolver)
                return await change(current).content.inheriting(from: current)
            }.get()
    }

    private static func resolve(_ fetched: Fetched, with resolver: some Resolver) throws(CoterieError) -> Content? {
        guard fetched.values.count > 1 else { return fetched.values.first }
        do {
            return try resolver.resolve(fetched.values)
        } catch {
            throw CoterieError(
                .resolverFailed, "the resolver threw on \(fetched.values.count) siblings: \(error)",
                receipt: fetched.receipt)
        }
    }
}
