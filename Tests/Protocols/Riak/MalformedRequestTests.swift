// Requests that a generated decoder would accept in part. Each is refused, with an error that names the fault.

import CoteriePrimitives
import CoterieTypes
import NIOCore
import Testing

@testable import CoterieRiak

struct MalformedRequestTests {
    private func body(_ write: (inout ByteBuffer) -> Void) -> ByteBuffer {
        var out = ByteBuffer()
        write(&out)
        return out
    }

    /// A DtUpdateReq whose MapOp `write` writes.
    private func mapUpdate(_ write: (inout ByteBuffer) -> Void) -> ByteBuffer {
        body { $0.writeField(5) { $0.writeField(3, message: write) } }
    }

    @Test func aFieldOfAnotherWireTypeIsNotIgnored() {
        let ifNoneMatch = body { $0.text(10, "yes") }
        #expect(throws: ProtobufError.wrongWireType(field: 10)) { try PutRequest(ifNoneMatch) }
        let indexValue = body { $0.writeField(4) { $0.writeField(10) { $0.writePresent(2, varint: 7) } } }
        #expect(throws: ProtobufError.wrongWireType(field: 2)) { try PutRequest(indexValue) }
    }

    @Test func aFieldThatTheSchemaLacksIsIgnored() throws {
        let paginationSort = body {
            $0.text(2, "age_int")
            $0.writePresent(14, bool: true)
        }
        #expect(try ListRequest(index: paginationSort).index == ByteBuffer(string: "age_int"))
    }

    @Test(arguments: [(3, "a quorum"), (10, "timeout")])
    func aNumberBeyond32BitsIsNotTruncated(field: Int, name: String) {
        let get = body { $0.writePresent(field, varint: 1 << 32 + 1) }
        #expect(throws: ProtobufError.invalid("\(name) is 4294967297; allowed is 0 to 4294967295")) {
            try GetRequest(get)
        }
    }

    @Test func metadataMustBeUTF8() {
        let put = body { $0.writeField(4) { $0.writeField(3, bytes: ByteBuffer(bytes: [0xff])) } }
        #expect(throws: ProtobufError.badUTF8(field: 3)) { try PutRequest(put) }
    }

    @Test func theFirstBadUpdateOfAMapEndsTheRequest() {
        let update = mapUpdate {
            $0.text(2, "")
            $0.writeField(2, bytes: ByteBuffer(bytes: [0xff]))
        }
        #expect(throws: ProtobufError.missingField(1)) { try UpdateRequest(update) }
    }

    @Test func anOperationOfAnotherTypeThanItsFieldIsRefused() {
        let update = mapUpdate {
            $0.writeField(2) {
                $0.writeField(1) { $0.writePresent(2, varint: RiakFieldType.counter.rawValue) }
                $0.text(4, "a register's value")
            }
        }
        #expect(throws: ProtobufError.valueOutOfRange(field: 4)) { try UpdateRequest(update) }
    }

    @Test func mapsNestUpToTheLimit() throws {
        func nest(_ depth: Int, into out: inout ByteBuffer) {
            guard depth > 1 else { return }
            out.writeField(2) {
                $0.writeField(1) { $0.writePresent(2, varint: RiakFieldType.map.rawValue) }
                $0.writeField(6) { nest(depth - 1, into: &$0) }
            }
        }
        let deepest = mapUpdate { nest(ReplicatedMap.maximumDepth, into: &$0) }
        #expect(try UpdateRequest(deepest).operation?.type == ReplicatedMap.name)
        let deeper = mapUpdate { nest(ReplicatedMap.maximumDepth + 1, into: &$0) }
        #expect(throws: ProtobufError.valueOutOfRange(field: 6)) { try UpdateRequest(deeper) }
    }
}
