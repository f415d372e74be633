// Layouts as bytes: round trips, the schema's golden bytes, and every way of breaking them.

import CoteriePrimitives
import CoterieRing
import NIOCore
import Testing

@Suite struct LayoutCodecTests {
    @Test func aLayoutReadsBackEqual() throws {
        for seed in UInt64(4000) ..< 4040 {
            let cluster = DrawnCluster(seed: seed)
            let layout = try cluster.layout()
            let again = try Layout(decoding: layout.encoded())
            #expect(again == layout, "\(cluster)")
            #expect(again.digest == layout.digest, "\(cluster)")
            #expect(again.encoded() == layout.encoded(), "\(cluster)")
            again.checkInvariants()
        }
    }

    @Test func everyPropertyOfABucketTypeSurvives() throws {
        let layout = try Tiny.layout(
            types: [
                BucketType(
                    name: "all", n: 2, kind: .lww,
                    properties: BucketProperties(
                        r: .one, w: .all, pr: .quorum, pw: .count(0), dw: .count(2), nodeConfirms: .count(1),
                        basicQuorum: true, notfoundOK: false, sloppy: false, returnBody: true,
                        timeout: .milliseconds(1500), ordered: .off)),
                BucketType(name: "none", n: 1, kind: .siblings, properties: BucketProperties()),
            ])
        #expect(try Layout(decoding: layout.encoded()) == layout)
    }

    @Test func theDigestCoversThePropertyOrdered() throws {
        func layout(_ ordered: OrderedMode?) throws -> Layout {
            try Tiny.layout(types: [
                BucketType(name: "t", n: 1, kind: .lww, properties: BucketProperties(r: .one, ordered: ordered))
            ])
        }
        #expect(try layout(.all).digest != layout(nil).digest)
    }

