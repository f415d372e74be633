// Reads a large object from its base and patches, some of which may have to come from disk. The caller waits for one ticket, and gets the
// whole object.

import CoterieCausality
import CoteriePrimitives
import CoterieStorage
import NIOCore

/// Objects of which some record is being read from disk.
struct ReadingsOfParts {
    struct Reading {
        let group: Group
        let key: ByteBuffer
        /// The patches' numbers, ascending.
        let numbers: [UInt32]
        /// The base, then the patches; nil for a record that is still being read.
        var parts: [ReadResult?]
        /// The object has not been written since the reading began.
        var isCurrent = true

        /// Whether exactly the known object's records were found.
        func isOf(_ known: KnownObject) -> Bool {
            parts[0]?.size == known.baseBytes && numbers.count == known.patches.count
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
        guard let reading = readings[ticket], !reading.parts.contains(nil) else { return nil }
        readings[ticket] = nil
        return (ticket, reading)
    }
}

extension ObjectStore {
    /// Reads a patched object, each of its records with `get`.
    func read(_ group: Group, _ key: ByteBuffer, _ numbers: [UInt32], _ get: (Group, ByteBuffer) -> ReadResult)
        -> ReadResult
    {
        result(of: Self.reading(group, key, numbers, get))
    }

    /// Returns nil if all records are in memory, sound, and those of `known`. They then need no assembling, and `known` stays cached.
    func read(_ group: Group, _ key: ByteBuffer, _ numbers: [UInt32], unless known: KnownObject) -> ReadResult? {
        let reading = Self.reading(group, key, numbers, engine.get)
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

    private static func reading(
        _ group: Group, _ key: ByteBuffer, _ numbers: [UInt32], _ get: (Group, ByteBuffer) -> ReadResult
    ) -> ReadingsOfParts.Reading {
        var parts: [ReadResult?] = [get(group, key)]
        if let patches = PatchKey.group(of: group) {
            for number in numbers { parts.append(get(patches, PatchKey.key(key, number))) }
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
            let numbers = patchNumbers(reading.group, reading.key)
            let again = Self.reading(reading.group, reading.key, numbers) { engine.get($0, $1) }
            if again.parts.contains(where: { $0?.isPending == true }) {
                readings.begin(again, for: ticket)
            } else {
                others.append(.loaded(ticket, assembled(again)))
            }
        }
        events.replaceSubrange(first..., with: others)
    }

    /// Assembles an object whose parts have all been read, and caches it.
    private func assembled(_ reading: ReadingsOfParts.Reading) -> ReadResult {
        if reading.numbers.isEmpty { return reading.parts[0] ?? .absent }
        switch Self.object(of: reading) {
        case .failure(let fault): return .corrupt(fault)
        case .success(let whole):
            remember(whole, reading.group, reading.key)
            return .found(whole.object.encoded())
        }
    }

    private static func object(of reading: ReadingsOfParts.Reading) -> Result<KnownObject, RecordFault> {
        func fault(_ reason: String) -> RecordFault { RecordFault(file: "", offset: 0, reason: reason) }
        do {
            var base: CausalObject?
            var digest: UInt64?
            var (baseBytes, patches): (Int, [KnownObject.Patch]) = (0, [])
            for (place, part) in reading.parts.enumerated() {
                guard case .found(let bytes) = part else {
                    if case .corrupt(let fault) = part { return .failure(fault) }
                    return .failure(fault(place == 0 ? "patches without their base" : "a patch is gone"))
                }
                if place == 0 {
                    base = try CausalObject(decoding: bytes)
                    baseBytes = bytes.readableBytes
                } else {
                    let patch = try StoredPatch(decoding: bytes)
                    digest = patch.digest
                    patches.append(
                        KnownObject.Patch(
                            number: reading.numbers[place - 1], bytes: bytes.readableBytes, content: patch.content))
                }
            }
            guard var object = base, let last = patches.last else { return .failure(fault("no record was read")) }
            // Join from the end, where the small patches are.
            let change = patches.dropLast().reversed().reduce(last.content) { $1.content.followed(by: $0) }
            // A record has regressed, or came from elsewhere. The key is lost here, as with any unreadable record.
            guard change.added.context.descends(object.context) else {
                return .failure(fault("the patches were not made upon this base"))
            }
            object.apply(change)
            let found = object.digest
            guard found == digest ?? found else { return .failure(fault("a patch is missing among others")) }
            return .success(KnownObject(object: object, digest: found, baseBytes: baseBytes, patches: patches))
        } catch {
            return .failure(fault("a part of the object is none: \(error)"))
        }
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
