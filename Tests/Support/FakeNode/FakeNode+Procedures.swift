// Procedures, as a holder or the minter of a plain write runs them.

import CoterieCausality
import CoteriePrimitives
import CoterieRedisCommands
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

extension FakeNode {
    /// Nil if the request has no procedure, or is a read that is not ordered.
    func run(procedureOf request: ClientRequest, _ type: BucketType, _ receipt: Receipt, _ state: inout State)
        -> ClientReply?
    {
        guard let procedure = request.options.procedure else { return nil }
        let (options, isWrite) = (request.options, request.operation.isWrite)
        var isOrdered = options.ordered == .all || options.ordered != .off && options.decidesWrite
        if case .update(let route, _, _) = request.operation { isOrdered = self.isOrdered(route, options, type) }
        guard isOrdered || isWrite else { return nil }
        let plain = ReplicaID(member: member, incarnation: Self.incarnation)
        let first = Dot(isOrdered ? plain.ordered : plain, state.nextCounter)
        var terms = SpaceTerms(
            home: request.key, partition: layout.partition(for: request.key),
            occasion: Occasion(minter: first.replica, now: WallTime(milliseconds: state.clock)), within: limits)
        (terms.isClockAgreed, terms.round) = (state.isClockAgreed, state.round)
        let objects = isOrdered ? state.objects : [request.key: state.objects[request.key] ?? CausalObject()]
        let space = MemorySpace(
            objects, terms, isOrdered ? .all : .oneChange, first: first, areTogether: layout.areTogether)
        let runner = RedisRunner(scripts: state.scripts?())
        let result: ProcedureResult
        do throws(ProcedureHalt) {
            result = try runner.run(procedure, isWrite: isWrite, in: space)
        } catch {
            if case .needsClock = error {
                return failed(.notInSync, "the command involves a TTL, and the clock is not confirmed")
            }
            guard case .needsHolder = error else { return failed(.badOperation, "\(error)") }
            result = ProcedureResult(runner.needsHolder, isVoid: true)
        }
        var receipt = receipt
        if !result.isVoid, space.nextDot != first {
            state.objects.merge(space.objects) { $1 }
            (state.nextCounter, receipt.written) = (
                space.nextDot.counter, Dot(first.replica, space.nextDot.counter - 1)
            )
        }
        if isWrite { state.clock += 1250 }
        if isOrdered { state.position += isWrite ? 1 : 0 }
        receipt.position = isOrdered ? state.position : nil
        return ClientReply(
            result: isWrite ? .stored(context: VersionVector(), object: nil) : .object(CausalObject()),
            receipt: receipt,
            answer: result.answer)
    }
}
