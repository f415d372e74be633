// The accumulators against their definition, for every order of answers that few replicas can give.

import CoteriePrimitives
import CoterieWire
import Testing

@testable import CoterieCoordinator

@Suite struct QuorumTests {
    /// All sequences of that many answers.
    private func sequences(_ choices: [Responder.Answer], _ count: Int) -> [[Responder.Answer]] {
        count == 0 ? [[]] : sequences(choices, count - 1).flatMap { head in choices.map { head + [$0] } }
    }

    @Test(arguments: 1 ... 4) func aWriteIsEnoughExactlyWhenEachClassIsMet(n: Int) {
        for w in 1 ... n {
            for pw in 0 ... n {
                for dw in 0 ... n {
                    for answers in sequences([.stored, .durable, .failed], n) { follow(n, w, pw, dw, answers) }
                }
            }
        }
    }

    private func follow(_ n: Int, _ w: Int, _ pw: Int, _ dw: Int, _ answers: [Responder.Answer]) {
        var quorum = WriteQuorum(asked: AskedQuorum(n: n, quorum: w, primary: pw, durable: dw))
        for (index, answer) in answers.enumerated() {
            let verdict = quorum.add(answer, role: .primary)
            let seen = answers[0 ... index]
            let stored = seen.count { $0 != .failed }
            let durable = seen.count { $0 == .durable }
            let left = n - index - 1
            let enough = stored >= max(w, pw) && durable >= dw
            let possible = stored + left >= max(w, pw) && durable + left >= dw
            #expect(
                verdict == (enough ? .enough : possible ? .waiting : .failed),
                "n=\(n) w=\(w) pw=\(pw) dw=\(dw) after \(Array(seen))")
        }
    }

    private func expect(
        _ quorum: inout WriteQuorum, _ answer: Responder.Answer, role: Responder.Role, _ verdict: Verdict
    ) {
        let found = quorum.add(answer, role: role)
        #expect(found == verdict)
    }

    private func expect(
        _ quorum: inout ReadQuorum, _ answer: Responder.Answer, role: Responder.Role, _ verdict: Verdict
    ) {
        quorum.add(answer, role: role)
        #expect(quorum.verdict == verdict)
    }

    @Test func fallbacksCountTowardsWAndNotTowardsPW() {
        var quorum = WriteQuorum(asked: AskedQuorum(n: 3, quorum: 2, primary: 2))
        quorum.expectFallback()
        expect(&quorum, .durable, role: .primary, .waiting)
        expect(&quorum, .durable, role: .fallback, .waiting)
        expect(&quorum, .durable, role: .primary, .enough)
    }

    @Test func nodeConfirmsMayAskForMoreThanW() {
        var quorum = WriteQuorum(asked: AskedQuorum(n: 3, quorum: 1, nodeConfirms: 2))
        expect(&quorum, .stored, role: .primary, .waiting)
        expect(&quorum, .stored, role: .primary, .enough)
    }

    @Test(arguments: 1 ... 4) func aReadIsEnoughExactlyWhenRAnswersCount(n: Int) {
        for r in 1 ... n {
            for pr in 0 ... n {
                for answers in sequences([.value, .notFound, .failed], n) {
                    var quorum = ReadQuorum(
                        asked: AskedQuorum(n: n, quorum: r, primary: pr), notfoundOK: true, basicQuorum: false)
                    for (index, answer) in answers.enumerated() {
                        quorum.add(answer, role: .primary)
                        let verdict = quorum.verdict
                        let met = answers[0 ... index].count { $0 != .failed }
                        let left = n - index - 1
                        let wanted = max(r, pr)
                        #expect(verdict == (met >= wanted ? .enough : met + left >= wanted ? .waiting : .failed))
                    }
                }
            }
        }
    }

    @Test func withoutNotfoundOKNotFoundIsBelievedOnlyOfAll() {
        var quorum = ReadQuorum(asked: AskedQuorum(n: 3, quorum: 2), notfoundOK: false, basicQuorum: false)
        expect(&quorum, .notFound, role: .primary, .waiting)
        expect(&quorum, .notFound, role: .primary, .waiting)
        expect(&quorum, .notFound, role: .primary, .enough)
        var late = ReadQuorum(asked: AskedQuorum(n: 3, quorum: 1), notfoundOK: false, basicQuorum: false)
        expect(&late, .notFound, role: .primary, .waiting)
        expect(&late, .notFound, role: .primary, .waiting)
        expect(&late, .value, role: .primary, .enough)
    }

    @Test func withBasicQuorumAMajorityOfNotFoundIsBelieved() {
        var quorum = ReadQuorum(asked: AskedQuorum(n: 3, quorum: 1), notfoundOK: false, basicQuorum: true)
        expect(&quorum, .notFound, role: .primary, .waiting)
        expect(&quorum, .notFound, role: .primary, .enough)
    }
}
