// A table of names numbers them as a list would, whatever their checksums.

import CoteriePrimitives
import NIOCore
import Testing

@testable import CoterieTypes

@Suite struct NameTableTests {
    /// All bytes that end with their own checksum have the same one.
    @Test(arguments: [0, 300], [false, true]) func namesKeepTheirNumbers(expected: Int, collide: Bool) throws {
        var draws = SeededGenerator(seed: 1)
        var (table, list) = (NameTable(expecting: expected), [ByteBuffer]())
        for round in 1 ... 1_000 {
            var name = ByteBuffer(repeating: UInt8(draws.below(3)), count: draws.below(1 + round / 10))
            if collide { name.writeInteger(name.crc32(), endianness: .little) }
            let known = list.firstIndex(of: name)
            try #require(table.number(of: name) == known)
            let number = name.withUnsafeReadableBytes { table.insert($0) }
            try #require(number == known ?? list.count)
            if known == nil { list.append(name) }
        }
        #expect(Array(table) == list)
        #expect((Set(list.map { $0.crc32() }).count == 1) == collide)
    }

    /// Zeros look like the end of a name in its head.
    @Test(arguments: ["", "u", "a beginning that all share"], [0, 1, 2, 400])
    func namesAreSorted(start: String, count: Int) {
        var draws = SeededGenerator(seed: 1)
        let names = (0 ..< count).map { _ in
            Array(start.utf8) + (0 ..< draws.below(14)).map { _ in draws.chance(1, in: 4) ? 255 : 0 }
        }
        let buffers = names.map { ByteBuffer(bytes: $0) }
        let sorted = Set(names).sorted { $0.lexicographicallyPrecedes($1) }.map { ByteBuffer(bytes: $0) }
        #expect(buffers.ascending() == sorted)
        #expect(buffers.order() == sorted.flatMap { name in buffers.indices.filter { buffers[$0] == name } })
        let table = NameTable(buffers)
        let some = table.order(of: table.indices.filter { table[$0].readableBytes != 5 })
        #expect(some.map { table[$0] } == sorted.filter { $0.readableBytes != 5 })
    }
}
