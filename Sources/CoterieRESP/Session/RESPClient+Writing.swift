// How commands write. A command sends one operation, which decides at the key's minter, and computes its answer from the reply alone.
// So the same steps serve an ordered command and a plain write.

import CoterieCausality
import CoterieGateway
import CoteriePrimitives
import CoterieRedisTypes
import CoterieTypes
import CoterieWire
import NIOCore

extension RESPClient {
    /// What a write's reply is to bring.
    enum Returning {
        case nothing
        /// The key after the write: at least the entries that the operation names.
        case result
        /// What the operation found, by its minter's clock (`RedisUnion.entries(foundBy:in:at:)`).
        case previous
    }

    /// What a write made.
    struct Written: Sendable {
        /// See `Returning`.
        let object: CausalObject
        /// The last dot of the write; nil if it changed nothing.
        let last: Dot?

        func state(_ selection: RedisSelection = .all) throws(RESPError) -> RedisState {
            try RESPClient.state(of: object, selection)
        }

        /// Null if the object is no string.
        func string() throws(RESPError) -> RESPValue { .bulkOrNull(try state().text(of: .string)) }

        /// How many of the write's last `count` entries were new. The object must be the result.
        func added(of count: Int) -> Int { last.map { RedisUnion.added(by: $0, count: count, in: object) } ?? 0 }
    }

    /// - Parameter seen: the context for a guard `unchanged`.
    func writing(
        _ name: ByteBuffer, _ operation: RedisOperation, seen: VersionVector? = nil, returning: Returning = .nothing
    ) -> ClientRequest {
        writing(Self.key(name), operation, seen: seen, returning: returning)
    }

    @inline(__always)
    func writing(
        _ key: consuming ObjectKey, _ operation: RedisOperation, seen: VersionVector? = nil,
        returning: Returning = .nothing
    ) -> ClientRequest {
        var options = options
        (options.returnBody, options.returnsPrevious) = (returning != .nothing, returning == .previous)
        if returning == .result { options.projection = operation.selection.projection }
        let size =
            switch operation {
            case .assign(let value, _, _): value.readableBytes + 24
            default: 64
            }
        return ClientRequest(
            key: key, operation: .update(operation.canonicalBytes(expecting: size), context: seen, id: nil),
            options: options)
    }

    /// Nil if the operation was refused because of what the key held, or did not hold.
    /// - Parameter followsWrite: an earlier step of the command was applied.
    static func written(_ reply: ClientReply, followsWrite: Bool = false) throws(RESPError) -> Written? {
        switch reply.result {
        case .stored(_, let object):
            return Written(object: object ?? CausalObject(), last: reply.receipt.written)
        case .failed(var failure):
            if failure.unmet == .present || failure.unmet == .absent { return nil }
            if followsWrite { failure.outcome = .unknown }
            throw RESPError(failure, isWrite: true)
        case .object: throw .answeredAsRead
        }
    }

    /// For an operation without a condition.
    static func checkWritten(_ reply: ClientReply) throws(RESPError) {
        switch reply.result {
        case .stored: return
        case .failed(let failure): throw RESPError(failure, isWrite: true)
        case .object: throw .answeredAsRead
        }
    }

    /// - Parameter unmet: the answer if the operation's condition or guard does not hold.
    func write(
        _ name: ByteBuffer, _ operation: RedisOperation, seen: VersionVector? = nil, returning: Returning = .nothing,
        unmet: RESPValue = .null, _ then: @escaping @Sendable (Written) throws(RESPError) -> RESPValue
    ) -> Step {
        .write(writing(name, operation, seen: seen, returning: returning)) { (reply) throws(RESPError) in
            guard let written = try Self.written(reply) else { return .answer(unmet) }
            return .answer(try then(written))
        }
    }

    // MARK: Many fields or members

    /// Half of what one update may write, because the notes of what it takes away need room too.
    var mostEntries: Int { max(1, node.limits.maxUpdateEntries / 2) }

    /// Writes the items in as many updates as the limit requires, and answers with the sum of their counts.
    /// - Parameter counted: by the command's earlier updates; nil if there were none.
    func writeInParts<Item: Sendable>(
        _ items: ArraySlice<Item>, counted: Int? = nil, request: @escaping @Sendable ([Item]) -> ClientRequest,
        count: @escaping @Sendable ([Item], Written) throws(RESPError) -> Int
    ) -> Step {
        if items.isEmpty { return .answer(.count(counted ?? 0)) }
        let (part, rest) = (Array(items.prefix(mostEntries)), items.dropFirst(mostEntries))
        let then: @Sendable (ClientReply) throws(RESPError) -> Step = { (reply) throws(RESPError) in
            var sum = counted ?? 0
            if let written = try Self.written(reply, followsWrite: counted != nil) { sum += try count(part, written) }
            return self.writeInParts(rest, counted: sum, request: request, count: count)
        }
        return rest.isEmpty ? .write(request(part), then: then) : .part(request(part), then: then)
    }

    /// Answers how many of the fields or members were new.
    func add<Item: Sendable>(
        _ items: [Item], to name: ByteBuffer, _ operation: @escaping @Sendable ([Item]) -> RedisOperation
    ) -> Step {
        writeInParts(items[...]) {
            self.writing(name, operation($0), returning: .result)
        } count: { part, written in
            written.added(of: part.count)
        }
    }

    /// Removes the fields or members that follow the key, and answers how many of them were there.
    func take(_ arguments: Arguments, from family: RedisFamily) -> Step {
        let removal = RedisOperation.take(ElementList(Array(arguments.dropFirst(2))), from: family)
        return write(arguments[1], .guarded(.present, removal), returning: .previous, unmet: .count(0)) {
            .count(RedisNames(of: family, in: $0.object).count)
        }
    }
}

extension RESPError {
    fileprivate static let answeredAsRead = Self.bad("a write was answered as a read")
}
