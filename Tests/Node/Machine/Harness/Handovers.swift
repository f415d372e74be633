// Words for tests of slots that are handed over.

import CoterieCausality
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore
import Testing

/// The key "k" with three owners, whose first slot goes to another member: of several to the one that shares least with its owner.
struct Handover {
    let cluster: TestCluster
    let partition: PartitionIndex
    /// The three owners, that of the moved slot first.
    let owner: Int
    let second: Int
    let third: Int
    let successor: Int

    init(
        nodes: Int = 4, without omitted: OmittedRule? = nil, types: [BucketType]? = nil,
        _ change: (inout ReplicationSettings) -> Void = { _ in }
    ) throws {
        var settings = ReplicationSettings()
        settings.scrubInterval = .zero
        settings.omitted = omitted
        change(&settings)
        cluster = try TestCluster(nodes: nodes, settings: settings, types: types)
        cluster.decidesByHand = true
        partition = cluster.layout.partition(for: key("k"))
        let owners = cluster.layout.slots(of: partition).map { Int($0.rawValue) }
        (owner, second, third) = (owners[0], owners[1], owners[2])
        let layout = cluster.layout
        let partners = layout.partitions.map { layout.slots(of: $0).map { Int($0.rawValue) } }
            .filter { $0.contains(owners[0]) }.joined()
        func shared(_ number: Int) -> Int { partners.count { $0 == number } }
        successor = (1 ... nodes).filter { !owners.contains($0) }.min { shared($0) < shared($1) }!
    }

    /// The version in which the slot is under way, as the second owner hears it first.
    func begin() throws {
        try decide()
        cluster.settle()
    }

    /// The same, and nothing has followed from it yet.
    func decide(at number: Int? = nil) throws {
        let move = SlotMove(partition: partition, slot: 0, to: MemberNumber(UInt32(successor)))
        cluster.decide(try cluster.layout.beginning([move], members: cluster.layout.members), at: number ?? second)
    }

    /// The owner dies, and a version declares it lost and moves its slot. Nothing has followed from that yet.
    func beginWithoutOwner() throws {
        cluster.kill(owner)
        var members = cluster.layout.members
        let place = try #require(members.firstIndex { Int($0.number.rawValue) == owner })
        members[place].standing = .lost
        let move = SlotMove(partition: partition, slot: 0, to: MemberNumber(UInt32(successor)))
        cluster.decide(try cluster.layout.beginning([move], members: members), at: second)
    }

    /// The version in which the successor owns the slot; whoever proposes it must have seen that it may.
    func finalise(at number: Int) {
        #expect(status(number).mayBeFinalised, "\(status(number))")
        cluster.decide(cluster.layout.finalising(), at: number)
        cluster.settle()
    }

    /// The owner has recorded that its successor has everything; of a write to "k" nobody else knows.
    static func completeWithTheOnlyCopy() throws -> Handover {
        let handover = try Handover()
        let cluster = handover.cluster
        cluster.swallow { message, _, _ in message.isStore || message.isOfAntiEntropy }
        #expect(handover.write(handover.owner, "v", w: 1).isStored)
        try handover.begin()
        cluster.pass(.seconds(3))
        #expect(handover.status(handover.second).mayBeFinalised)
        return handover
    }

    /// A write to another key of the slot finds that the successor cannot read its record. Returns that key.
    @discardableResult
    func rotAtTheSuccessor() throws -> String {
        let name = try #require(names(among: 200).first)
        #expect(write(second, "v", w: 2, name).isStored)
        cluster.pass(.milliseconds(100))
        try #require(cluster.held(successor, name) != nil)
        cluster[successor].engine.corrupt = [key(name).bytes]
        #expect(write(second, "w", w: 2, name).isStored)
        return name
    }

    /// Rot takes the successor's newest records of that name; its next start finds that something is lost.
    func setBackAtTheSuccessor(_ name: String, to value: ByteBuffer) throws {
        try cluster[successor].engine.apply(Batch(metadata: [MetadataChange(name: name, value: value)]))
        cluster[successor].engine.isDoubtful = true
    }

    /// Nobody takes the move for complete before the successor may scan again; then it has that write.
    func expectThatItWaitsAndEndsWell() {
        #expect(readyToFinalise == [])
        cluster.swallow { message, _, _ in message.isOfAntiEntropy }
        cluster.pass(.seconds(30))
        finalise(at: second)
        #expect(cluster.held(successor, "k")?.values == ["v"])
    }

    /// The members that take all moves for complete.
    var readyToFinalise: [Int] { (1 ... cluster.numbers.count).filter { status($0).mayBeFinalised } }

    /// Of the keys "n0", "n1" and so on, those of the partition.
    func names(among count: Int) -> [String] { cluster.neighbours(of: "k", "n", among: count) }

    func status(_ number: Int) -> TransitionStatus {
        cluster[number].machine.transitionStatus(at: cluster.now.monotonic)
    }

    /// A read through a node that asks so many replicas, and no fallback.
    func read(_ number: Int, r: Int, _ name: String = "k") -> ClientReply {
        cluster.call(
            number,
            get(name) {
                $0.r = .count(r)
                $0.sloppy = false
                $0.timeout = .seconds(1)
            })
    }

    /// A write through a node that wants so many owners.
    func write(_ number: Int, _ value: String, w: Int, _ name: String = "k") -> ClientReply {
        cluster.call(
            number,
            put(name, value) {
                $0.w = .count(w)
                $0.sloppy = false
                $0.timeout = .seconds(1)
            })
    }
}

extension Message {
    var isScan: Bool { if case .scan = self { true } else { false } }

    var isOfTheChain: Bool {
        switch self {
        case .prepare, .promised, .accept, .accepted: true
        default: false
        }
    }

    var isOfAntiEntropy: Bool {
        switch self {
        case .pull, .offer: true
        default: false
        }
    }
}
