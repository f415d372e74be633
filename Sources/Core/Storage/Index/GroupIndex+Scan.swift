// Walking a group's keys in order, and checking that the order holds.

import CoteriePrimitives
import NIOCore

extension GroupIndex {
    /// At most `limit` keys from `start` (inclusive) on and before `end`, in order. The keys are slices of one buffer.
    /// O(log keys + limit).
    @inline(__always)
    func keys(from start: ByteBuffer, before end: ByteBuffer? = nil, limit: Int) -> [ByteBuffer] {
        guard limit > 0, count > 0 else { return [] }
        // Each behind its length.
        var all: ByteBuffer?
        var found = 0
        start.withUnsafeReadableBytes { start in
            forEach(from: start) { prefix, suffix, _ in
                if end?.withUnsafeReadableBytes({ Self.isKey(prefix, suffix, before: $0) }) == false { return false }
                let size = 4 + prefix.count + suffix.count
                if found == 0 { all = ByteBuffer(capacity: size * min(limit, count, 16)) }
                all?.write(atMost: size) {
                    $0.integer(UInt32(prefix.count + suffix.count))
                    $0.raw(prefix)
                    $0.raw(suffix)
                }
                found += 1
                return found < limit
            }
        }
        var keys: [ByteBuffer] = []
        if found > 0 { keys.reserveCapacity(found) }
        while let key = all?.readLengthPrefixedSlice(as: UInt32.self) { keys.append(key) }
        return keys
    }

    private static func isKey(
        _ prefix: UnsafeRawBufferPointer, _ suffix: UnsafeRawBufferPointer, before end: UnsafeRawBufferPointer
    ) -> Bool {
        let split = min(prefix.count, end.count)
        let order = compareBytes(prefix, end[in: 0 ..< split])
        return order < 0 || order == 0 && compareBytes(suffix, end[in: split ..< end.count]) < 0
    }

    /// Visits keys, each in two parts, from `start` (inclusive) on, in order, until `body` says false.
    @inline(__always)
    func forEach(
        from start: UnsafeRawBufferPointer,
        _ body: (_ prefix: UnsafeRawBufferPointer, _ suffix: UnsafeRawBufferPointer, Location) -> Bool
    ) {
        guard let first = place(of: start) else { return }
        var page = first.page
        var index = branches[first.branch].pages[page].search(start).index
        for branch in first.branch ..< branches.count {
            while page < branches[branch].count {
                let goesOn = branches[branch].pages[page].bytes.withUnsafeBytes { raw in
                    let view = PageView(raw)
                    while index < view.count {
                        guard body(view.prefix, view.suffix(at: index), view.location(at: index)) else { return false }
                        index += 1
                    }
                    return true
                }
                guard goesOn else { return }
                index = 0
                page += 1
            }
            page = 0
        }
    }

    /// Traps where an invariant of the structure does not hold. O(keys).
    func checkInvariants() {
        var keys = 0
        var pageTotal = 0
        var byteTotal = 0
        var last: [UInt8]?
        for branch in branches {
            branch.checkInvariants()
            for page in branch.pages {
                precondition(page.count > 0, "an empty page")
                if let fault = page.structureFault { preconditionFailure("a page of the index is broken: \(fault)") }
                if let last {
                    let order = last.withUnsafeBytes { page.compareKey(at: 0, with: $0) }
                    precondition(order > 0, "pages of the index are out of order")
                }
                last = page.key(at: page.count - 1)
                keys += page.count
                pageTotal += 1
                byteTotal += page.bytes.count
            }
        }
        precondition(heads == Heads(of: branches), "the index does not know its branches' first keys")
        precondition(keys == count, "the index counts \(count) keys and holds \(keys)")
        precondition(byteTotal + pageTotal * Self.bytesBesidePage == bytes, "the index miscounts its bytes")
    }
}
