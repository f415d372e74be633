// One client in a closed loop: it sends a pipeline, and waits for all its replies.

import Foundation

/// The numbers that all clients of a run draw from.
final class Numbers {
    var serial: Int
    /// How many pairs of key and template have been sent, where each is sent once.
    var position = 0
    private var state = UInt64.random(in: 1 ... .max)

    init(firstSerial: Int) { serial = firstSerial }

    /// xorshift64: the system's generator would cost a system call.
    func random(below bound: Int) -> Int {
        state ^= state << 13
        state ^= state >> 7
        state ^= state << 17
        return Int(state.multipliedFullWidth(by: UInt64(bound)).high)
    }
}

final class Client {
    let connection: Connection
    private(set) var missingReplies: Int
    private let plan: Plan
    private let numbers: Numbers
    private let ownKeys: [UInt32]?
    private var turn: Int
    private var (key, serial) = (0, 0)
    private var id = RequestID()
    private var context: [UInt8] = []
    private let keepsContext: Bool

    init(number: Int, of plan: Plan, numbers: Numbers) throws {
        let node = plan.nodes[number % plan.nodes.count]
        (self.plan, self.numbers) = (plan, numbers)
        connection = try Connection(port: node.port)
        connection.output += plan.greeting
        missingReplies = plan.greetingReplies
        ownKeys = node.keys?.withUnsafeBytes { Array($0.bindMemory(to: UInt32.self)) }
        turn = plan.sharesKey ? 0 : number % plan.templates.count
        keepsContext = plan.templates.contains { $0.contextOffset != nil }
    }

    /// Returns how many requests it has sent.
    func sendPipeline() throws -> Int {
        var (count, hasWrite) = (0, false)
        id.firstIncomplete = id.sequence + 1
        while count < plan.pipeline, let index = nextTemplate() {
            append(plan.templates[index], to: &connection.output)
            hasWrite = hasWrite || plan.templates[index].writes
            count += 1
        }
        if hasWrite, let afterWrites = plan.afterWrites {
            connection.output += afterWrites
            missingReplies += 1
        }
        try connection.flush()
        return count
    }

    func takeReplies() throws {
        while let reply = try connection.nextReply(in: plan.wire) {
            if keepsContext, let range = reply.context { context = Array(connection.received[range]) }
            if reply.counts { missingReplies -= 1 }
            connection.consume(reply.length)
        }
        guard missingReplies >= 0 else { throw Failure("more replies than requests") }
    }

    /// Also chooses the request's key and serial number.
    private func nextTemplate() -> Int? {
        let index: Int
        if plan.seconds == nil {
            guard numbers.position < plan.keys * plan.templates.count else { return nil }
            (index, key) = numbers.position.quotientAndRemainder(dividingBy: plan.keys)
            numbers.position += 1
        } else {
            index = turn
            turn = (turn + 1) % plan.templates.count
            if plan.sharesKey, index > 0 { return index }
            key = randomKey()
        }
        serial = numbers.serial
        numbers.serial += 1
        return index
    }

    private func randomKey() -> Int {
        guard let ownKeys else { return numbers.random(below: plan.keys) }
        return Int(ownKeys[numbers.random(below: ownKeys.count)])
    }

    private func append(_ template: Template, to out: inout [UInt8]) {
        let start = out.count
        out += repeatElement(0, count: plan.wire.headerBytes)
        let body = out.count
        template.bytes.withUnsafeBytes { out += $0 }
        out.withUnsafeMutableBufferPointer {
            for hole in template.holes { fill(hole.kind, at: $0.baseAddress! + body + hole.offset) }
        }
        if let offset = template.contextOffset { plan.wire.insert(context: context, at: body + offset, into: &out) }
        id.sequence += 1
        plan.wire.finish(from: start, id: id, in: &out)
        missingReplies += template.replies
    }

    private func fill(_ kind: Template.Kind, at hole: UnsafeMutablePointer<UInt8>) {
        // With this added, every number has ten digits and no leading zero, and five bytes as a varint.
        let base = 1_000_000_000
        func digits(_ number: Int) {
            var rest = base + number
            for index in (0 ..< 10).reversed() { (hole[index], rest) = (0x30 + UInt8(rest % 10), rest / 10) }
        }
        func varint(_ number: Int) {
            for index in 0 ..< 5 { hole[index] = UInt8(number >> (7 * index) & 0x7f) | (index < 4 ? 0x80 : 0) }
        }
        switch kind {
        case .key: digits(key)
        case .other: digits(randomKey())
        case .element: digits(numbers.random(below: plan.elements))
        case .serial: digits(serial)
        case .rising: varint(2 * (base + serial))
        case .falling: varint(2 * (base + serial) - 1)
        }
    }
}
