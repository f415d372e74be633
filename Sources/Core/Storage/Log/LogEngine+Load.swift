// Reading values: from memory where they were stored or read lately, from the write queue, from the page cache where that surely does
// not block, else by work on the read lane. Every read verifies the whole record, so rot is never an answer and never "absent".
//
// A load answers with the key's state at the time of its event: where the key has been written, removed or moved by
// compaction meanwhile, it is looked up again. What a scan has read ahead is found by its place, never by its key: so it is
// an answer only while the index points there.

import CoteriePrimitives
import DequeModule
import NIOCore

/// A key's record, where the index has said it to be.
struct WantedRecord {
    let group: Group
    let key: ByteBuffer
    var location: Location
    /// Whoever asks looks for rot: memory does not answer for the disk, and keeps nothing of what is read.
    let passesMemory: Bool
}

/// Reads that wait for the disk.
struct LoadState {
    struct Load {
        let ticket: LoadTicket
        let wanted: WantedRecord
        /// What is read with it.
        var following: [Location] = []
    }

    struct WorkID: OwnNumber { let rawValue: UInt64 }

    /// Not handed out yet, the oldest last.
    var waiting: Deque<Load> = []
    var inFlight: [WorkID: Load] = [:]
    /// Records that were read ahead, not verified yet; for one tick.
    var ahead: [Location: ByteBuffer] = [:]
    var nextTicket: UInt64 = 1
}

extension LogEngine {
    public func get(_ group: Group, _ key: ByteBuffer) -> ReadResult {
        if let value = queue.recent.value(of: key, in: group) { return .found(value) }
        return read(group, key, passesMemory: false)
    }

    public func withCached(
        _ group: Group, _ key: UnsafeRawBufferPointer, _ body: (UnsafeRawBufferPointer, inout UInt64) -> Void
    ) -> Bool {
        queue.recent.withValue(of: key, in: group, body)
    }

    /// Looks where `get` does, so that `prefetch` serves both.
    public func size(_ group: Group, _ key: ByteBuffer) -> Int {
        key.withUnsafeReadableBytes { key in
            queue.recent.length(of: key, in: group) ?? index.find(group, key).map { Int($0.length) } ?? 0
        }
    }

    public func reread(_ group: Group, _ key: ByteBuffer) -> ReadResult { read(group, key, passesMemory: true) }

    private func read(_ group: Group, _ key: ByteBuffer, passesMemory: Bool) -> ReadResult {
        guard let location = key.withUnsafeReadableBytes({ index.find(group, $0) }) else { return .absent }
        let wanted = WantedRecord(group: group, key: key, location: location, passesMemory: passesMemory)
        if let result = readNow(wanted) { return result }
        let ticket = LoadTicket(rawValue: loads.nextTicket)
        loads.nextTicket += 1
        loads.waiting.prepend(LoadState.Load(ticket: ticket, wanted: wanted))
        mayHaveWork = true
        return .pending(ticket)
    }

    public func readAhead(of ticket: LoadTicket, _ keys: ArraySlice<ByteBuffer>, bytes: Int) {
        guard let load = loads.waiting.first, load.ticket == ticket else { return }
        let first = load.wanted
        var left = bytes - (Int(first.location.length) - LogFormat.recordHeadLength)
        for key in keys where left > 0 {
            guard let location = key.withUnsafeReadableBytes({ index.find(first.group, $0) }) else { continue }
            left -= Int(location.length) - LogFormat.recordHeadLength
            let isRecent = !first.passesMemory && queue.recent.mayHave(key, in: first.group)
            if !isRecent, queue.bytes(at: location) == nil { loads.waiting[0].following.append(location) }
        }
    }

    func nextLoad() -> DiskWork? {
        guard let load = loads.waiting.popLast() else { return nil }
        var steps = [reading(load.wanted.location)]
        for location in load.following { steps.append(reading(location)) }
        let work = makeWork(load.following.isEmpty ? .read : .background, steps)
        loads.inFlight[.init(rawValue: work.id)] = load
        return work
    }

    private func reading(_ location: Location) -> DiskWork.Step {
        .read(file: file(of: location.segment), offset: UInt64(location.offset), count: Int(location.length))
    }

