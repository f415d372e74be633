// The engine and its workloads against a client whose answers the test decides.

import CoteriePrimitives
import CoterieTypes
import CoterieWire
import Foundation
import Histogram
import NIOCore
import NIOPosix
import Testing

@testable import CoterieLoad

@Suite struct LoadTests {
    private final class Scripted: LoadClient, @unchecked Sendable {
        let eventLoop = MultiThreadedEventLoopGroup.singleton.next()
        let status = LoadClientStatus.connected
        var answer: (LoadRequest) -> LoadReply = { _ in LoadReply() }
        var submitted = 0

        func submit(_ request: consuming LoadRequest, tag: Int, to receiver: any LoadReceiver) {
            submitted += 1
            let reply = answer(request)
            eventLoop.assumeIsolated().execute { receiver.answered(tag, reply) }
        }

        func close() async {}
    }

    private let client = Scripted()
    private let keys = KeySpace(count: 5, type: "lww", bucket: "b")
    private let refusal = LoadFailure("busy", "later")

    @Test(arguments: [Load.Arrival.closed(sessions: 8), .open(rate: 100_000, burst: 4)])
    func aCountedLoadSendsExactlyItsCount(_ arrival: Load.Arrival) async {
        let record = await Load(SequenceWorkload(0...) { _, _ in .get(keys[0]) }, through: client, arrival: arrival)
            .run(count: 21)
        #expect((client.submitted, record.requests, record.succeeded) == (21, 21, 21))
    }

    @Test func eachAnswerIsInOneInterval() async {
        let load = Load(
            SequenceWorkload(0 ..< 7) { _, _ in .get(keys[0]) }, through: client, arrival: .closed(sessions: 2))
        await load.run()
        let counts = await [load.takeInterval().succeeded, load.takeInterval().succeeded]
        #expect(counts == [7, 0])
    }

    /// The first request blocks the generator for 100 ms. All 50 are due in its first microsecond or so, and are answered at once.
    @Test func anOpenLoopCountsLatencyFromTheTimeThatARequestWasDue() async {
        client.answer = { [client] _ in
            if client.submitted == 1 { usleep(100_000) }
            return LoadReply()
        }
        let reads = SequenceWorkload(0 ..< 50) { _, _ in .get(keys[0]) }
        let record = await Load(reads, through: client, arrival: .open(rate: 1e8)).run()
        #expect(record.succeeded == 50 && record.reads.valueAtPercentile(0) > 99_000_000)
    }

    @Test(arguments: [3, 2]) func aFailedTurnIsRepeatedWhileRetriesAreLeft(retries: Int) async {
        client.answer = { [client] _ in LoadReply(failure: client.submitted <= 3 ? refusal : nil) }
        var numbers: [Int] = []
        let fill = SequenceWorkload(0 ..< 2, retries: retries) { number, _ in
            numbers.append(number)
            return .delete(keys[number])
        }
        let record = await Load(fill, through: client, arrival: .closed(sessions: 1)).run()
        #expect(numbers == (retries == 3 ? [0, 0, 0, 0, 1] : [0, 0, 0]))
        #expect(fill.failure == (retries == 3 ? nil : refusal) && record.errors["busy"]?.count == 3)
    }

    @Test(arguments: [false, true]) func theLedgerFindsAStoreThatDropsWrites(drops: Bool) async throws {
        var stored: [ObjectKey: ByteBuffer] = [:]
        client.answer = { request in
            var reply = LoadReply()
            guard case .object(let asked) = request.body else { return reply }
            if case .put(let content, _, _) = asked.operation {
                if !drops || asked.key != keys[3] || stored[asked.key] == nil { stored[asked.key] = content.value }
            } else {
                reply.value = stored[asked.key]
            }
            return reply
        }
        let ledger = LedgerWorkload(keys)
        await Load(ledger, through: client, arrival: .closed(sessions: 1)).run(count: 30)
        #expect(ledger.acknowledgedKeys == 5 && ledger.staleReads == (drops ? 1 : 0))
        let lost = try await ledger.lostWrites(through: client, options: RequestOptions())
        #expect(lost == (drops ? ["\(keys[3]): 3 acknowledged, 1 read"] : []))
    }

    @Test(arguments: [1, 0]) func templatesAreFilledAndAMissEndsThem(found: Int) async throws {
        let plan = """
            {"protocol": "redis", "sharesKey": false, "pipeline": 2, "connections": 1, "keys": 3, "elements": 1,
             "firstSerial": 0, "afterWrites": "\(Data("W".utf8).base64EncodedString())", "templates": [{"replies": 1,
             "bytes": "\(Data("<..........>".utf8).base64EncodedString())", "writes": true,
             "holes": [{"offset": 1, "kind": "key"}]}]}
            """
        var sent: [String] = []
        client.answer = { request in
            if case .rendered(let bytes, let replies, _) = request.body {
                sent.append("\(String(buffer: bytes)) \(replies)")
            }
            return LoadReply(found: found)
        }
        let workload = TemplateWorkload(try JSONDecoder().decode(TemplateWorkload.Plan.self, from: Data(plan.utf8)))
        await Load(workload, through: client, arrival: .closed(sessions: 1)).run()
        #expect(sent == Array(["<1000000000><1000000001>W 3", "<1000000002>W 2"].prefix(found + 1)))
        #expect((workload.failure == nil) == (found == 1))
    }
}
