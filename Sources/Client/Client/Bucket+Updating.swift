// Changing a value so that no concurrent change is lost.

import CoterieTypes
import CoterieWire

extension Bucket {
    /// Reads a key, changes its value, and writes it back if nobody else has written meanwhile; otherwise begins again after a
    /// random pause. So concurrent updates take effect one after the other, each once.
    ///
    /// ```swift
    /// try await carts.update("alice") { cart in
    ///     String(buffer: cart?.value ?? ByteBuffer()) + "\nmilk"
    /// }
    /// ```
    /// The read and the write are ordered commands, also in a bucket with `ordered=off`, and need a majority of the key's owners.
    /// An update with a resolver does not. A key that has siblings throws `has_siblings`, and is left as it is.
    ///
    /// - Parameters:
    ///   - attempts: how often the cluster is tried while it is unavailable, at least 1.
    ///   - conflicts: how often the update begins again after a lost race, before it throws `precondition_failed`.
    ///   - change: from the present value, nil where there is none, to the new one; nil deletes the key. It may be
    ///     called several times and should change nothing else.
    /// - Throws: what `change` throws, or `CoterieError`.
    @discardableResult
    public func update(
        _ key: some ByteConvertible, attempts: Int = 5, conflicts: Int = 100,
        options: RequestOptions = RequestOptions(), _ change: (Content?) async throws -> Content?
    ) async throws -> Updated {
        try await ReadModifyWrite(self, key, .retry(conflicts: conflicts), attempts: attempts, options: options)
            .run { try await change($0.only) }.get()
    }

    /// `update` for a change that makes text or bytes. The key's metadata, index terms and links stay.
    @discardableResult
    public func update(
        _ key: some ByteConvertible, attempts: Int = 5, conflicts: Int = 100,
        options: RequestOptions = RequestOptions(), _ change: (Content?) async throws -> some ByteConvertible
    ) async throws -> Updated {
        try await update(key, attempts: attempts, conflicts: conflicts, options: options) { current -> Content? in
            try await change(current).content.inheriting(from: current)
        }
    }
}
