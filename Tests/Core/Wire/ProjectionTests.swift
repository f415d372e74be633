// The names that a request is about, on the wire.

import CoteriePrimitives
import NIOCore
import Testing

@testable import CoterieWire

@Suite struct ProjectionTests {
    @Test(arguments: [(0, 0, true), (128, 0, true), (128, 32, true), (129, 0, false), (1, 4_097, false)])
    func noMoreIsReadThanMayBeSent(count: Int, bytes: Int, isAllowed: Bool) {
        let names = Array(repeating: ByteBuffer(repeating: 7, count: bytes), count: count)
        var reader = ProtobufReader(ByteBuffer(atMost: 8 << 10) { for name in names { $0.present(1, bytes: name) } })
        let read = try? Projection(decoding: &reader)
        #expect(read?.names == (isAllowed ? names : nil))
        #expect(read == Projection(onto: names))
    }
}
