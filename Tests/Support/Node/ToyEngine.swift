// A store for tests of the machines: a dictionary, a barrier that completes when its disk work is performed, and knobs
// for what a disk may do to its owner.

import CoteriePrimitives
import CoterieStorage
import NIOCore

package final class ToyEngine: StorageEngine {
    /// Whether the next incarnation finds that records were lost, and cannot tell which.
    package var isDoubtful = false
    private struct Place: Hashable {
        let group: Group
        let key: ByteBuffer
    }

    private var values: [Place: ByteBuffer] = [:]
    private var records: [String: ByteBuffer] = [:]
    private var nextTicket: UInt64 = 0
    private var waiting: [BarrierTicket] = []
    private var inFlight: [UInt64: [BarrierTicket]] = [:]
    /// What a read found when it began, as a disk's would.
    private var loads: [UInt64: (LoadTicket, ReadResult)] = [:]
    private var reads: [DiskWork] = []
    package private(set) var appliedBatches = 0
    /// Of keys and values.
    package private(set) var appliedBytes = 0
    /// Of the records that were asked for.
    package private(set) var readBytes = 0
    private var writtenBytes = 0
    package private(set) var tidyings = 0
    package private(set) var isTidyingPutOff = false
    /// That it was advised to read ahead.
    package private(set) var keysAhead = 0
    /// Every record, as replay would meet it.
    package private(set) var log: [ReplayedRecord] = []

    /// Reads go through the disk.
    package var readsAreSlow = false
    /// Keys whose record cannot be read.
    package var corrupt: Set<ByteBuffer> = []
    /// Groups whose content is not what was stored.
    package var disagreeing: Set<Group> = []
    /// What is told with the next work that is done.
    package var announcements: [StorageEvent] = []
    /// What `apply` throws.
    package var refusal: StorageFailure?
    /// The same for batches with a put alone.
    package var refusalOfPuts: StorageFailure?
    /// Bytes that a write which adds data may have; nil: any number. Other writes always fit.
    package var room: Int?
    package var isMakingRoom = false
    /// What the next barriers fail with.
    package var barrierFailure: StorageFailure?
    /// Called after each batch, where a crash could end the log.
    package var afterApply: ((Batch) -> Void)?

    package init() {}

    package func get(_ group: Group, _ key: ByteBuffer) -> ReadResult {
        readBytes += values[Place(group: group, key: key)]?.readableBytes ?? 0
        if readsAreSlow, values[Place(group: group, key: key)] != nil {
            nextTicket += 1
            let ticket = LoadTicket(rawValue: nextTicket)
            loads[nextTicket] = (ticket, now(Place(group: group, key: key)))
            reads.append(DiskWork(id: nextTicket, lane: .read, steps: []))
            return .pending(ticket)
        }
        return now(Place(group: group, key: key))
    }

    package func size(_ group: Group, _ key: ByteBuffer) -> Int {
        guard !readsAreSlow, case .found(let value) = now(Place(group: group, key: key)) else { return 0 }
        return value.readableBytes
    }

    private func now(_ place: Place) -> ReadResult {
        if corrupt.contains(place.key) {
            return .corrupt(RecordFault(file: "toy", offset: 0, reason: "told so"))
        }
        return values[place].map { .found($0) } ?? .absent
    }

    package func keys(in group: Group, from start: ByteBuffer, before end: ByteBuffer?, limit: Int) -> [ByteBuffer] {
        let keys = values.keys.filter { $0.group == group && !$0.key.isOrderedBefore(start) }.map(\.key)
        return Array(
            keys.filter { end.map($0.isOrderedBefore) ?? true }.sorted { $0.isOrderedBefore($1) }.prefix(limit))
    }

    package func count(in group: Group) -> Int { values.keys.count { $0.group == group } }
    package func audit(_ group: Group) -> Bool { disagreeing.remove(group) == nil }
    package var groups: [Group] { Set(values.keys.map(\.group)).sorted() }
    package func metadata(_ name: String) -> ByteBuffer? { records[name] }
    package var metadataNames: [String] { Array(records.keys) }

    package func apply(_ batch: Batch) throws(StorageFailure) {
        if let refusal { throw refusal }
        if let refusalOfPuts, batch.changes.contains(where: { $0.action != .remove }) { throw refusalOfPuts }
        appliedBatches += 1
        for change in batch.changes {
            let place = Place(group: change.group, key: change.key)
            appliedBytes += change.key.readableBytes
            if case .put(let value) = change.action { appliedBytes += value.readableBytes }
            log.append(
                ReplayedRecord(
                    group: change.group, key: change.key, isRemoval: change.action == .remove, note: change.note))
            switch change.action {
            case .put(let value):
                values[place] = value
                corrupt.remove(change.key)
            case .remove:
                values[place] = nil
                corrupt.remove(change.key)
            }
        }
        for change in batch.metadata {
            records[change.name] = change.value.readableBytes == 0 ? nil : change.value
        }
        afterApply?(batch)
    }

    package func hasRoom(for bytes: Int, _ need: RoomNeed) -> Bool { need != .growing || bytes <= room ?? .max }
    package func willHaveRoom(for bytes: Int, _ need: RoomNeed) -> Bool { isMakingRoom }

    package func barrier(_ strength: BarrierStrength) -> BarrierTicket {
        nextTicket += 1
        waiting.append(BarrierTicket(rawValue: nextTicket))
        return BarrierTicket(rawValue: nextTicket)
    }

    package func nextWork() -> DiskWork? {
        if let read = reads.popLast() { return read }
        guard !waiting.isEmpty, inFlight.isEmpty else { return nil }
        nextTicket += 1
        inFlight[nextTicket] = waiting
        waiting = []
        return DiskWork(id: nextTicket, lane: .write, steps: [])
    }

    package func complete(_ completion: DiskCompletion, into events: inout [StorageEvent]) {
        events += announcements
        announcements = []
        if let (ticket, result) = loads.removeValue(forKey: completion.id) {
            events.append(.loaded(ticket, result))
        }
        for ticket in inFlight.removeValue(forKey: completion.id) ?? [] {
            writtenBytes = appliedBytes
            if let barrierFailure {
                events.append(.barrierFailed(ticket, barrierFailure))
            } else {
                events.append(.barrierCompleted(ticket))
            }
        }
    }

    /// As its directory is now.
    package func backup() -> ToyEngine {
        let copy = ToyEngine()
        copy.values = values
        copy.records = records
        copy.log = log
        return copy
    }

    /// A record goes silently, as under a torn tail that was rot.
    package func lose(_ group: Group, _ key: ByteBuffer) { values[Place(group: group, key: key)] = nil }

    /// Nothing tells any more which events the records stand for.
    package func loseAnnotations() { log = [] }

    /// Rot has taken what the member had noted of itself and of the others, and the next start sees that something is missing.
    package func loseMetadata() { (records, isDoubtful) = ([:], true) }

    /// What a restarted process finds: nothing is under way.
    package func restart() {
        waiting = []
        inFlight = [:]
        loads = [:]
        reads = []
    }

    package var statistics: StorageStatistics {
        var figures = StorageStatistics()
        figures.waitingBytes = appliedBytes - writtenBytes
        return figures
    }
    package func tidyUp() { (tidyings, isTidyingPutOff) = (tidyings + 1, false) }
    package func putOffTidying() { isTidyingPutOff = true }
    package func readAhead(of ticket: LoadTicket, _ keys: ArraySlice<ByteBuffer>, bytes: Int) {
        keysAhead += keys.count
    }
    package func checkInvariants() {}
}

extension StorageEvent {
    /// What the disk gave shows that records are missing, and cannot tell which.
    package static let lostRecords = StorageEvent.faultFound(
        RecordFault(file: "toy", offset: 0, reason: "told so", extent: .unknownKeys))
}
