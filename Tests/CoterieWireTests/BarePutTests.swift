// A put that is read where it lies is the one that its bytes decode as.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieSeeds
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

struct BarePutTests {
    private func body(of request: Request) -> ByteBuffer { Frame(.request(request)).body }

    private func bare(_ random: inout RandomMessages) -> Request {
        var options = RequestOptions()
        options.timeout = random.maybe { $0.span() }
        let put = Operation.put(Content(random.bytes(upTo: 9)), context: random.maybe { $0.vector() }, condition: nil)
        return Request(
            id: RequestID(origin: random.number(), sequence: random.number()), epoch: random.epoch(),
            timeLeft: random.span(), firstIncomplete: random.number(),
            request: ClientRequest(key: random.key(), operation: put, options: options))
    }

    /// Whether the bytes pass for one; then it must have all of their request.
    private func passes(_ body: ByteBuffer) throws -> Bool {
        guard let put = BarePut(Frame(kind: .request, body: body)) else { return false }
        guard case .request(let decoded) = try Message.decode(kind: .request, body: body) else { return false }
        let (key, value) = put.withBytes { (ByteBuffer(bytes: $0), ByteBuffer(bytes: $1)) }
        var options = RequestOptions()
        options.timeout = put.timeout
        let request = ClientRequest(
            key: try #require(ObjectKey(encoded: key)),
            operation: .put(Content(value), context: put.context, condition: nil), options: options)
        #expect(
            decoded
                == Request(
                    id: put.id, epoch: decoded.epoch, timeLeft: put.timeLeft, firstIncomplete: put.firstIncomplete,
                    request: request))
        #expect(put.message == .request(decoded))
        return true
    }

    @Test func everyBareOneIsRead() throws {
        var random = RandomMessages(seed: 1)
        for _ in 0 ..< 500 * seedsFactor { #expect(try passes(body(of: bare(&random)))) }
    }

    @Test func oneThatBringsAnythingElseIsNot() throws {
        var random = RandomMessages(seed: 2)
        let value = ByteBuffer(string: "v")
        let changes: [(inout Request) -> Void] = [
            { $0.forwarded = true }, { $0.request.trace = [NamedValue("a", "b")] }, { $0.request.options.w = .all },
            { $0.request.options.returnBody = true }, { $0.request.operation = .get },
            { $0.request.operation = .put(Content(value), context: nil, condition: .absent) },
            { $0.request.operation = .put(Content(value), context: VersionVector(), condition: .absent) },
            { $0.request.operation = .put(Content(value, charset: "utf-8"), context: nil, condition: nil) },
            { $0.request.operation = .put(Content(ByteBuffer(), charset: "utf-8"), context: nil, condition: nil) },
        ]
        for _ in 0 ..< 20 {
            for (place, change) in changes.enumerated() {
                var request = bare(&random)
                change(&request)
                #expect(try !passes(body(of: request)), "change \(place)")
            }
        }
        #expect(BarePut(Frame(kind: .response, body: body(of: bare(&random)))) == nil)
    }

    /// Cut, with a bit turned over, or with the fields of another one behind it.
    @Test func damagedBytesPassOnlyForWhatTheyDecodeAs() throws {
        var random = RandomMessages(seed: 3)
        var passed = 0
        for _ in 0 ..< 20 * seedsFactor {
            let (bytes, other) = (Array(buffer: body(of: bare(&random))), Array(buffer: body(of: bare(&random))))
            var damaged = bytes.indices.map { Array(bytes[..<$0]) } + other.indices.map { bytes + other[$0...] }
            for bit in 0 ..< 8 * bytes.count {
                damaged.append(bytes)
                damaged[damaged.count - 1][bit / 8] ^= 1 << (bit % 8)
            }
            passed += try damaged.count { try passes(ByteBuffer(bytes: $0)) }
        }
        #expect(passed > 1_000)
    }
}
