// Reading values: from memory where they were stored lately, from the write queue, from the page cache where that surely does
// not block, else by work on the read lane. Every read verifies the whole record, so rot is never an answer and never "absent".
//
// A load answers with the key's state at the time of its event: where the key has been written, removed or moved by
// compaction meanwhile, it is looked up again. What a scan has read ahead is found by its place, never by its key: so it is
// an answer only while the index points there.

import CoteriePrimitives
import NIOCore

/// Reads that wait for the disk.
struct LoadState {
    struct Load {
        let ticket: LoadTicket
        let group: Group
        let key: ByteBuffer
        let location: Location
        /// Whoever asks wants the disk's records, also those that memory has.
        var passesMemory = false
        /// What is read with it.
        var following: [Location] = []
    }

    struct WorkID: OwnNumber { let rawValue: UInt64 }

    /// Not handed out yet, the oldest last.
    var waiting: [Load] = []
    var inFlight: [WorkID: Load] = [:]
    /// Records that were read ahead, not verified yet; for one tick.
    var ahead: [Location: ByteBuffer] = [:]
    var nextTicket: UInt64 = 1
}

extension LogEngine {
    public func get(_ group: Group, _ key: ByteBuffer) -> ReadResult {
        if let value = queue.recentValue(of: key, in: group) { return .found(value) }
        guard let location = key.withUnsafeReadableBytes({ index.find(group, $0) }) else { return .absent }
        if let value = valueInMemory(location, group, key) { return .found(value) }
        return read(location, group, key, passesMemory: false)
    }

    public func reread(_ group: Group, _ key: ByteBuffer) -> ReadResult {
        guard let location = key.withUnsafeReadableBytes({ index.find(group, $0) }) else { return .absent }
        return read(location, group, key, passesMemory: true)
    }

    private func read(_ location: Location, _ group: Group, _ key: ByteBuffer, passesMemory: Bool) -> ReadResult {
        if let result = readNow(location, group, key) { return result }
        let ticket = LoadTicket(rawValue: loads.nextTicket)
        loads.nextTicket += 1
        let load = LoadState.Load(
            ticket: ticket, group: group, key: key, location: location, passesMemory: passesMemory)
        loads.waiting.insert(load, at: 0)
        mayHaveWork = true
        return .pending(ticket)
    }

    public func readAhead(of ticket: LoadTicket, _ keys: ArraySlice<ByteBuffer>, bytes: Int) {
        guard let load = loads.waiting.first, load.ticket == ticket else { return }
        var left = bytes - (Int(load.location.length) - LogFormat.recordHeadLength)
        for key in keys where left > 0 {
            guard let location = key.withUnsafeReadableBytes({ index.find(load.group, $0) }) else { continue }
            left -= Int(location.length) - LogFormat.recordHeadLength
            let isRecent = !load.passesMemory && queue.readRecent(location, { _ in true }) != nil
            if !isRecent, queue.bytes(at: location) == nil { loads.waiting[0].following.append(location) }
        }
    }

    /// The value of a put that was appended lately, found by its place.
    @inline(__always)
    private func valueInMemory(_ location: Location, _ group: Group, _ key: ByteBuffer) -> ByteBuffer? {
        queue.readRecent(location) { raw in
            let record = ParsedRecord(head: RecordHead(.put, in: raw, at: 0), start: 0)
            guard record.head.bodyChecksum == location.checksum else { return nil }
            return key.withUnsafeReadableBytes { record.value(of: $0, in: group, raw) }
        }
    }

    func nextLoad() -> DiskWork? {
        guard let load = loads.waiting.popLast() else { return nil }
        var steps = [reading(load.location)]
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
        guard let location = load.key.withUnsafeReadableBytes({ index.find(load.group, $0) }) else {
            events.append(.loaded(load.ticket, .absent))
            return
        }
        if location != load.location {
            if let result = readNow(location, load.group, load.key) {
                events.append(.loaded(load.ticket, result))
            } else {
                loads.waiting.append(
                    LoadState.Load(ticket: load.ticket, group: load.group, key: load.key, location: location))
            }
            return
        }
        switch completion.outcome {
        case .done(let parts):
            let result = verify(parts.first ?? ByteBuffer(), location, load.group, load.key)
            events.append(.loaded(load.ticket, result))
        case .failed(let error):
            let result = broken(location, load.group, load.key, "the record cannot be read: \(error)")
            events.append(.loaded(load.ticket, result))
        }
    }

