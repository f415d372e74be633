// Several nodes' keepers over one store: the four rules of AccountsKeeper.swift.

import CoterieTestSupport
import CoterieAccess
import CoterieFakeNode
import CoterieGateway
import CoteriePrimitives
import CoterieWire
import Synchronization
import Testing

@Suite struct AccountsKeeperTests {
    private let store = FakeNode()
    private let seed: AdminSeed

    init() throws { seed = AdminSeed(user: "root", password: try PasswordHash(of: "first password", cost: 4)) }

    private func node(saved: Accounts? = nil, seed: AdminSeed? = nil) -> (
        keeper: AccountsKeeper, control: AccessControl
    ) {
        let logger = LogLines().logger
        let control = AccessControl(policy: AccessControl.Policy(), logger: logger)
        return (
            AccountsKeeper(node: store, control: control, saved: saved, logger: logger, seed: { seed }, save: { $1() }),
            control
        )
    }

    @Test func changesAtSeveralNodesAtOnceAreAllKept() async throws {
        let keepers = (1 ... 3).map { _ in node(seed: seed).keeper }
        try await withThrowingDiscardingTaskGroup { group in
            for number in 0 ..< 12 {
                group.addTask { _ = try await keepers[number % 3].apply(.add(seed.password, []), to: "u\(number)") }
            }
        }
        let accounts = try await node().keeper.current()
        #expect(accounts.users.count == 13 && accounts.version == 13)
    }

    @Test func aSeedIsUsedOnceAndANewOneRestoresTheAdministrator() async throws {
        let changed = try PasswordHash(of: "second password", cost: 4)
        _ = try await node(seed: seed).keeper.apply(.password(changed), to: "root")
        #expect(try await node(seed: seed).keeper.current().users["root"]?.password == changed)
        let new = AdminSeed(user: "root", password: try PasswordHash(of: "third password", cost: 4))
        #expect(try await node(seed: new).keeper.current().users["root"]?.password == new.password)
    }

    @Test func aNodeWithoutAQuorumDoesNotBelieveItsSeed() async throws {
        let (keeper, control) = node(seed: seed)
        store.state.withLock { $0.reachable = 1 }
        await #expect(throws: Failure.self) { try await keeper.current() }
        #expect(control.accounts == nil)
    }

    @Test func aSavedCopyCountsOnlyWithoutAQuorum() async throws {
        let first = node(seed: seed).keeper
        let old = try await first.apply(.add(seed.password, []), to: "gone")
        _ = try await first.apply(.remove, to: "gone")
        for (reachable, expected) in [(3, ["root"]), (1, ["gone", "root"])] {
            store.state.withLock { ($0.reachable, $0.receivers) = (reachable, []) }
            let (keeper, control) = node(saved: old)
            let running = Task { await keeper.run() }
            #expect(await eventually { control.accounts != nil })
            #expect(control.accounts?.users.keys.sorted() == expected)
            running.cancel()
        }
    }

    @Test func aNodeWithoutAQuorumLearnsOfARemovalFromAnyMember() async throws {
        let first = node(seed: seed).keeper
        let old = try await first.apply(.add(seed.password, []), to: "gone")
        let new = try await first.apply(.remove, to: "gone")
        store.state.withLock { $0.reachable = 1 }
        let (keeper, control) = node(saved: old)
        let running = Task { await keeper.run() }
        #expect(await eventually { control.accounts != nil })
        #expect(control.accounts == new)
        running.cancel()
        withExtendedLifetime(first) {}
    }

    @Test func usersThatTheStoreHasLostAreWrittenBack() async throws {
        let first = node(seed: seed).keeper
        let known = try await first.apply(.add(seed.password, []), to: "kept")
        store.state.withLock { $0.objects = [:] }
        #expect(try await first.current() == known)
        #expect(try await node().keeper.current() == known)
    }
}
