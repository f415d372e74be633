// Listings show, in their items and in their positions, nothing that their user may not read.

import CoterieAccess
import CoterieFakeNode
import CoterieGateway
import CoteriePrimitives
import CoterieRing
import CoterieTransport
import CoterieWire
import NIOCore
import Testing

/// Lists its keys two at a time, as one partition.
private final class PagingNode: NodeGateway {
    private let fake = FakeNode()
    private let keys: [ObjectKey]

    init(_ keys: [ObjectKey]) { self.keys = keys.sorted() }

    var info: NodeInfo { fake.info }
    var layout: Layout { fake.layout }
    var now: WallTime { fake.now }
    var isClockAgreed: Bool { true }

    func list(_ page: ListPage, until deadline: NIODeadline, _ done: @escaping @Sendable (ListedPage.Status) -> Void) {
        let rest = keys.drop { $0.bytes.isOrderedBefore(page.start) }
        let names = rest.prefix(2).map { if case .buckets = page.question { $0.bucket } else { $0.key } }
        done(.items(names.map { ListedPage.Item(name: $0) }, next: rest.dropFirst(2).first?.bytes))
    }

    func perform(_ request: ClientRequest, from client: ClientFlow?, _ done: ReplyHandler)
        -> Bool
    {
        fake.perform(request, from: client, done)
    }

    func properties(bucket: ByteBuffer, of type: BucketType, _ done: @escaping @Sendable (BucketProperties) -> Void) {
        fake.properties(bucket: bucket, of: type, done)
    }

    func setProperties(
        _ patch: PropertiesPatch, bucket: ByteBuffer, _ done: @escaping @Sendable (ClientReply) -> Void
    ) {
        fake.setProperties(patch, bucket: bucket, done)
    }

    func broadcast(_ broadcast: Broadcast, answers: (@Sendable ([ByteBuffer]) -> Void)?) {
        fake.broadcast(broadcast, answers: answers)
    }

    func receiveBroadcasts(_ receiver: @escaping BroadcastReceiver) { fake.receiveBroadcasts(receiver) }
}

@Suite struct ListingFilterTests {
    /// The names, and all bytes that a native client would have seen.
    private func list(_ question: ListingQuestion, of keys: [ObjectKey], with grants: Grant...) async throws -> (
        names: [String], seen: String
    ) {
        let control = try Persona.control()
        for grant in grants { try control.apply(.grant(grant), to: "guest") }
        let gateway = ClientGateway(PagingNode(keys), for: try await Persona.guest.session(at: control), on: nil)
        var page = ListPage(
            exchange: 0, epoch: Epoch(0), group: Group(partition: PartitionIndex(0), n: 3), question: question,
            maxItems: 2)
        var (names, seen) = ([String](), "")
        while true {
            let status = await withCheckedContinuation { done in
                gateway.list(page, until: .distantFuture) { done.resume(returning: $0) }
            }
            guard case .items(let items, let next) = status else { return (["\(status)"], seen) }
            names += items.map { String(buffer: $0.name) }
            guard let next else { return (names, seen + names.joined()) }
            (page.start, seen) = (next, seen + String(buffer: next))
        }
    }

    @Test func keysOutsideThePrefixesAppearNowhere() async throws {
        let names = [
            "a-secret", "b-secret", "c-secret", "m1", "m2", "m3", "n-secret", "o-secret", "p-secret", "x1", "y-secret",
        ]
        let keys = names.map { ObjectKey(type: "default", bucket: "b", key: $0) }
        let question = ListingQuestion.keys(bucket: keys[0].prefixes.bucket)
        let listed = try await list(
            question, of: keys, with: Grant(.read, prefix: "m"), Grant(.write, bucket: "b", prefix: "x"))
        #expect(listed.names == ["m1", "m2", "m3", "x1"] && !listed.seen.contains("secret"))
        #expect(try await list(question, of: keys, with: Grant(.read)).names == names)
        #expect(try await list(question, of: keys, with: Grant(.read, bucket: "c")).names == ["refused(forbidden)"])
    }

    @Test func otherBucketsAndTheUsersOwnAppearNowhere() async throws {
        let buckets = ["a-secret", "b", "c-secret", "d-secret", "e"]
        let keys = buckets.map { ObjectKey(type: "default", bucket: $0, key: "k") } + [Accounts.key]
        let question = ListingQuestion.buckets(type: ByteBuffer(string: "default"))
        let listed = try await list(question, of: keys, with: Grant(.read, bucket: "b"), Grant(.read, bucket: "e"))
        #expect(listed.names == ["b", "e"] && !listed.seen.contains("secret"))
        #expect(try await list(question, of: keys, with: Grant(.admin)).names == buckets)
    }
}
