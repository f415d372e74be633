// What a map holds. Names and values of its fields share one buffer: one for each would take longer than all else.

import CoterieCausality
import CoteriePrimitives
import NIOCore

extension MapLeaves {
    /// O(live dots + fields × log fields).
    func value() throws(TypeFault) -> MapValue { try value(of: Array(indices), behind: 0) }

    /// How many entries `value` has. A field whose value cannot be told, such as a counter that has overflowed, counts too.
    func fieldCount() throws(TypeFault) -> Int {
        var fields = NameTable()
        for number in indices where try type(number).isThere(part(number)) {
            paths.withName(number) { path in
                var end = 0
                _ = path.field(at: &end)
                _ = fields.insert(UnsafeRawBufferPointer(rebasing: path[..<end]))
            }
        }
        return fields.count
    }

    /// Of leaves whose paths agree in so many bytes.
    private func value(of numbers: [Int], behind shared: Int) throws(TypeFault) -> MapValue {
        var entries = Entries(expecting: numbers.count)
        var (mapNames, maps) = (NameTable(), [(numbers: [Int], shared: Int)]())
        for number in numbers {
            // This bounds the depth, too.
            let type = try type(number)
            var end = shared
            let map: Int? = paths.withName(number) { path in
                guard let name = path.field(at: &end)?.name else { preconditionFailure("a path is made of fields") }
                guard end == path.count else { return mapNames.insert(name) }
                entries.begin(name)
                return nil
            }
            if let map {
                if map == maps.count { maps.append(([], end)) }
                maps[map].numbers.append(number)
            } else if try entries.appendValue(of: part(number), type) {
                entries.end(type: type.name)
            }
        }
        for (number, map) in maps.enumerated() {
            let inner = try value(of: map.numbers, behind: map.shared)
            guard !inner.entries.isEmpty else { continue }
            mapNames.withName(number) { entries.begin($0) }
            inner.append(to: &entries.bytes)
            entries.end(type: fields.mapName)
        }
        return entries.value
    }
}

/// The entries of one map while they are written. What is appended between `begin` and `end` is a value; without `end` there is no entry.
private struct Entries: Names {
    var bytes: ByteBuffer
    private var places: [(name: Range<Int>, value: Range<Int>, type: String)] = []
    private var begun = 0 ..< 0

    private static let usualBytes = 32

    init(expecting count: Int) {
        bytes = ByteBuffer(capacity: count * Self.usualBytes)
        places.reserveCapacity(count)
    }

    mutating func begin(_ name: UnsafeRawBufferPointer) {
        begun = bytes.writerIndex ..< bytes.writerIndex + name.count
        bytes.write(atMost: name.count) { $0.raw(name) }
    }

    /// Tells whether there is one. A refusal names the field, since it makes the whole map unreadable.
    mutating func appendValue(of part: CausalObject, _ type: AnyReplicatedType) throws(TypeFault) -> Bool {
        do {
            return try type.appendValue(ifThere: part, to: &bytes)
        } catch {
            guard case .refused(let why) = error else { throw error }
            let name = bytes.getString(at: begun.lowerBound, length: begun.count) ?? ""
            throw .refused("in the field \"\(name)\" \(why)")
        }
    }

    mutating func end(type: String) { places.append((begun, begun.upperBound ..< bytes.writerIndex, type)) }

    @inline(__always)
    func withName<T>(_ number: Int, _ body: (UnsafeRawBufferPointer) -> T) -> T {
        bytes.withUnsafeReadableBytes { body(.init(rebasing: $0[places[number].name])) }
    }

    var value: MapValue {
        func slice(_ range: Range<Int>) -> ByteBuffer {
            bytes.getSlice(at: range.lowerBound, length: range.count) ?? ByteBuffer()
        }
        // Only fields of one name are left for `MapValue` to sort.
        return MapValue(
            order(of: places.indices).map {
                MapValue.Entry(Field(slice(places[$0].name), type: places[$0].type), slice(places[$0].value))
            })
    }
}
