// Reads a large object from its records, some of which may have to come from disk. The caller waits for one ticket, and gets the whole
// object or an excerpt.

import CoterieCausality
import CoteriePrimitives
import CoterieStorage
import CoterieTypes
import NIOCore

/// Objects of which some record is being read from disk.
struct ReadingsOfParts {
    struct Reading {
        let group: Group
        let key: ByteBuffer
        /// The numbers of the patches or pages, ascending.
        let numbers: [UInt32]
        /// Nil unless an excerpt is read.
        var hashes: HashRanges?
        /// The base, then the patches; nil for a record that is still being read.
        var parts: [ReadResult?]
        /// How many parts are still being read. A paged object can have thousands.
        var awaited = 0
        /// The object has not been written since the reading began.
        var isCurrent = true

        /// Whether exactly the known object's records were found.
        func isOf(_ known: KnownObject) -> Bool {
            if let pages = known.paged?.pages {
                return parts[0]?.size ?? 0 > 0 && numbers.count == pages.count
                    && numbers.indices.allSatisfy { parts[$0 + 1]?.size == pages[$0].bytes.readableBytes }
            }
            return parts[0]?.size == known.baseBytes && numbers.count == known.patches.count
                && numbers.indices.allSatisfy {
                    numbers[$0] == known.patches[$0].number && parts[$0 + 1]?.size == known.patches[$0].bytes
                }
        }
    }

    /// The readings, by the ticket that the caller waits for.
    private var readings: [LoadTicket: Reading] = [:]
    /// The reading and part that each of the engine's tickets belongs to.
    private var places: [LoadTicket: (reading: LoadTicket, part: Int)] = [:]
    private var last: UInt64 = 0

    var isEmpty: Bool { readings.isEmpty }

    /// A ticket that the engine never gives.
    mutating func nextTicket() -> LoadTicket {
        last += 1
        return LoadTicket(rawValue: 1 << 63 | last)
    }

    mutating func begin(_ reading: Reading, for ticket: LoadTicket) {
        var reading = reading
        for (part, result) in reading.parts.enumerated() {
            guard case .pending(let own) = result else { continue }
            places[own] = (ticket, part)
            reading.parts[part] = nil
            reading.awaited += 1
        }
        readings[ticket] = reading
    }

    mutating func changed(_ key: ByteBuffer, _ group: Group) {
        guard !readings.isEmpty else { return }
        for (ticket, reading) in readings where reading.group == group && reading.key == key {
            readings[ticket]?.isCurrent = false
        }
    }

    func isPart(_ ticket: LoadTicket) -> Bool { places[ticket] != nil }

    /// Takes a part. If it was the last one, returns the reading with its caller's ticket.
    mutating func take(_ result: ReadResult, _ own: LoadTicket) -> (LoadTicket, Reading)? {
        guard let (ticket, part) = places.removeValue(forKey: own) else { return nil }
        readings[ticket]?.parts[part] = result
        readings[ticket]?.awaited -= 1
        guard let reading = readings[ticket], reading.awaited == 0 else { return nil }
        readings[ticket] = nil
        return (ticket, reading)
    }
}

extension ObjectStore {
    /// Reads a patched object, each of its records with `get`.
    func read(_ group: Group, _ key: ByteBuffer, _ numbers: [UInt32], _ get: (Group, ByteBuffer) -> ReadResult)
        -> ReadResult
    {
        result(of: self.reading(group, key, numbers, get))
    }

    /// Reads an `Excerpt` if the object lies in pages, and otherwise the whole object.
    func get(_ hashes: HashRanges, _ group: Group, _ key: ByteBuffer) -> ReadResult {
        pages.isPaged(group, key) ? excerpt(hashes, group, key) : get(group, key)
    }

    /// The same of an object that is known to lie in pages.
    func excerpt(_ hashes: HashRanges, _ group: Group, _ key: ByteBuffer) -> ReadResult {
        result(of: reading(ofPaged: hashes, group, key))
    }

    /// - Parameter hashes: nil reads the whole object, which need not lie in pages then.
    private func reading(ofPaged hashes: HashRanges?, _ group: Group, _ key: ByteBuffer) -> ReadingsOfParts.Reading {
        let numbers = hashes.map { pages.numbers(of: $0, group, key) } ?? patchNumbers(group, key)
        var reading = self.reading(group, key, numbers) { engine.get($0, $1) }
        reading.hashes = hashes
        return reading
    }

    /// Returns nil if all records are in memory, sound, and those of `known`. They then need no assembling, and `known` stays cached.
    func read(_ group: Group, _ key: ByteBuffer, _ numbers: [UInt32], unless known: KnownObject) -> ReadResult? {
        let reading = self.reading(group, key, numbers, engine.get)
        guard reading.isOf(known) else { return result(of: reading) }
        remember(known, group, key)
        return nil
    }

    private func result(of reading: ReadingsOfParts.Reading) -> ReadResult {
        if !reading.parts.contains(where: { $0?.isPending == true }) { return assembled(reading) }
        let ticket = readings.nextTicket()
        readings.begin(reading, for: ticket)
        return .pending(ticket)
    }

