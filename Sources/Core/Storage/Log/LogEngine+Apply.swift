// Applying a batch: checked first, then encoded into the write queue and put into the index, record by record.

import CoteriePrimitives
import NIOCore

extension LogEngine {
    public func apply(_ batch: Batch) throws(StorageFailure) {
        try checkWritable()
        let bytes = try batch.recordBytes(within: settings.limits)
        guard bytes > 0 else { return }
        if batch.changes.contains(where: { $0.action != .remove }) { try checkRoom(for: bytes) }
        var left = batch.changes.count + batch.metadata.count
        makeRoom(for: bytes)
        let start = queue.appliedEnd
        var flags = RecordHead.first
        for place in batch.changes.indices {
            left -= 1
            write(batch.changes[place], flags: left == 0 ? flags | RecordHead.last : flags)
            flags = 0
        }
        for place in batch.metadata.indices {
            left -= 1
            write(batch.metadata[place], flags: left == 0 ? flags | RecordHead.last : flags)
            flags = 0
        }
        if compaction.quietRests > 0, !batch.changes.isEmpty { compaction.wake(settings) }
        account(written: Int(queue.appliedEnd - start))
    }

    public func put(_ value: ByteBuffer, note: ByteBuffer, digest: UInt64, _ group: Group, _ key: ByteBuffer)
        throws(StorageFailure)
    {
        var failure: StorageFailure?
        Self.withBytes(value, note, key) { value, note, key in
            do throws(StorageFailure) { try put(value, note: note, group, key) } catch { failure = error }
        }
        if let failure { throw failure }
        queue.recent.note(digest: digest)
    }

    private func put(
        _ value: UnsafeRawBufferPointer, note: UnsafeRawBufferPointer, _ group: Group, _ key: UnsafeRawBufferPointer
    ) throws(StorageFailure) {
        try checkWritable()
        let bytes = try settings.limits.recordBytes(key: key.count, note: note.count, value: value.count)
        try settings.limits.check(changeBytes: bytes)
        try checkRoom(for: bytes)
        makeRoom(for: bytes)
        write(value, note: note, group, key, flags: RecordHead.first | RecordHead.last)
        if compaction.quietRests > 0 { compaction.wake(settings) }
        account(written: bytes)
    }

    private func checkWritable() throws(StorageFailure) {
        mayHaveWork = true
        if case .readOnly(let failure) = writability {
            noteRefusal()
            throw failure
        }
    }

    /// Seals the active segment where a batch of so many bytes would not fit.
    func makeRoom(for bytes: Int) {
        guard queue.mustRoll(for: bytes, segmentBytes: space.survey.segmentBytes) else { return }
        if queue.reuse != nil { mark() }
        let (sealed, begun) = queue.roll(over: spares.take())
        if let sealed { segments.update(sealed) { $0.state = .sealed } }
        segments.insert(Segment(number: begun, length: LogFormat.segmentHeaderLength, state: .active))
        guard queue.reuse != nil else { return }
        mark()
        counters.reusedSegments += 1
    }

    /// Appends a mark, where one is due (L3, L10).
    func mark() { account(mark: queue.appendMark(index.digest)) }

    func account(mark length: Int) {
        if length > 0, let active = queue.active { segments.update(active) { $0.length += length } }
    }

    private func account(written bytes: Int) {
        checkpoint.bytesSince += bytes
        compaction.earn(bytes, settings)
    }

    private func write(_ change: Change, flags: UInt8) {
        switch change.action {
        case .put(let value):
            Self.withBytes(value, change.note, change.key) { write($0, note: $1, change.group, $2, flags: flags) }
        case .remove: writeRemoval(note: change.note, change.group, change.key, flags: flags)
        }
    }

    private func write(
        _ value: UnsafeRawBufferPointer, note: UnsafeRawBufferPointer, _ group: Group, _ key: UnsafeRawBufferPointer,
        flags: UInt8
    ) {
        let location = append(.put, flags, group, key, note, value)
        counters.acceptedBytes += key.count + value.count
        // A new key's place is not noted: more are likely to come, and move it.
        if let place = setLive(group, key, location) { queue.recent.note(place) }
    }

    @inline(__always)
    private static func withBytes(
        _ value: ByteBuffer, _ note: ByteBuffer, _ key: ByteBuffer,
        _ body: (UnsafeRawBufferPointer, UnsafeRawBufferPointer, UnsafeRawBufferPointer) -> Void
    ) {
        value.withUnsafeReadableBytes { value in
            note.withUnsafeReadableBytes { note in key.withUnsafeReadableBytes { body(value, note, $0) } }
        }
    }

