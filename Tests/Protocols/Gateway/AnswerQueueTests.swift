// The order of commands and answers, against a model that looks at every command each time.

import CoteriePrimitives
import CoterieTransport
import CoterieWire
import NIOCore
import Testing

@testable import CoterieGateway

@Suite struct AnswerQueueTests {
    /// A command that is under way.
    private struct Command {
        let ticket: Ticket
        let keys: [ObjectKey]
        let isWrite: Bool
        var isAnswered = false
        var isReleased = false
        var holdsUpOrdered = false
    }

    private let budget = ByteBudget(limit: 1 << 20)

    private func makeQueue() -> AnswerQueue<Void, Ticket> {
        AnswerQueue(hold: ClientHold(budget: budget, limits: Limits()), maxPipelined: 16)
    }

    @Test func aRequestThatTouchesEverythingRunsAlone() {
        let key = Reach.key(KeyMark(ObjectKey(type: "t", bucket: "b", key: "k")), isWrite: false)
        var queue = makeQueue()
        var admitted: [[Bool]] = []
        for reach in [key, .everything] {
            let ticket = queue.begin(reach, ())
            admitted.append([queue.admits(key), queue.admits(.everything)])
            _ = queue.answer(ticket, ticket, bytes: 1)
            admitted.append([queue.admits(key), queue.admits(.everything)])
        }
        #expect(admitted == [[true, false], [true, true], [false, false], [true, true]])
    }

    @Test func requestsAndThenTheirAnswersCountAgainstTheBudget() {
        var queue = makeQueue()
        let tickets = [queue.begin(.nothing, (), bytes: 128 << 10), queue.begin(.nothing, ())]
        #expect(budget.usedBytes == 128 << 10)
        let fits = queue.answer(tickets[0], tickets[0], bytes: 512 << 10)
        #expect(fits && budget.usedBytes == 512 << 10)
        let fitsToo = queue.answer(tickets[1], tickets[1], bytes: 1 << 20)
        #expect(!fitsToo)
        while queue.next() != nil {}
        #expect(budget.usedBytes == 0)
    }

    @Test(arguments: 1 ... 40 as ClosedRange<UInt64>)
    func commandsWaitForThoseThatTouchTheirKeysAndNoOthers(seed: UInt64) {
        var draws = SeededGenerator(seed: seed)
        let keys = (0 ..< 4).map { ObjectKey(type: "t", bucket: "b", key: "\($0)") }
        var queue = makeQueue()
        var commands: [Command] = []
        for step in 0 ..< 400 {
            let chosen = keys.filter { _ in draws.chance(1, in: 3) }
            let isWrite = draws.chance(1, in: 2)
            let marks = chosen.map { KeyMark($0) }
            let reach: Reach = marks.count == 1 ? .key(marks[0], isWrite: isWrite) : .keys(marks, isWrite: isWrite)
            let isFree = !commands.contains { other in
                !other.isReleased && (other.isWrite || isWrite) && other.keys.contains(where: chosen.contains)
            }
            #expect(queue.admits(reach) == isFree, "step \(step)")
            let isBehindPlain = commands.contains { $0.holdsUpOrdered && !$0.isAnswered && chosen.contains($0.keys[0]) }
            #expect(queue.admitsOrdered(reach) == (isFree && !isBehindPlain), "step \(step)")
            if isFree, commands.count < 12 {
                commands.append(Command(ticket: queue.begin(reach, ()), keys: chosen, isWrite: isWrite))
            }
            let open = commands.indices.filter { !commands[$0].isAnswered }
            if let place = draws.pick(open) {
                if commands[place].keys.count == 1, !commands[place].isReleased, draws.chance(1, in: 3) {
                    queue.releaseToPlain(commands[place].ticket)
                    commands[place].holdsUpOrdered = true
                } else if draws.chance(1, in: 3) {
                    queue.release(commands[place].ticket)
                } else {
                    _ = queue.answer(commands[place].ticket, commands[place].ticket, bytes: 1)
                    commands[place].isAnswered = true
                }
                commands[place].isReleased = true
            }
            #expect(queue.isReady == (commands.first?.isAnswered ?? false))
            // Too high a count would do no harm that shows, but make reads slow for ever.
            #expect(queue.keys.heldWrites == commands.filter { $0.isWrite && !$0.isReleased }.flatMap(\.keys).count)
            guard draws.chance(1, in: 2) else { continue }
            while let (answer, _) = queue.next() {
                #expect(answer == commands.removeFirst().ticket)
            }
            #expect(queue.backlog(unreadBytes: 0, hasParsed: false).inProgress == commands.count)
        }
    }
}
