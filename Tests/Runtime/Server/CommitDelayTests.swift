// Which writes wait for each other, under loads in virtual time.

import CoteriePrimitives
import Testing

@testable import CoterieServer

@Suite struct CommitDelayTests {
    /// A node whose commits take 0.4 ms, in steps of 10 µs.
    private struct Node {
        var delay = CommitDelay(longest: .milliseconds(1))
        var now = Instant(nanoseconds: 1_000_000_000)
        var random = SeededGenerator(seed: 1)
        var gathered: [Instant] = []
        var answerTimes: [Instant] = []
        var underWay: Int { gathered.count + answerTimes.count }

        /// Of the last `run`.
        var commits: [Int] = []
        var longestWait = TimeSpan.zero
        var hasSlept = false

        mutating func write() {
            delay.gather()
            gathered.append(now)
        }

        /// A second of the load, after one in which the node has got to know it.
        mutating func run(_ load: (inout Node) -> Void) {
            for _ in 1 ... 2 {
                (commits, longestWait, hasSlept) = ([], .zero, false)
                for _ in 0 ..< 100_000 { step(load) }
            }
        }

        mutating func step(_ load: (inout Node) -> Void) {
            now = now + .microseconds(10)
            while let first = answerTimes.first, first <= now { answerTimes.removeFirst() }
            load(&self)
            if delay.maySleep(at: now, underWay: underWay) {
                hasSlept = true
                #expect(answerTimes.isEmpty, "an acknowledgement would lie unread")
            }
            if delay.isGathering, now < delay.due { return }
            delay.tickEnded(at: now, underWay: underWay)
            guard let first = gathered.first else { return }
            longestWait = max(longestWait, now - first)
            commits.append(gathered.count)
            answerTimes += repeatElement(now + .microseconds(400), count: gathered.count)
            gathered = []
        }
    }

    private func arrivals(perSecond rate: Int, reads: Int = 0) -> (inout Node) -> Void {
        { node in
            if node.random.chance(rate, in: 100_000) { node.write() }
            if node.random.chance(reads, in: 100_000) { node.delay.hurry() }
        }
    }

    private func clients(_ count: Int) -> (inout Node) -> Void { { if $0.underWay < count { $0.write() } } }

    @Test func writesThatComeFastShareOneCommitInEachDelay() {
        var node = Node()
        node.run(arrivals(perSecond: 10_000))
        #expect(node.commits.count <= 1_000 && node.hasSlept)
        #expect(node.longestWait <= .milliseconds(1))
    }

    @Test(arguments: [(2_000, 0), (10_000, 1_000)]) func noneWaitsWhereTheyAreFewOrAmongReads(writes: Int, reads: Int) {
        var node = Node()
        node.run(arrivals(perSecond: 10_000))
        node.run(arrivals(perSecond: writes, reads: reads))
        #expect(node.longestWait == .zero && !node.hasSlept)
    }

    @Test(arguments: [1, 4, 15]) func fewClientsThatWaitForTheirAnswersAreNotHeldUp(count: Int) {
        var node = Node()
        node.run(arrivals(perSecond: 10_000))
        node.run(clients(count))
        #expect(node.longestWait == .zero && !node.hasSlept)
    }

    @Test func manyAreCommittedInTwoHalves() {
        var node = Node()
        node.run(clients(30))
        #expect(Set(node.commits) == [15] && !node.hasSlept)
    }

    @Test func anythingElseEndsTheWaitAndNoWriteWaitsAfterAPause() {
        var node = Node()
        node.run(arrivals(perSecond: 10_000))
        for _ in 0 ..< 100 where node.gathered.isEmpty { node.step { $0.write() } }
        #expect(!node.gathered.isEmpty)
        node.step { $0.delay.hurry() }
        #expect(node.gathered.isEmpty)
        node.now = node.now + .milliseconds(1)
        node.step { $0.write() }
        #expect(node.gathered.isEmpty)
    }

    @Test func itCanBeSwitchedOff() {
        var node = Node(delay: CommitDelay(longest: .zero))
        node.run(arrivals(perSecond: 10_000))
        #expect(node.delay.load == .other && node.longestWait == .zero && !node.hasSlept)
    }
}