    private func reading(
        _ group: Group, _ key: ByteBuffer, _ numbers: [UInt32], _ get: (Group, ByteBuffer) -> ReadResult
    ) -> ReadingsOfParts.Reading {
        var parts: [ReadResult?] = []
        parts.reserveCapacity(1 + numbers.count)
        parts.append(get(group, key))
        if let patches = PatchKey.group(of: group) {
            for number in numbers { parts.append(get(patches, pages.sought(key, number))) }
        }
        return ReadingsOfParts.Reading(group: group, key: key, numbers: numbers, parts: parts)
    }

    /// Replaces the engine's events for the parts of an object by one event with the whole object.
    func takeParts(_ events: inout [StorageEvent], from first: Int) {
        var others: [StorageEvent] = []
        for event in events[first...] {
            guard case .loaded(let own, let result) = event, readings.isPart(own) else {
                others.append(event)
                continue
            }
            guard let (ticket, reading) = readings.take(result, own) else { continue }
            if reading.isCurrent {
                others.append(.loaded(ticket, assembled(reading)))
                continue
            }
            // The object was written meanwhile, so it is read again.
            let hashes = pages.isPaged(reading.group, reading.key) ? reading.hashes : nil
            let again = self.reading(ofPaged: hashes, reading.group, reading.key)
            if again.parts.contains(where: { $0?.isPending == true }) {
                readings.begin(again, for: ticket)
            } else {
                others.append(.loaded(ticket, assembled(again)))
            }
        }
        events.replaceSubrange(first..., with: others)
    }

    /// Assembles what has all been read. A whole object is cached.
    private func assembled(_ reading: ReadingsOfParts.Reading) -> ReadResult {
        if reading.numbers.isEmpty, reading.hashes == nil { return reading.parts[0] ?? .absent }
        do throws(RecordFault) {
            var (first, others) = try reading.records()
            if let hashes = reading.hashes { return .found(Excerpt.encoded(hashes, head: first, pages: others)) }
            (first, others) = (first.detached, others.map { ($0.number, $0.bytes.detached) })
            let whole: KnownObject
            if let head = StoredHead(decoding: first) {
                let records = PagedRecords(head, others)
                whole = KnownObject(try records.whole(), records)
            } else {
                whole = try Self.object(base: first, patches: others)
            }
            remember(whole, reading.group, reading.key)
            return .found(whole.object.encoded())
        } catch {
            return .corrupt(error)
        }
    }

    private static func object(base: ByteBuffer, patches records: [(number: UInt32, bytes: ByteBuffer)])
        throws(RecordFault) -> KnownObject
    {
        var object: CausalObject
        var (digest, patches): (UInt64?, [KnownObject.Patch]) = (nil, [])
        do {
            object = try CausalObject(decoding: base)
            for (number, bytes) in records {
                let patch = try StoredPatch(decoding: bytes)
                digest = patch.digest
                patches.append(KnownObject.Patch(number: number, bytes: bytes.readableBytes, content: patch.content))
            }
        } catch {
            throw RecordFault(reason: "a part of the object is none: \(error)")
        }
        guard let last = patches.last else { throw RecordFault(reason: "no record was read") }
        // Join from the end, where the small patches are.
        let change = patches.dropLast().reversed().reduce(last.content) { $1.content.followed(by: $0) }
        // A record has regressed, or came from elsewhere. The key is lost here, as with any unreadable record.
        guard change.added.context.descends(object.context) else {
            throw RecordFault(reason: "the patches were not made upon this base")
        }
        object.apply(change)
        let found = object.digest
        guard found == digest ?? found else { throw RecordFault(reason: "a patch is missing among others") }
        return KnownObject(object: object, digest: found, baseBytes: base.readableBytes, patches: patches)
    }
}

extension ReadingsOfParts.Reading {
    /// The record under the object's key, and those under its sub-keys.
    fileprivate func records() throws(RecordFault) -> (ByteBuffer, [(number: UInt32, bytes: ByteBuffer)]) {
        func bytes(_ place: Int) throws(RecordFault) -> ByteBuffer {
            switch parts[place] {
            case .found(let bytes): return bytes
            case .corrupt(let fault): throw fault
            default: throw RecordFault(reason: place == 0 ? "patches without their base" : "a patch is gone")
            }
        }
        return (
            try bytes(0),
            try numbers.indices.map { (place) throws(RecordFault) in (numbers[place], try bytes(place + 1)) }
        )
    }
}

/// Reads objects from a store outside of a node.
public enum StoredObject {
    /// The bytes of the whole object, as the replica reads it; `.pending` if a record has to come from disk.
    public static func read(_ group: Group, _ key: ByteBuffer, in engine: any StorageEngine) -> ReadResult {
        if ObjectStore.patches(of: group, in: engine) == nil { return engine.get(group, key) }
        let store = ObjectStore(engine, largeBytes: .max, knownBytes: 0)
        return store.get(group, key)
    }
}

extension ReadResult {
    fileprivate var isPending: Bool { if case .pending = self { true } else { false } }
}
