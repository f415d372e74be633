// Requests that were rendered beforehand, with holes for numbers. Any request of any protocol costs the generator a copy and a few
// digits, so that it can load Coterie and another server alike.

import CoteriePrimitives
import CoterieWire
import Foundation
import NIOCore

/// Session i has connection i to itself, sends a whole pipeline as one request, and waits for all its replies.
///
/// Every template must read what exists and write under conditions that hold. So the first failure or miss ends the workload.
package final class TemplateWorkload: LoadWorkload {
    package struct Plan: Decodable {
        package let `protocol`: LoadProtocol
        /// Each connection sends these in turn.
        let templates: [Template]
        /// Whether all templates of a turn use the same key and serial number.
        let sharesKey: Bool
        let pipeline: Int
        /// Follows each pipeline that has a write, has one reply, and does not count as a request.
        let afterWrites: Data?
        package let connections: Int
        let keys: Int
        /// For each server, the keys that its connections draw, as 32-bit numbers in the machine's byte order. Nil: all draw all.
        let ownKeys: [Data]?
        let elements: Int
        let firstSerial: Int
        /// Nil: every template is sent once for every key.
        package let seconds: Double?
    }

    /// A request without its frame.
    struct Template: Decodable {
        struct Hole: Decodable {
            enum Kind: String, Decodable {
                /// Ten digits each. `other` is a further key.
                case key, other, element, serial
                /// The serial number and its negative, as zigzag varints of five bytes.
                case rising, falling
            }

            let offset: Int
            let kind: Kind
        }

        let bytes: Data
        let holes: [Hole]
        let replies: Int
        let writes: Bool
        /// Where the causal context of the connection's last read goes.
        let contextOffset: Int?
    }

    private struct Session {
        var template: Int
        var key = 0
        var serial = 0
        /// With these, a node tells a native request from a repeated one, which it answers from memory.
        let origin = UInt64.random(in: 1 ... .max)
        var sequence: UInt64 = 0
    }

    package private(set) var requests = 0
    package private(set) var nextSerial: Int
    package private(set) var failure: LoadFailure?
    package private(set) var lastReply = Instant(nanoseconds: 0)
    private let plan: Plan
    private let ownKeys: [[UInt32]]
    private var sessions: [Session]
    /// By session. Empty if no template needs a context.
    private var contexts: [ByteBuffer] = []
    private var draws = SeededGenerator(seed: .random(in: .min ... .max))
    private var output = ByteBuffer()

    package init(_ plan: Plan) {
        (self.plan, nextSerial) = (plan, plan.firstSerial)
        ownKeys = (plan.ownKeys ?? []).map { $0.withUnsafeBytes { Array($0.bindMemory(to: UInt32.self)) } }
        sessions = (0 ..< plan.connections).map { Session(template: plan.sharesKey ? 0 : $0 % plan.templates.count) }
        if plan.templates.contains(where: { $0.contextOffset != nil }) { contexts = sessions.map { _ in ByteBuffer() } }
    }

    package func next(in number: Int, due: Instant) -> LoadStep {
        var (session, replies, writes) = (sessions[number], 0, false)
        let firstIncomplete = session.sequence + 1
        output.clear()
        for _ in 0 ..< plan.pipeline {
            guard failure == nil, let index = nextTemplate(&session, number) else { break }
            session.sequence += 1
            append(plan.templates[index], session, number, firstIncomplete: firstIncomplete)
            replies += plan.templates[index].replies
            writes = writes || plan.templates[index].writes
            requests += 1
        }
        sessions[number] = session
        if writes, let afterWrites = plan.afterWrites {
            afterWrites.withUnsafeBytes { _ = output.writeBytes($0) }
            replies += 1
        }
        return replies == 0
            ? .end : .send(LoadRequest(.rendered(output, replies: replies, writes: writes), route: number))
    }

    package func answered(_ reply: LoadReply, in session: Int, due: Instant, at now: Instant) -> LoadStep {
        lastReply = now
        if !contexts.isEmpty, let context = reply.wireContext { contexts[session] = context.detached }
        guard reply.failure != nil || reply.found == 0 else { return .done }
        failure = failure ?? reply.failure ?? LoadFailure("not_found", "a request found nothing")
        return .end
    }

    /// Also chooses the request's key and serial number.
    private func nextTemplate(_ session: inout Session, _ number: Int) -> Int? {
        let index: Int
        if plan.seconds == nil {
            guard requests < plan.keys * plan.templates.count else { return nil }
            (index, session.key) = requests.quotientAndRemainder(dividingBy: plan.keys)
        } else {
            index = session.template
            session.template = (index + 1) % plan.templates.count
            if plan.sharesKey, index > 0 { return index }
            session.key = randomKey(number)
        }
        session.serial = nextSerial
        nextSerial += 1
        return index
    }

    private func randomKey(_ session: Int) -> Int {
        guard !ownKeys.isEmpty else { return draws.below(plan.keys) }
        let own = ownKeys[session % ownKeys.count]
        return Int(own[draws.below(own.count)])
    }

    private func append(_ template: Template, _ session: Session, _ number: Int, firstIncomplete: UInt64) {
        var output = exchange(&self.output, with: ByteBuffer())
        let (start, headerBytes) = (output.writerIndex, plan.protocol == .native ? 12 : plan.protocol == .riak ? 4 : 0)
        output.writeRepeatingByte(0, count: headerBytes)
        let body = output.writerIndex
        template.bytes.withUnsafeBytes { _ = output.writeBytes($0) }
        output.withUnsafeMutableReadableBytes { bytes in
            for hole in template.holes { fill(hole.kind, in: bytes, at: body + hole.offset, session, number) }
        }
        if let offset = template.contextOffset { insert(contexts[number], at: body + offset, into: &output) }
        if plan.protocol == .native {
            output.write(atMost: 32) {
                $0.field(1, fixed64: session.origin)
                $0.field(2, varint: session.sequence)
                $0.field(13, varint: firstIncomplete)
            }
            output.setInteger(UInt32(Frame.version) << 24 | UInt32(MessageKind.request.rawValue) << 16, at: start + 8)
            let sum = output.withUnsafeReadableBytes { crc32(UnsafeRawBufferPointer(rebasing: $0[(start + 8)...])) }
            output.setInteger(sum, at: start + 4)
        }
        if headerBytes > 0 { output.setInteger(UInt32(output.writerIndex - body), at: start) }
        self.output = output
    }

    /// In a native request, all bytes from the index on are the fields of the put.
    private func insert(_ context: ByteBuffer, at index: Int, into output: inout ByteBuffer) {
        var rest = ByteBuffer(bytes: output.readableBytesView[index...])
        output.moveWriterIndex(to: index)
        switch plan.protocol {
        case .redis: break
        case .http: output.writeImmutableBuffer(context)
        case .riak: output.writeField(3, bytes: context)
        case .native:
            rest.writeField(2, bytes: context)
            return output.writeField(8, bytes: rest)
        }
        output.writeBuffer(&rest)
    }

    private func fill(
        _ kind: Template.Hole.Kind, in bytes: UnsafeMutableRawBufferPointer, at start: Int, _ session: Session,
        _ number: Int
    ) {
        // With this added, every number has ten digits and no leading zero, and five bytes as a varint.
        let base = 1_000_000_000
        func digits(_ value: Int) {
            var rest = base + value
            for index in (0 ..< 10).reversed() { (bytes[start + index], rest) = (0x30 + UInt8(rest % 10), rest / 10) }
        }
        func varint(_ value: Int) {
            for index in 0 ..< 5 { bytes[start + index] = UInt8(value >> (7 * index) & 0x7f) | (index < 4 ? 0x80 : 0) }
        }
        switch kind {
        case .key: digits(session.key)
        case .other: digits(randomKey(number))
        case .element: digits(draws.below(plan.elements))
        case .serial: digits(session.serial)
        case .rising: varint(2 * (base + session.serial))
        case .falling: varint(2 * (base + session.serial) - 1)
        }
    }
}
