// An object that is edited in its bytes against one that is decoded, edited and encoded.

import CoteriePrimitives
import NIOCore
import Testing

@testable import CoterieCausality

struct OutlineTests {
    private let replicas = (1 ... 4).map { replica($0) }

    /// The bytes of a page with these entries.
    private func page(_ siblings: [Sibling]) -> ByteBuffer {
        var bytes = ByteBuffer(integer: UInt32(7))
        CausalObject(seen: VersionVector(siblings.map(\.dot))).keeping(siblings).encode(into: &bytes)
        return bytes
    }

    @Test(arguments: 0 ..< UInt64(200)) func editsGiveTheBytesOfTheEditedObject(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        let all = replicas.flatMap { replica in (1 ... 40).map { replica(UInt64($0 * $0)) } }.map {
            Sibling(dot: $0, payload: ByteBuffer(repeating: UInt8(random.below(256)), count: random.below(3) * 70))
        }
        func some(_ siblings: [Sibling]) -> [Sibling] {
            let share = random.below(9)
            return siblings.filter { _ in random.below(8) < share }
        }
        var model = some(all)
        var stored = page(model)
        stored.moveReaderIndex(forwardBy: 4)
        var outline = seed.isMultiple(of: 2) ? try Outline(decoding: stored) : Outline(SiblingList(model))
        let untouched = Array(buffer: stored)
        for _ in 0 ..< 3 {
            let (dropped, added) = (some(all).map(\.dot), some(all.filter { !model.contains($0) }))
            outline.replace(dropped, with: added)
            model = (model.filter { !dropped.contains($0.dot) } + added).sorted { $0.dot < $1.dot }
            try #require((0 ..< outline.count).map { outline[$0] } == model)
            try #require(outline.payloadBytes == model.payloadBytes)
            try #require(outline.encoded(behind: 7) == page(model))
        }
        let places = model.indices.filter { _ in random.below(2) == 0 }
        #expect(outline.keeping(places).encoded(behind: 7) == page(places.map { model[$0] }))
        #expect(Array(buffer: stored) == untouched)
    }

    /// All readers of an object's bytes take and refuse the same ones.
    @Test(arguments: 0 ..< UInt64(200)) func damagedBytesAreJudgedAlike(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        let whole = Array(buffer: random.object(over: replicas, upTo: 6).encoded())
        for place in whole.indices {
            var changed = whole
            changed[place] = UInt8(random.below(seed.isMultiple(of: 2) ? 6 : 256))
            for bytes in [whole, changed, Array(whole[..<place])].map({ ByteBuffer(bytes: $0) }) {
                let object = try? CausalObject(decoding: bytes)
                let outline = try? Outline(decoding: bytes)
                #expect(outline.map { all in (0 ..< all.count).map { all[$0] } } == object.map { Array($0.siblings) })
                #expect((try? CausalObject.digest(ofEncoded: bytes)) == object?.digest)
                #expect((try? CausalObject.context(ofEncoded: bytes)) == object?.context)
            }
        }
    }
}