    private func writeRemoval(note: ByteBuffer, _ group: Group, _ key: ByteBuffer, flags: UInt8) {
        key.withUnsafeReadableBytes { key in
            note.withUnsafeReadableBytes { note in
                let nothing = UnsafeRawBufferPointer(start: nil, count: 0)
                let location = append(.remove, flags, group, key, note, nothing)
                segments.update(location.segment) { $0.removalBytes += Int(location.length) }
                counters.acceptedBytes += key.count
                if let old = index.remove(group, key) { segments.becameDead(old) }
            }
        }
    }

    private func write(_ change: MetadataChange, flags: UInt8) {
        var name = change.name
        let kind: RecordKind = change.value.readableBytes == 0 ? .metadataRemove : .metadataPut
        name.withUTF8 { key in
            let key = UnsafeRawBufferPointer(key)
            change.value.withUnsafeReadableBytes { value in
                let nothing = UnsafeRawBufferPointer(start: nil, count: 0)
                let location = append(kind, flags, RecordHead.noGroup, key, nothing, value)
                counters.acceptedBytes += key.count + value.count
                let old: MetadataRecord?
                if kind == .metadataPut {
                    let record = MetadataRecord(
                        value: change.value.detached.slice(), location: location, mayBeSummary: false)
                    old = metadataRecords.updateValue(record, forKey: change.name)
                    segments.becameLive(location)
                } else {
                    old = metadataRecords.removeValue(forKey: change.name)
                    segments.update(location.segment) { $0.removalBytes += Int(location.length) }
                }
                if let old { segments.becameDead(old.location) }
                // A checkpoint holds all metadata, and no survey comes while a write to the disk stalls.
                space.survey.checkpointBytes +=
                    (kind == .metadataPut ? Int(location.length) : 0) - Int(old?.location.length ?? 0)
            }
        }
    }

    /// Returns the key's place in the index, unless it is new.
    @inline(__always) @discardableResult
    func setLive(_ group: Group, _ key: UnsafeRawBufferPointer, _ location: Location) -> IndexPlace? {
        let old = index.set(group, key, location)
        if let old { segments.becameDead(old.location) }
        segments.becameLive(location)
        return old?.place
    }

    /// Encodes one record at the log's end.
    @inline(__always)
    func append(
        _ kind: RecordKind, _ flags: UInt8, _ group: Group, _ key: UnsafeRawBufferPointer,
        _ note: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer
    ) -> Location {
        let head = RecordHead(
            kind: kind, flags: flags, group: group, keyLength: key.count, noteLength: note.count,
            valueLength: value.count, bodyChecksum: RecordHead.bodyChecksum(note, value))
        let location = queue.append(head, key: key, note: note, value: value)
        segments.update(location.segment) { $0.length += Int(location.length) }
        return location
    }
}

extension StorageLimits {
    /// What one change takes in the log; throws where a part of it exceeds a limit.
    @inline(__always)
    fileprivate func recordBytes(key: Int, note: Int, value: Int) throws(StorageFailure) -> Int {
        guard key <= maxKeyBytes else { throw .keyTooLarge(bytes: key, limit: maxKeyBytes) }
        guard note <= Self.maxNoteBytes else { throw .valueTooLarge(bytes: note, limit: Self.maxNoteBytes) }
        guard value <= maxValueBytes else { throw .valueTooLarge(bytes: value, limit: maxValueBytes) }
        return LogFormat.recordHeadLength + key + note + value
    }

    /// Throws where the changes of one batch take too much together.
    fileprivate func check(changeBytes bytes: Int) throws(StorageFailure) {
        let limit = min(maxBatchBytes, Self.longestBatch)
        guard bytes <= limit else { throw .valueTooLarge(bytes: bytes, limit: limit) }
    }
}

extension Batch {
    /// What the batch's records take in the log; throws where a part of it exceeds a limit.
    func recordBytes(within limits: StorageLimits) throws(StorageFailure) -> Int {
        var total = 0
        for place in changes.indices {
            var value = 0
            if case .put(let bytes) = changes[place].action { value = bytes.readableBytes }
            total += try limits.recordBytes(
                key: changes[place].key.readableBytes, note: changes[place].note.readableBytes, value: value)
        }
        try limits.check(changeBytes: total)
        // Metadata is the node's own, and no caller's: only the format bounds it.
        for place in metadata.indices {
            let name = metadata[place].name.utf8.count
            guard name <= limits.maxKeyBytes else { throw .keyTooLarge(bytes: name, limit: limits.maxKeyBytes) }
            total += LogFormat.recordHeadLength + name + metadata[place].value.readableBytes
        }
        guard total <= StorageLimits.longestBatch else {
            throw .valueTooLarge(bytes: total, limit: StorageLimits.longestBatch)
        }
        return total
    }
}