    func completeLoad(_ completion: DiskCompletion, into events: inout [StorageEvent]) {
        guard var load = loads.inFlight.removeValue(forKey: .init(rawValue: completion.id)) else { return }
        if !load.following.isEmpty {
            guard case .done(let parts) = completion.outcome else {
                // The fault may be another record's, or its segment was compacted meanwhile.
                load.following = []
                loads.waiting.append(load)
                return
            }
            for (location, bytes) in zip(load.following, parts.dropFirst()) { loads.ahead[location] = bytes }
        }
        var wanted = load.wanted
        guard let location = wanted.key.withUnsafeReadableBytes({ index.find(wanted.group, $0) }) else {
            events.append(.loaded(load.ticket, .absent))
            return
        }
        if location != wanted.location {
            wanted.location = location
            if let result = readNow(wanted) {
                events.append(.loaded(load.ticket, result))
            } else {
                loads.waiting.append(LoadState.Load(ticket: load.ticket, wanted: wanted))
            }
            return
        }
        switch completion.outcome {
        case .done(let parts): events.append(.loaded(load.ticket, take(parts.first ?? ByteBuffer(), as: wanted)))
        case .failed(let error):
            events.append(.loaded(load.ticket, broken(wanted, "the record cannot be read: \(error)")))
        }
    }

    /// The value without blocking; nil where only the disk has it.
    @inline(__always)
    private func readNow(_ wanted: WantedRecord) -> ReadResult? {
        let location = wanted.location
        if let bytes = queue.bytes(at: location) {
            // A copy: a slice that a caller keeps would make the queue copy itself on its next append.
            return take(bytes.withUnsafeReadableBytes(ByteBuffer.init(copying:)), as: wanted)
        }
        if !loads.ahead.isEmpty, let bytes = loads.ahead[location] { return take(bytes, as: wanted) }
        return readFromCache(location).map { take($0, as: wanted) }
    }

    private func readFromCache(_ location: Location) -> ByteBuffer? {
        disk.readNow(file(of: location.segment), at: UInt64(location.offset), count: Int(location.length))
    }

    /// Most work is on the segment of the work before.
    func file(of segment: UInt32) -> String {
        if lastFile.segment != segment { lastFile = (segment, LogFormat.file(of: segment)) }
        return lastFile.name
    }

    /// The value in bytes that were read from where the index points now.
    private func take(_ bytes: ByteBuffer, as wanted: WantedRecord) -> ReadResult {
        bytes.withUnsafeReadableBytes { raw in
            switch wanted.verify(raw) {
            case .fault(let reason): return broken(wanted, reason)
            case .whole(let record):
                if !wanted.passesMemory { queue.recent.keep(raw, record.head, record.key(in: raw)) }
                var value = bytes
                value.moveReaderIndex(forwardBy: record.end - record.head.valueLength)
                return .found(value.slice())
            }
        }
    }

    /// The record cannot be read from the disk. Where memory still has it nothing is lost: it is written anew, as compaction would.
    private func broken(_ wanted: WantedRecord, _ reason: String) -> ReadResult {
        counters.faults += 1
        let location = wanted.location
        let fault = RecordFault(file: file(of: location.segment), offset: UInt64(location.offset), reason: reason)
        guard let kept = queue.recent.record(of: wanted.key, in: wanted.group) else { return .corrupt(fault) }
        return kept.withUnsafeReadableBytes { raw in
            guard case .whole(let record) = wanted.verify(raw) else { return .corrupt(fault) }
            deferredEvents.append(.faultFound(fault))
            if writability == .writable {
                makeRoom(for: raw.count)
                copyForward(record, raw, from: location, flags: RecordHead.first | RecordHead.last)
                mayHaveWork = true
            }
            return .found(ByteBuffer(copying: record.value(in: raw)))
        }
    }
}

extension WantedRecord {
    fileprivate func verify(_ raw: UnsafeRawBufferPointer) -> Location.Verdict {
        key.withUnsafeReadableBytes { location.verify(raw, of: $0, in: group) }
    }
}

extension Location {
    fileprivate enum Verdict {
        case whole(ParsedRecord)
        case fault(String)
    }

    /// Whether the bytes are the very record that lies here, and the key's.
    fileprivate func verify(_ raw: UnsafeRawBufferPointer, of key: UnsafeRawBufferPointer, in group: Group) -> Verdict {
        guard raw.count == Int(length) else {
            return .fault("the file ends \(Int(length) - raw.count) bytes before the record")
        }
        let reader = RecordReader(segment: segment, base: Int(offset))
        guard case .record(let record) = reader.parse(raw, at: 0), record.end == raw.count else {
            return .fault("the record's head does not match its checksum")
        }
        guard record.head.kind == .put, record.isOf(key, in: group, raw) else {
            return .fault("the index points at another key's record")
        }
        guard record.head.bodyChecksum == checksum else {
            return .fault("the record is another one than was stored: an earlier one of its key")
        }
        guard record.bodyIsIntact(in: raw) else { return .fault("the record's value does not match its checksum") }
        return .whole(record)
    }
}
