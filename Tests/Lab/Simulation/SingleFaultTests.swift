// One fault, however long it lasts, costs only the requests of its first seconds: afterwards all succeed, nine of ten as fast as ever.
// The swarm cannot tell that, since under its heaps of faults any request may fail.

import CoterieClientMachine
import CoteriePrimitives
import CoterieStorage
import Testing

@testable import CoterieSimulation

@Suite struct SingleFaultTests {
    /// What befalls the last member.
    enum Trouble: CaseIterable {
        case killed, halted, wiped
        case cutFromOne, muteToOne, slowToOne, cutFromMembers, refusedByMembers, cutFromClients
        case slowDisk, hangingDisk, fullDisk, unreadableDisk

        func fault(among nodes: Int, during span: TimeSpan) -> Fault {
            let member = m(UInt32(nodes))
            let (last, others) = (ProcessName.member(member), (1 ..< nodes).map { ProcessName.member(m(UInt32($0))) })
            return switch self {
            case .killed: .kill(member, downFor: span)
            case .halted: .pause(member, during: span)
            case .wiped: .wipe(member, downFor: span)
            case .cutFromOne: .partition([last], [others[0]], breaks: false, during: span)
            case .muteToOne: .cut(from: [last], to: [others[0]], breaks: false, during: span)
            case .slowToOne: .slowLink(from: last, to: others[0], factor: 3_000, bytesPerSecond: 0, during: span)
            case .cutFromMembers: .partition([last], others, breaks: false, during: span)
            case .refusedByMembers: .partition([last], others, breaks: true, during: span)
            case .cutFromClients: .partition([last], [.client(0)], breaks: false, during: span)
            case .slowDisk: .slowDisk(member, factor: 200, during: span)
            case .hangingDisk: .slowDisk(member, factor: 10_000_000, during: span)
            case .fullDisk: .fullDisk(member, room: 0, during: span)
            case .unreadableDisk: .failingReads(member, permille: 1_000, during: span)
            }
        }

        /// Whether that member can still serve whoever asks at its own door.
        var leavesDoorOpen: Bool { ![.killed, .halted, .wiped, .cutFromMembers, .refusedByMembers].contains(self) }
    }

    /// A hundred requests a second, half of them by a client that knows the owners.
    private func plan(_ trouble: Trouble, nodes: Int) -> RunPlan {
        var plan = RunPlan.small(operations: .max / 2)
        plan.nodes = nodes
        plan.partitions = 16
        // What a client has saved up would hide for long what it has to repeat.
        plan.client.retryCapacity = 20
        // The rare long delay of a link that is slow would be a second fault.
        plan.network.delay.tailPermille = 0
        plan.disk.blockingReads = 500
        plan.storage.recentBytes = 0
        plan.workload.clients = 1
        plan.workload.sessionsPerClient = 100
        plan.workload.doorSessions = 500
        if !trouble.leavesDoorOpen { plan.workload.doors = nodes - 1 }
        plan.workload.thinkTime = .seconds(2)
        plan.workload.duration = .seconds(22)
        plan.workload.keysPerType = 200
        plan.workload.skewness = 0
        plan.workload.mix = .only(get: 30, put: 60)
        plan.workload.mix.blindDelete = 10
        return plan
    }

    @Test(arguments: Trouble.allCases, [3, 5]) func oneFaultSoonCostsNoRequest(_ trouble: Trouble, nodes: Int) throws {
        let world = try World(plan(trouble, nodes: nodes))
        world.begin()
        let start = world.stageBegan
        world.run(for: .seconds(3))
        world.faults.perform(trouble.fault(among: nodes, during: .seconds(14)))
        world.run(for: .seconds(22))
        // From its fifth second on; and while the member catches up.
        for stretch in [world.stretch(7, 17, since: start), world.stretch(17, 22, since: start)] {
            #expect(stretch.made > 300 && stretch.succeeded == stretch.made, "\(stretch)")
            #expect(stretch.latency(90) < 10, "\(stretch)")
        }
    }
}
