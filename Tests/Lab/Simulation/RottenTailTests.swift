// Rot of a log's last write cannot be told from a write that was never finished. So a vote or a layout that others rely on is never
// the last write: three machines on the log engine, and when one tells of it every byte of what it has written goes bad in turn.

import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieSimulation
import CoterieStorage
import CoterieWire
import NIOCore
import Testing

@Suite struct RottenTailTests {
    private struct Voter {
        let member: MemberNumber
        let disk: SimulatedDisk
        let engine: LogEngine
        let machine: NodeMachine
    }

    /// Nodes whose messages and disks take no time.
    private final class Cluster {
        let layout: Layout
        private(set) var voters: [MemberNumber: Voter] = [:]
        private var inputs: [(Input, to: MemberNumber)] = []

        init(durability: Durability) throws {
            let members = (1 ... 3).map {
                Member(
                    number: MemberNumber(UInt32($0)), name: "n\($0)", zone: "z",
                    peer: Endpoint(host: "127.0.0.1", port: 7100 + $0),
                    http: Endpoint(host: "127.0.0.1", port: 8100 + $0))
            }
            layout = try Layout(first: ClusterDefinition(name: "test", partitions: 16, replicas: 3, members: members))
            var settings = ReplicationSettings()
            settings.durability = durability
            for member in members.map(\.number) {
                let disk = SimulatedDisk(seed: 1)
                let engine = try LogEngine.open(disk: disk, settings: .init())
                let birth = NodeMachine.Configuration(
                    member: member, nonce: UInt64(member.rawValue), layout: layout, settings: settings)
                voters[member] = Voter(
                    member: member, disk: disk, engine: engine, machine: NodeMachine(birth, engine: engine))
                feed(.start, to: member)
            }
            for member in members.map(\.number) {
                for other in members.map(\.number) where other != member {
                    feed(
                        .memberConnected(other, nonce: UInt64(other.rawValue)),
                        to: member)
                }
            }
        }

        func feed(_ input: Input, to member: MemberNumber) { inputs.append((input, member)) }

        /// Returns what is proposed, once all serve.
        func proposeAnotherLayout() throws -> Layout {
            try settle()
            let next = try layout.changing(
                bucketTypes: layout.bucketTypes + [BucketType(name: "wishes", n: 3, kind: .set)])
            feed(.propose(ReplyToken(rawValue: 1), next), to: MemberNumber(1))
            return next
        }

        /// Until nothing is on its way. `sends` sees each message at the moment at which it leaves.
        func settle(sends: (Voter, Message) throws -> Void = { _, _ in }) throws {
            let now = Now(
                monotonic: Instant(nanoseconds: 1_000_000_000), wall: WallTime(milliseconds: 1_700_000_000_000))
            while !inputs.isEmpty {
                let (input, member) = inputs.removeFirst()
                let voter = voters[member]!
                var effects = Effects()
                voter.machine.handle(input, at: now, into: &effects)
                voter.machine.handle(.tickEnded, at: now, into: &effects)
                while let effect = effects.next() {
                    switch effect {
                    case .send(let message, let other), .sendPatiently(let message, let other):
                        try sends(voter, message)
                        feed(.peer(message, from: member), to: other)
                    case .disk(let work): feed(.disk(work.perform(on: voter.disk)), to: member)
                    default: break
                    }
                }
            }
        }
    }

    /// The places at which one flipped bit and a loss of power leave a store that has forgotten that record, and does not know it.
    private func placesOfSilentLoss(of name: String, _ voter: Voter) throws -> [Int] {
        let record = try #require(voter.engine.metadata(name))
        let files = try voter.disk.list()
        try #require(files.count == 1)
        let durable = try #require(voter.disk.content(of: files[0])).prefix(voter.disk.fsyncedLength(of: files[0]))
        return try durable.indices.filter { place in
            let disk = SimulatedDisk(seed: UInt64(place))
            disk.place(Array(durable), in: files[0])
            disk.rot(files[0], at: place)
            do {
                let engine = try LogEngine.open(disk: disk, settings: .init())
                return !engine.openingReport.hasUnknownLosses && engine.metadata(name) != record
            } catch StorageOpenError.corruptMetadata {
                return false
            }
        }
    }

    @Test(arguments: [Durability.fsync, .os])
    func aVoterRemembersWhatItHasToldOrKnowsThatItHasForgotten(durability: Durability) throws {
        let cluster = try Cluster(durability: durability)
        let next = try cluster.proposeAnotherLayout()
        var told: [MessageKind] = []
        try cluster.settle { voter, message in
            guard [.promised, .accepted].contains(message.kind), !told.contains(message.kind) else { return }
            told.append(message.kind)
            let places = try placesOfSilentLoss(of: "votes", voter)
            #expect(places.isEmpty, "\(message.kind)")
        }
        #expect(told == [.promised, .accepted])
        #expect(cluster.voters.values.allSatisfy { $0.machine.layout.epoch == next.epoch })
    }

    @Test(arguments: [Durability.fsync, .os])
    func aNodeThatHasStoppedRemembersItsLastWriteOrKnowsThatItHasForgotten(durability: Durability) throws {
        let cluster = try Cluster(durability: durability)
        try cluster.settle()
        let voter = try #require(cluster.voters[MemberNumber(1)])
        try voter.engine.apply(Batch(metadata: [MetadataChange(name: "last", value: ByteBuffer(string: "word"))]))
        cluster.feed(.stop, to: voter.member)
        try cluster.settle()
        #expect(try placesOfSilentLoss(of: "last", voter).isEmpty)
    }

    /// A new owner's fence falls at the former one's first word under the version: that one must not serve under the older one again.
    @Test(arguments: [Durability.fsync, .os])
    func aMemberRemembersTheLayoutUnderWhichItHasSpokenOrKnowsThatItHasForgotten(durability: Durability) throws {
        let cluster = try Cluster(durability: durability)
        let next = try cluster.proposeAnotherLayout()
        var spoken: Set<MemberNumber> = []
        try cluster.settle { voter, message in
            guard voter.machine.layout.epoch == next.epoch, spoken.insert(voter.member).inserted else { return }
            let places = try placesOfSilentLoss(of: "layout", voter)
            #expect(places.isEmpty, "\(message.kind) of \(voter.member)")
        }
        #expect(spoken.count == 3)
    }
}
