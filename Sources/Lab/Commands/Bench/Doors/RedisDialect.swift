// GET and SET in the second version of Redis' protocol. Without quorums nothing is said that Redis itself does not know.

import CoteriePrimitives
import CoterieRESP
import CoterieRing
import CoterieWire
import NIOCore

struct RedisDialect: Dialect {
    /// A key's name begins with its bucket's.
    private let prefix: ByteBuffer
    private let quorums: [(name: String, value: Quorum)]
    private var output = ByteBuffer()
    private var input = ByteBuffer()

    init(_ plan: BenchPlan, at endpoint: Endpoint) {
        prefix = ByteBuffer(string: plan.bucket + ":")
        quorums = plan.quorums
    }

    mutating func greet() -> Bool {
        guard !quorums.isEmpty else { return false }
        output.writeString("COTERIE.OPT" + quorums.map { " \($0.name) \($0.value)" }.joined() + "\r\n")
        return true
    }

    mutating func ask(_ request: BenchRequest) {
        let name = request.key.key
        let length = prefix.readableBytes + name.readableBytes
        let command: StaticString = request.value == nil ? "*2\r\n$3\r\nGET\r\n" : "*3\r\n$3\r\nSET\r\n"
        output.write(atMost: 64 + length + (request.value?.readableBytes ?? 0)) { [prefix] out in
            command.withUTF8Buffer { out.raw(UnsafeRawBufferPointer($0)) }
            out.head("$", Int64(length))
            out.raw(prefix)
            out.raw(name)
            out.endLine()
            guard let value = request.value else { return }
            out.head("$", Int64(value.readableBytes))
            out.raw(value)
            out.endLine()
        }
    }

    mutating func takeOutput() -> [ByteBuffer] {
        defer { output.clear() }
        return [output]
    }

    mutating func receive(_ bytes: ByteBuffer) {
        input.discardReadBytes()
        input.writeImmutableBuffer(bytes)
    }

    mutating func nextAnswer() throws(ForeignAnswer) -> BenchAnswer? {
        guard let (answer, length) = try input.withUnsafeReadableBytes({ Self.first(in: $0) })?.get() else {
            return nil
        }
        input.moveReaderIndex(forwardBy: length)
        return answer
    }

    /// The answer that the bytes begin with, and its length; nil where it is not whole.
    private static func first(in bytes: UnsafeRawBufferPointer) -> Result<(BenchAnswer, Int), ForeignAnswer>? {
        guard let sign = bytes.first else { return nil }
        guard "+-$".utf8.contains(sign) else { return .failure(ForeignAnswer()) }
        guard let end = bytes.firstIndex(of: UInt8(ascii: "\n")) else { return nil }
        if sign == UInt8(ascii: "+") { return .success((.stored(), end + 1)) }
        let line = String(decoding: bytes[1 ..< end].dropLast(), as: UTF8.self)
        if sign == UInt8(ascii: "-") { return .success((.failed(failure(line)), end + 1)) }
        guard let length = Int32(line).map(Int.init) else { return .failure(ForeignAnswer()) }
        if length < 0 { return .success((.found(values: 0), end + 1)) }
        let whole = end + 1 + length + 2
        return whole <= bytes.count ? .success((.found(values: 1), whole)) : nil
    }

    private static func failure(_ line: String) -> BenchFailure {
        let code = line.prefix { $0 != " " }
        return BenchFailure(
            code: String(code), message: String(line.dropFirst(code.count + 1)),
            outcome: line.hasSuffix("(the write may have been applied)") ? .unknown : .notApplied)
    }
}