    /// Stores of earlier releases hold these bytes.
    @Test(arguments: 1 ... 4)
    func eachFormatIsReadAsTheSameLayoutWithTheSameDigest(format: Int) throws {
        let text = GoldenLayout.byFormat[format - 1]
        let layout = try Tiny.layout(ofFormat: format)
        let read = try Layout(decoding: #require(bytesOf(text)))
        read.checkInvariants()
        #expect(read == layout && read.encoded() == layout.encoded())
        #expect(read.digest == layout.digest)
    }

    /// Field 13, the next member's number, is written always; formats 1 and 2 did not have it.
    @Test(arguments: zip(1 ... 4, ["6804", "6804", "", ""]))
    func everyLayoutIsWrittenInFormatFour(format: Int, added: String) throws {
        let expected = "0804" + GoldenLayout.byFormat[format - 1].dropFirst(4) + added
        #expect(hex(try Tiny.layout(ofFormat: format).encoded()) == expected)
    }

    /// What a transition needs is in no format below the third, so that no old node acts on half of it.
    @Test func aTransitionInAnEarlierFormatIsRefused() throws {
        for field in ["5a020300", "6204010101" + "01", "6809", "3801"] {
            let text = GoldenLayout.format3
            #expect(text.contains(field))
            let only = "0802" + field
            let bytes = try #require(bytesOf(field == "3801" ? "0802" + "4202" + field : only))
            #expect(throws: LayoutError.malformed(place: "Layout", reason: .invalid("format 2 has fields of format 3")))
            {
                try Layout(decoding: bytes)
            }
        }
    }

    @Test func layoutsThatDifferInOnePartHaveDifferentDigests() throws {
        let base = try Tiny.layout()
        let others = [
            try Tiny.layout(name: "other"), try Tiny.layout(epoch: 2), try Tiny.layout(owners: [2, 1, 2, 3]),
            try Tiny.layout(types: [BucketType(name: "default", n: 1, kind: .siblings)]), base.aborting(),
            try base.beginning([], members: makeMembers(3)), try base.beginning([], members: makeMembers(4)),
            try base.beginning(
                [SlotMove(partition: PartitionIndex(0), slot: 0, to: MemberNumber(3))], members: base.members),
        ]
        for other in others {
            #expect(other.digest != base.digest)
            #expect(other != base)
        }
    }

    @Test func cutOffAnywhereItIsRefused() throws {
        let bytes = try Tiny.layout().encoded()
        // The last field, the next member's number, has a default.
        for length in 0 ..< bytes.readableBytes where length != bytes.readableBytes - 2 {
            let cut = try #require(bytes.getSlice(at: bytes.readerIndex, length: length))
            #expect(throws: LayoutError.self, "cut to \(length)") { try Layout(decoding: cut) }
        }
    }

    @Test(arguments: [false, true])
    func aFlippedBitIsRefusedOrGivesASoundLayout(isTransition: Bool) throws {
        let bytes = try (isTransition ? Tiny.transition() : Tiny.layout()).encoded()
        var sound = 0
        for bit in 0 ..< bytes.readableBytes * 8 {
            var flipped = bytes
            let byte = try #require(flipped.getInteger(at: bit / 8, as: UInt8.self))
            flipped.setInteger(byte ^ 1 << UInt8(bit % 8), at: bit / 8)
            guard let layout = try? Layout(decoding: flipped) else { continue }
            layout.checkInvariants()
            sound += 1
        }
        #expect(sound > 0)
    }

    @Test func randomBytesAreRefused() throws {
        var generator = SeededGenerator(seed: 5)
        for _ in 0 ..< 2000 {
            var bytes = ByteBuffer()
            for _ in 0 ..< generator.below(200) { bytes.writeInteger(UInt8(generator.below(256))) }
            #expect(throws: LayoutError.self) { try Layout(decoding: bytes) }
        }
    }

    @Test func spliceOfTwoLayoutsNeverTraps() throws {
        var generator = SeededGenerator(seed: 6)
        let a = try Tiny.transition().encoded()
        let b = try makeLayout(members: makeMembers(4, zone: { "z\($0)" }), partitions: 5, replicas: 2).encoded()
        for _ in 0 ..< 1000 {
            var bytes = ByteBuffer()
            for source in [a, b] {
                let start = generator.below(source.readableBytes)
                bytes.writeBytes(source.readableBytesView.dropFirst(start).prefix(generator.below(200)))
            }
            if let layout = try? Layout(decoding: bytes) { layout.checkInvariants() }
        }
    }

    @Test func unknownFieldsAreSkipped() throws {
        var bytes = try Tiny.layout().encoded()
        bytes.writePresent(100, varint: 7)
        bytes.writePresent(101, fixed64: 7)
        bytes.writePresent(102, string: "later")
        #expect(try Layout(decoding: bytes) == Tiny.layout())
    }

    /// What a later release may add, and what the client of 0.1.0 skips in the same way.
    @Test func unknownFieldsOfMembersAndPropertiesAreSkipped() throws {
        func field(_ number: UInt8, _ body: String) -> String {
            hex(ByteBuffer(bytes: [number << 3 | 2, UInt8(body.count / 2)])) + body
        }
        let (unknown, known) = ("f80107", try Tiny.layout(ofFormat: 2))
        let type = "0a0764656661756c7410021801"
        let later = hex(known.encoded())
            .replacingFirst(
                field(9, type + field(4, "")), with: field(9, type + field(4, field(13, unknown) + unknown) + unknown)
            )
            .replacingFirst("422d0801", with: "4230" + unknown + "0801")
        #expect(later.ranges(of: unknown).count == 4)
        #expect(try Layout(decoding: #require(bytesOf(later))) == known)
    }

    @Test func aLaterFormatIsRefusedWhateverFollows() throws {
        var bytes = ByteBuffer()
        bytes.writeField(1, varint: 5)
        bytes.writeBytes([0xff, 0xff])
        #expect(throws: LayoutError.unsupportedFormat(found: 5, supported: 4)) { try Layout(decoding: bytes) }
        #expect(throws: LayoutError.unsupportedFormat(found: 0, supported: 4)) { try Layout(decoding: ByteBuffer()) }
        let text = "\(LayoutError.unsupportedFormat(found: 5, supported: 4))"
        #expect(text == "the layout is in format 5; this release reads formats 1 to 4")
    }

    @Test func anErrorNamesThePlace() throws {
        var bytes = ByteBuffer()
        bytes.writeField(1, varint: 1)
        bytes.writeField(8) { member in
            member.writeField(1, varint: 1)
            member.writeField(5) { $0.writePresent(2, varint: 65_536) }
        }
        let error = #expect(throws: LayoutError.self) { try Layout(decoding: bytes) }
        #expect(
            error?.description
                == "the layout's bytes are malformed: in members[0], port is 65536; allowed is 0 to 65535")
    }

