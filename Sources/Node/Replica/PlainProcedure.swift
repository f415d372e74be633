// A procedure as a plain write: it sees its own key, and may make one change. One that wants more is sent back, to come again as an
// ordered command.

import CoterieCausality
import CoterieControl
import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// Runs a procedure over one object.
struct PlainProcedure {
    enum Outcome {
        case changes(TypeChange, answer: ByteBuffer)
        case answers(ByteBuffer)
        case halts(TypeFault)
    }

    private let view: ClusterView

    init(_ view: ClusterView) { self.view = view }

    func run(_ procedure: Procedure, of intent: WriteIntent, over local: CausalObject, _ occasion: Occasion)
        throws(Failure) -> Outcome
    {
        guard let runner = view.node.procedures else { throw ClusterView.noProcedures }
        let terms = view.terms(of: intent.key, in: intent.group, occasion)
        let first = Dot(occasion.minter, local.context[occasion.minter] + 1)
        let space = MemorySpace([local], of: [intent.key], terms, .oneChange, first: first)
        do throws(ProcedureHalt) {
            let result = try runner.run(procedure, isWrite: true, in: space)
            guard let change = space.lastChange, !result.isVoid else { return .answers(result.answer) }
            return .changes(change, answer: result.answer)
        } catch {
            switch error {
            case .needsHolder, .stalled, .refused: return .answers(runner.needsHolder)
            case .needsClock: return .halts(.elsewhere(ClusterView.unconfirmedClock.message))
            case .fault(let fault): return .halts(fault)
            }
        }
    }
}

extension ClusterView {
    package static let noProcedures = Failure(.badRequest, "this node runs no procedures")

    package func terms(of key: ObjectKey, in group: Group, _ occasion: Occasion) -> SpaceTerms {
        var terms = SpaceTerms(home: key, partition: group.partition, occasion: occasion, within: node.limits)
        (terms.isClockAgreed, terms.round) = (isClockAgreed, rounds.current)
        terms.isWatched = properties.feedChanges > 0 && properties.feed(of: key.prefixes.bucket)?.isOn == true
        return terms
    }
}
