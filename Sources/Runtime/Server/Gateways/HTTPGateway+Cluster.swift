// Changes of the cluster, for `/admin`.

import CoterieHTTP
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieWire
import NIOCore

extension HTTPGateway {
    func stagedChanges() async -> [StagedChange] {
        await withCheckedContinuation { done in
            core.eventLoop.execute { [core] in done.resume(returning: core.stagedChanges) }
        }
    }

    func stage(_ change: StagedChange) async -> Failure? { await failure { [core] in core.stage(.stage(change), $0) } }

    func unstage(_ node: String?) async -> Failure? { await failure { [core] in core.stage(.clear(node), $0) } }

    func propose(_ layout: Layout) async -> Failure? { await failure { [core] in core.propose(layout, $0) } }

    func recover(without lost: [MemberNumber]) async -> Failure? {
        await failure { [core] in core.recover(without: lost, $0) }
    }

    func lostRecords() async -> [ObjectKey] {
        await withCheckedContinuation { done in
            core.eventLoop.execute { [core] in done.resume(returning: core.lostRecords) }
        }
    }

    func writeOff(_ key: ObjectKey) async -> Failure? { await failure { [core] in core.writeOff(key, $0) } }

    func suspendedGroups() async -> Int {
        await withCheckedContinuation { done in
            core.eventLoop.execute { [core] in done.resume(returning: core.suspendedGroups) }
        }
    }

    func resumeOrdering() async -> Failure? { await failure { [core] in core.resumeOrdering($0) } }

    func setBackgroundRate(_ change: BackgroundRateDescription) async -> BackgroundRateDescription {
        await withCheckedContinuation { done in
            core.eventLoop.execute { [core] in
                var rate = core.backgroundRate
                rate.operationsPerSecond = change.operationsPerSecond ?? rate.operationsPerSecond
                rate.bytesPerSecond = change.bytesPerSecond ?? rate.bytesPerSecond
                if rate != core.backgroundRate { core.setBackgroundRate(rate) }
                done.resume(
                    returning: BackgroundRateDescription(
                        operationsPerSecond: rate.operationsPerSecond, bytesPerSecond: rate.bytesPerSecond))
            }
        }
    }

    /// Asks the node on its event loop; nil where it has done what it was asked.
    private func failure(
        of ask: @escaping @Sendable (@escaping @Sendable (ClientReply) -> Void) -> Void
    ) async -> Failure? {
        let reply = await withCheckedContinuation { done in
            core.eventLoop.execute { ask { done.resume(returning: $0) } }
        }
        return reply.result.failure
    }
}