    @Test func aFieldOfAnotherWireTypeIsRefused() throws {
        var bytes = try Tiny.layout().encoded()
        bytes.writeField(8) { $0.writeField(5) { $0.writePresent(2, string: "port") } }
        #expect(throws: LayoutError.malformed(place: "Layout", reason: .wrongWireType(field: 2))) {
            try Layout(decoding: bytes)
        }
    }

    @Test func aNameOfATypeThatHasANumberAndOneInTheFirstFormatAreRefused() throws {
        let layout = try Tiny.layout(types: [BucketType(name: "t", n: 1, kind: TypeKind(rawValue: "abc"))])
        let text = hex(layout.encoded())
        #expect(throws: LayoutError.malformed(place: "bucket_types[0]", reason: .malformedValue(field: 5))) {
            try Layout(decoding: #require(bytesOf(text.replacingFirst("2a03616263", with: "2a036c7777"))))
        }
        #expect(throws: LayoutError.malformed(place: "Layout", reason: .invalid("format 1 has fields of format 2"))) {
            try Layout(decoding: #require(bytesOf("0801" + text.dropFirst(4))))
        }
    }

    @Test func longListsTakeNoMoreMemoryThanTheLimits() throws {
        var bytes = ByteBuffer()
        bytes.writeField(1, varint: 1)
        for _ in 0 ..< 100_000 { bytes.writeField(8, bytes: ByteBuffer()) }
        #expect(throws: LayoutError.self) { try Layout(decoding: bytes) }
        bytes.writeRepeatingByte(0, count: 2 << 20)
        let reason = ProtobufError.invalid("there are 2297154 bytes; allowed is 2097152")
        #expect(throws: LayoutError.malformed(place: "Layout", reason: reason)) { try Layout(decoding: bytes) }
    }
}

/// Three members, two partitions of two slots.
enum Tiny {
    /// A layout that needs this format and no later one.
    static func layout(ofFormat format: Int) throws -> Layout {
        switch format {
        case 1: try layout()
        case 2:
            try layout(types: [
                BucketType(name: "ballots", n: 1, kind: TypeKind(rawValue: "ballot"), properties: BucketProperties()),
                BucketType(name: "default", n: 2, kind: .siblings, properties: BucketProperties()),
            ])
        case 3: try transition()
        default:
            try layout().beginning(
                [0, 1].map { SlotMove(partition: PartitionIndex($0), slot: 0, to: MemberNumber(4)) },
                members: makeMembers(4), partitionsAtOnce: 1)
        }
    }

    /// Four members: m2 has handed over both its slots, m3's last one is still to go; members up to 8 were there once.
    static func transition() throws -> Layout {
        var members = makeMembers(4, zone: { _ in "z0" })
        members[1].standing = .leaving
        members[2].standing = .lost
        return try Layout(
            clusterName: "tiny", hashKey: HashKey(1, 0x0102_0304_0506_0708), epoch: Epoch(3), partitionCount: 2,
            replicas: 2, members: members,
            bucketTypes: [BucketType(name: "default", n: 2, kind: .siblings, properties: BucketProperties())],
            owners: [1, 4, 4, 3].map { MemberNumber($0) },
            moves: [SlotMove(partition: PartitionIndex(1), slot: 1, to: MemberNumber(1))],
            dropped: [
                DroppedSlot(partition: PartitionIndex(0), slot: 1, member: MemberNumber(2)),
                DroppedSlot(partition: PartitionIndex(1), slot: 0, member: MemberNumber(2)),
            ], nextMember: MemberNumber(9))
    }

    static func layout(
        name: String = "tiny", epoch: UInt64 = 1, owners: [UInt32] = [1, 2, 2, 3],
        types: [BucketType] = [
            BucketType(name: "default", n: 2, kind: .siblings),
            BucketType(
                name: "fast", n: 1, kind: .lww, properties: BucketProperties(r: .one, w: .count(1), sloppy: false)),
        ]
    ) throws -> Layout {
        try Layout(
            clusterName: name, hashKey: HashKey(1, 0x0102_0304_0506_0708), epoch: Epoch(epoch), partitionCount: 2,
            replicas: 2, members: makeMembers(3, weight: { $0 + 1 }, zone: { "z\($0 % 2)" }), bucketTypes: types,
            owners: owners.map { MemberNumber($0) })
    }
}

func hex(_ bytes: ByteBuffer) -> String {
    bytes.readableBytesView.map { byte in
        let text = String(byte, radix: 16)
        return text.count == 1 ? "0" + text : text
    }.joined()
}

func bytesOf(_ hex: String) -> ByteBuffer? {
    var bytes = ByteBuffer()
    var rest = Substring(hex)
    while !rest.isEmpty {
        guard let byte = UInt8(rest.prefix(2), radix: 16) else { return nil }
        bytes.writeInteger(byte)
        rest = rest.dropFirst(2)
    }
    return bytes
}

extension String {
    func replacingFirst(_ old: String, with new: String) -> String {
        guard let range = ranges(of: old).first else { return self }
        return replacingCharacters(in: range, with: new)
    }

    private func replacingCharacters(in range: Range<Index>, with new: String) -> String {
        self[..<range.lowerBound] + new + self[range.upperBound...]
    }
}
