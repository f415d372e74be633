// A field may have several entries: concurrent assignments, a tally of each owner. To count fields is to tell which have one name.

import CoterieCausality
import CoterieTypes
import NIOCore

/// The different fields or members of one family, in no order.
package struct RedisNames: RandomAccessCollection {
    private let siblings: SiblingList
    /// Where the entries are whose labels tell that no other has their name.
    private let unique: [Int]
    private var others: NameTable

    /// O(live dots); none is decoded, and of an object in pages few are looked at.
    package init(of family: RedisFamily, in object: CausalObject) {
        let (unique, rest) = object.siblings.separatingUnique(kinds: 1 << family.rawValue, by: RedisUnion.self)
        (siblings, self.unique, others) = (object.siblings, unique, NameTable(expecting: rest.count))
        for page in rest.pages {
            for slot in page.indices {
                page[slot].payload.withUnsafeReadableBytes { payload in
                    if case (family, let name)? = RedisEntry.name(in: payload) { _ = others.insert(name) }
                }
            }
        }
    }

    package var startIndex: Int { 0 }
    package var endIndex: Int { unique.count + others.count }

    /// So many different ones, or all: the beginning of a Fisher-Yates shuffle. O(count log live dots).
    /// - Parameter draw: a random number below the given one.
    package func pick(_ count: Int, drawing draw: (Int) -> Int) -> [ByteBuffer] {
        var moved: [Int: Int] = [:]
        return indices.prefix(count).map { place in
            let drawn = place + draw(endIndex - place)
            let number = moved[drawn] ?? drawn
            moved[drawn] = moved[place] ?? place
            return self[number]
        }
    }

    /// O(log live dots).
    package subscript(number: Int) -> ByteBuffer {
        guard number < unique.count else { return others[number - unique.count] }
        return siblings[unique[number]].payload.withUnsafeReadableBytes { payload in
            guard let (_, name) = RedisEntry.name(in: payload) else {
                preconditionFailure("a label is not its entry's")
            }
            return ByteBuffer(bytes: name)
        }
    }
}
