// The order of commands and answers, against a model that looks at every command each time.

import CoteriePrimitives
import NIOCore
import Testing

@testable import CoterieRESP

@Suite struct AnswerQueueTests {
    /// A command that is under way.
    private struct Command {
        let ticket: AnswerQueue.Ticket
        let keys: [ObjectKey]
        let isWrite: Bool
        var isAnswered = false
        var isReleased = false
    }

    @Test(arguments: 1 ... 40 as ClosedRange<UInt64>)
    func commandsWaitForThoseThatTouchTheirKeysAndNoOthers(seed: UInt64) {
        var draws = SeededGenerator(seed: seed)
        let keys = (0 ..< 4).map { ObjectKey(type: "t", bucket: "b", key: "\($0)") }
        var queue = AnswerQueue()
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
            if isFree, commands.count < 12 {
                commands.append(Command(ticket: queue.begin(reach, .two), keys: chosen, isWrite: isWrite))
            }
            let open = commands.indices.filter { !commands[$0].isAnswered }
            if let place = draws.pick(open) {
                if draws.chance(1, in: 3) {
                    queue.release(commands[place].ticket)
                } else {
                    queue.answer(commands[place].ticket, .integer(Int64(commands[place].ticket)))
                    commands[place].isAnswered = true
                }
                commands[place].isReleased = true
            }
            #expect(queue.isReady == (commands.first?.isAnswered ?? false))
            // Too high a count would do no harm that shows, but make reads slow for ever.
            #expect(queue.heldWrites == commands.filter { $0.isWrite && !$0.isReleased }.flatMap(\.keys).count)
            guard draws.chance(1, in: 2) else { continue }
            while let (answer, _) = queue.next() {
                let number: Int64? = if case .integer(let number) = answer { number } else { nil }
                #expect(number == Int64(commands.removeFirst().ticket))
            }
            #expect(queue.count == commands.count)
        }
    }
}
