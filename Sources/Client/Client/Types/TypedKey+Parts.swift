// Reads of a part of a set or a map. Each costs what its answer costs, however large the whole is.

import CoterieTypes
import CoterieWire
import NIOCore

extension TypedKey where T.Value == [ByteBuffer] {
    /// Whether a set has the element.
    public func contains(
        _ element: some ByteConvertible, options: RequestOptions = RequestOptions()
    ) async throws(CoterieError) -> Bool {
        let wanted = element.storedBytes
        return try await read(HashRanges(names: [wanted]), options: options).value.contains(wanted)
    }
}

extension TypedKey where T: ReplicatedCollection {
    /// How many elements or fields there are.
    public func count(
        atLeast floor: KeyContext? = nil, options: RequestOptions = RequestOptions()
    ) async throws(CoterieError) -> Int { try await readCount(atLeast: floor, options: options).value }

    /// Reads one of `pages` shares of about equal size, counted from 1. An element or a field is always in the same share.
    ///
    /// ```swift
    /// let pages = try await followers.count() / 500 + 1
    /// for page in 1 ... pages { print(try await followers.read(page: page, of: pages).value) }
    /// ```
    public func read(
        page: Int, of pages: Int, atLeast floor: KeyContext? = nil, options: RequestOptions = RequestOptions()
    ) async throws(CoterieError) -> TypedValue<T.Value> {
        guard let hashes = HashRanges(page: page, of: pages) else {
            throw CoterieError(
                .badRequest,
                "there is no page \(page) of \(pages): pages count from 1, and there are at most \(HashRanges.mostPages)"
            )
        }
        return try await read(hashes, atLeast: floor, options: options)
    }
}