    /// The value without blocking; nil where only the disk has it.
    @inline(__always)
    private func readNow(_ location: Location, _ group: Group, _ key: ByteBuffer) -> ReadResult? {
        if let bytes = queue.bytes(at: location) {
            // A copy: a slice that a caller keeps would make the queue copy itself on its next append.
            return verify(bytes.withUnsafeReadableBytes(ByteBuffer.init(copying:)), location, group, key)
        }
        if !loads.ahead.isEmpty, let bytes = loads.ahead[location] { return verify(bytes, location, group, key) }
        guard
            let bytes = disk.readNow(
                file(of: location.segment), at: UInt64(location.offset), count: Int(location.length))
        else { return nil }
        return verify(bytes, location, group, key)
    }

    /// Most work is on the segment of the work before.
    func file(of segment: UInt32) -> String {
        if lastFile.segment != segment { lastFile = (segment, LogFormat.file(of: segment)) }
        return lastFile.name
    }

    /// The value in a record's bytes, if they are that record's and whole.
    private func verify(_ bytes: ByteBuffer, _ location: Location, _ group: Group, _ key: ByteBuffer) -> ReadResult {
        guard bytes.readableBytes == Int(location.length) else {
            return broken(
                location, group, key,
                "the file ends \(Int(location.length) - bytes.readableBytes) bytes before the record")
        }
        let reader = RecordReader(segment: location.segment, base: Int(location.offset))
        enum Found {
            case value(offset: Int, length: Int)
            case fault(String)
        }
        let found: Found = bytes.withUnsafeReadableBytes { raw in
            guard case .record(let record) = reader.parse(raw, at: 0), record.end == raw.count else {
                return .fault("the record's head does not match its checksum")
            }
            let isIt = key.withUnsafeReadableBytes { compareBytes($0, record.key(in: raw)) == 0 }
            guard record.head.kind == .put, record.head.group == group, isIt else {
                return .fault("the index points at another key's record")
            }
            guard record.head.bodyChecksum == location.checksum else {
                return .fault("the record is another one than was stored: an earlier one of its key")
            }
            guard record.bodyIsIntact(in: raw) else {
                return .fault("the record's value does not match its checksum")
            }
            return .value(offset: record.end - record.head.valueLength, length: record.head.valueLength)
        }
        switch found {
        case .value(let offset, let length):
            guard let value = bytes.getSlice(at: bytes.readerIndex + offset, length: length) else {
                return broken(location, group, key, "the record is cut off")
            }
            return .found(value)
        case .fault(let reason):
            return broken(location, group, key, reason)
        }
    }

    /// The record cannot be read from the disk. Where memory still has it nothing is lost: it is written anew, as compaction would.
    private func broken(_ location: Location, _ group: Group, _ key: ByteBuffer, _ reason: String) -> ReadResult {
        counters.faults += 1
        let fault = RecordFault(file: file(of: location.segment), offset: UInt64(location.offset), reason: reason)
        guard let value = valueInMemory(location, group, key) else { return .corrupt(fault) }
        deferredEvents.append(.faultFound(fault))
        if writability == .writable {
            queue.readRecent(location) { ByteBuffer(bytes: $0) }?.withUnsafeReadableBytes { raw in
                let reader = RecordReader(segment: location.segment, base: Int(location.offset))
                guard case .record(let record) = reader.parse(raw, at: 0) else { return }
                makeRoom(for: raw.count)
                copyForward(record, raw, from: location, flags: RecordHead.first | RecordHead.last)
                mayHaveWork = true
            }
        }
        return .found(value)
    }
}
