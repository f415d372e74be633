// Changes of the cluster over HTTP: staged, planned, committed; and what is refused, with its reason.

import CoterieFakeNode
import CoteriePrimitives
import CoterieRing
import CoterieWire
import HTTPTypes
import NIOCore
import Synchronization
import Testing

#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

@testable import CoterieHTTP

@Suite struct ClusterTests {
    private let node = FakeNode()

    private func decode<T: Decodable>(_ answer: Answer, as type: T.Type) throws -> T {
        try JSONDecoder().decode(type, from: Data(answer.body.readableBytesView))
    }

    /// A browser sends it, and only keeps the answer from the page.
    @Test func aPageFromElsewhereCannotChangeTheCluster() async throws {
        let member = try #require(node.layout.members.first).http
        let change = #"{"node":"n2","weight":2}"#
        func status(of origin: String) async throws -> HTTPResponse.Status {
            try await node.answer(.post, "/admin/staged", [.origin: origin], body: change).status
        }
        #expect(try await status(of: "http://example.com") == .forbidden)
        #expect(try await status(of: "null") == .forbidden)
        #expect(try await status(of: "http://\(member)") == .ok)
        #expect(try await node.answer(.get, "/admin/plan", [.origin: "http://example.com"]).status == .ok)
    }

    @Test func whatIsStagedIsPlannedAndCommitted() async throws {
        let join = #"{"node":"n6","join":{"peer":"10.0.0.6:7106","http":"10.0.0.6:8106"},"zone":"z1"}"#
        #expect(try await node.answer(.post, "/admin/staged", body: join).status == .ok)
        let staged = try await node.answer(.post, "/admin/staged", body: #"{"node":"n6","weight":2}"#)
        let wanted = StagedDescription(
            node: "n6", join: .init(peer: "10.0.0.6:7106", http: "10.0.0.6:8106"), weight: 2, zone: "z1")
        #expect(try decode(staged, as: [StagedDescription].self) == [wanted])

        let plan = try decode(try await node.answer(.get, "/admin/plan"), as: PlanDescription.self)
        #expect(plan.version == 2 && plan.staged == [wanted] && node.layout.epoch == Epoch(1))
        let other = try await node.answer(.post, "/admin/commit?plan=1234")
        #expect(other.status == .conflict && String(buffer: other.body).contains("the plan is another now (\(plan.id)"))
        let committed = try await node.answer(.post, "/admin/commit?plan=\(plan.id)")
        #expect(try decode(committed, as: DecidedDescription.self).version == 2)
        #expect(
            node.layout.member(named: "n6")?.number == MemberNumber(6) && node.layout.member(named: "n6")?.weight == 2)
    }

    @Test func thePaceOfBackgroundWorkIsChangedWhileItGoesOn() async throws {
        let changed = try await node.answer(.put, "/admin/background", body: #"{"bytesPerSecond":1048576}"#)
        let wanted = BackgroundRateDescription(operationsPerSecond: 50_000, bytesPerSecond: 1 << 20)
        #expect(try decode(changed, as: BackgroundRateDescription.self) == wanted)
        let refused = try await node.answer(.put, "/admin/background", body: #"{"operationsPerSecond":0}"#)
        #expect(refused.status == .badRequest && String(buffer: refused.body).contains("1 and more"))
        #expect(
            try decode(try await node.answer(.get, "/admin/background"), as: BackgroundRateDescription.self) == wanted)
    }

    @Test func aLostRecordIsWrittenOffByThePathThatItsListingGives() async throws {
        let keys = [[0xff, 0x26, 0x20, 0x2b], [0x6b]].map {
            ObjectKey(
                type: ByteBuffer(string: "default"), bucket: ByteBuffer(string: "b/c"), key: ByteBuffer(bytes: $0))
        }
        node.state.withLock { $0.lostRecords = keys }
        let listed = try decode(try await node.answer(.get, "/admin/lost"), as: [LostRecord].self)
        #expect(listed.map(\.key) == ["%FF%26%20%2B", "k"])
        #expect(try decode(try await node.answer(.delete, listed[0].path), as: LostRecord.self) == listed[0])
        #expect(try decode(try await node.answer(.get, "/admin/lost"), as: [LostRecord].self) == [listed[1]])
        #expect(try await node.answer(.delete, "/admin/lost").status == .badRequest)
    }

    @Test func suspendedGroupsAreCountedAndResumed() async throws {
        node.state.withLock { $0.suspendedGroups = 7 }
        for (method, count) in [(HTTPRequest.Method.get, 7), (.delete, 7), (.get, 0)] {
            let answer = try await node.answer(method, LostOrdering.path)
            #expect(try decode(answer, as: LostOrdering.self).suspendedGroups == count)
        }
    }

    @Test func oneTransitionGoesOnAtATimeAndCanBeGivenUp() async throws {
        #expect(try await node.answer(.post, "/admin/abort").status == .conflict, "there is none")
        for number in [6, 7] {
            let join = #"{"node":"n\#(number)","join":{"peer":"h:710\#(number)","http":"h:810\#(number)"}}"#
            #expect(try await node.answer(.post, "/admin/staged", body: join).status == .ok)
            let committed = try await node.answer(.post, "/admin/commit")
            guard number == 7 else {
                #expect(committed.status == .ok && !node.layout.moves.isEmpty)
                continue
            }
            #expect(committed.status == .conflict && committed.headers[.errorCode] == "transition_under_way")
        }
        #expect(try await node.answer(.post, "/admin/abort").status == .ok)
        #expect(node.layout.moves.isEmpty && node.layout.epoch == Epoch(3))
    }

    /// What it waits for may be somebody who is gone for ever; the slots of that one are rebuilt afterwards, with nothing else staged.
    @Test func whoIsGoneForEverIsDeclaredLostWithAnAbort() async throws {
        _ = try await node.answer(
            .post, "/admin/staged", body: #"{"node":"n6","join":{"peer":"127.0.0.1:7106","http":"127.0.0.1:8106"}}"#)
        #expect(try await node.answer(.post, "/admin/commit").status == .ok)
        _ = try await node.answer(.post, "/admin/staged", body: #"{"node":"n2","standing":"lost"}"#)
        #expect(try await node.answer(.post, "/admin/abort").status == .ok)
        #expect(node.layout.member(named: "n2")?.standing == .lost)
        _ = try await node.answer(.delete, "/admin/staged")
        #expect(try await node.answer(.post, "/admin/commit").status == .ok)
        #expect(node.layout.moves.allSatisfy { node.layout.owner(of: $0.partition, slot: $0.slot) == MemberNumber(2) })
        #expect(!node.layout.moves.isEmpty)
    }

    @Test func aCommitThatDeclaresANodeLostTakesThePlaceOfTheTransition() async throws {
        let replacement = #"{"node":"n6","join":{"peer":"127.0.0.1:7106","http":"127.0.0.1:8106"},"replaces":"n2"}"#
        _ = try await node.answer(.post, "/admin/staged", body: replacement)
        #expect(try await node.answer(.post, "/admin/commit").status == .ok)
        _ = try await node.answer(.post, "/admin/staged", body: #"{"node":"n2","standing":"lost"}"#)
        #expect(try await node.answer(.get, "/admin/plan").status == .ok)
        #expect(try await node.answer(.post, "/admin/commit").status == .ok)
        #expect(node.layout.epoch == Epoch(3) && node.layout.member(named: "n2")?.standing == .lost)
        let sources = node.layout.moves.map { node.layout.owner(of: $0.partition, slot: $0.slot) }
        #expect(Set(sources) == [MemberNumber(2)] && node.layout.moves.contains { $0.to == MemberNumber(6) })
    }

    @Test(
        arguments: [
            (StagedChange(node: "n2", standing: .leaving), "slots are copied from it"),
            (StagedChange(node: "n2", weight: 2), "slots are copied to it"),
            (StagedChange(node: "n3", standing: .lost), "slots are copied to it"),
            (StagedChange(node: "n2", standing: .lost), nil),
        ] as [(StagedChange, String?)])
    func aPlanNamesTheAbsentMembersThatItNeeds(_ change: StagedChange, _ text: String?) async throws {
        let next = try Plan(of: node.layout, members: node.layout.members(after: [change])).next
        var status = await node.status()
        #expect(AbsentMembers(status).warnings(for: next) == [])
        status.peers = [NodeStatus.Peer(name: "n2", number: 2, state: .dead, sinceMilliseconds: 1, connected: false)]
        let warnings = AbsentMembers(status).warnings(for: next)
        guard let text else { return #expect(warnings == []) }
        #expect(warnings.count == 1 && warnings.allSatisfy { $0.contains(text) && $0.contains("leave n2 --lost") })
    }

    @Test func aStagedChangeIsTakenBack() async throws {
        for name in ["n2", "n3"] {
            _ = try await node.answer(.post, "/admin/staged", body: #"{"node":"\#(name)","standing":"leaving"}"#)
        }
        let left = try await node.answer(.delete, "/admin/staged?node=n2")
        #expect(try decode(left, as: [StagedDescription].self).map(\.node) == ["n3"])
        #expect(try await node.answer(.delete, "/admin/staged").body == ByteBuffer(string: "[]\n"))
        let plan = try await node.answer(.get, "/admin/plan")
        #expect(plan.status == .conflict && String(buffer: plan.body) == "nothing is staged\n")
    }

    @Test(arguments: [
        (#"{"node":"n33","weight":2}"#, "there is no node \"n33\"; did you mean \"n3\"?"),
        (#"{"node":"n3","weight":0}"#, "member n3 has weight 0; allowed is 1 to 10000"),
        (#"{"node":"n3","standing":"gone"}"#, "standing is \"gone\"; allowed are staying, leaving, lost"),
        (#"{"node":"n6","join":{"peer":"x","http":"h:1"}}"#, "\"x\" is not an address: the port is missing"),
        (#"{"node":"n3","join":{"peer":"h:1","http":"h:2"}}"#, "the cluster has a node of that name at 127.0.0.1:7103"),
        (#"{"weight":2}"#, "\"node\" is missing"), ("{", "the body is not the JSON that is expected here"),
    ])
    func whatCannotBeIsRefusedWhereItIsStaged(_ body: String, _ text: String) async throws {
        let answer = try await node.answer(.post, "/admin/staged", body: body)
        #expect([.badRequest, .conflict].contains(answer.status))
        #expect(String(buffer: answer.body).contains(text), "\(String(buffer: answer.body))")
        #expect(await node.stagedChanges().isEmpty)
    }

    @Test func aProposalThatIsNotDecidedSaysWhatBecameOfIt() async throws {
        _ = try await node.answer(.post, "/admin/staged", body: #"{"node":"n3","zone":"b"}"#)
        node.state.withLock { $0.nextFailure = Failure(.timeout, "may still be decided", outcome: .unknown) }
        let answer = try await node.answer(.post, "/admin/commit")
        #expect(answer.headers[.outcome] == "unknown" && node.layout.epoch == Epoch(1))
    }

    @Test func aBucketTypeIsCreatedOnceAndItsNatureIsFixed() async throws {
        let wishes = #"{"name":"wishes","type":"map","n":2}"#
        #expect(try await node.answer(.post, "/admin/types", body: wishes).status == .ok)
        #expect(node.layout.bucketType(named: "wishes")?.n == 2)
        #expect(try await node.answer(.post, "/admin/types", body: wishes).status == .ok)
        #expect(node.layout.epoch == Epoch(2), "the second one changed nothing")
        for (body, text) in [
            (#"{"name":"wishes","type":"set","n":2}"#, "with n=2 and type map, and both are fixed"),
            (#"{"name":"wishes","type":"map"}"#, "both are fixed"),
            (#"{"name":"x","type":"mop"}"#, "there is no type \"mop\"; did you mean \"map\"?"),
            (#"{"name":"x","type":"map","n":9}"#, "has n=9; allowed is 1 to 3"),
        ] {
            let answer = try await node.answer(.post, "/admin/types", body: body)
            #expect(
                answer.status != .ok && String(buffer: answer.body).contains(text), "\(String(buffer: answer.body))")
        }
    }

    @Test func aBucketTypeIsDroppedOnceAndItsNameIsNotFreeAtOnce() async throws {
        let wishes = #"{"name":"wishes","type":"map"}"#
        #expect(try await node.answer(.post, "/admin/types", body: wishes).status == .ok)
        for _ in 1 ... 2 { #expect(try await node.answer(.delete, "/admin/types?type=wishes").status == .ok) }
        #expect(node.layout.epoch == Epoch(3) && LayoutDescription(node.layout).droppedTypes == ["wishes"])
        #expect(try Layout(decoding: node.layout.encoded()).droppedTypes == node.layout.droppedTypes)
        #expect(try await node.answer(.get, "/types/wishes/props").status == .notFound)
        let again = try await node.answer(.post, "/admin/types", body: wishes)
        #expect(again.status == .conflict && String(buffer: again.body).contains("is being dropped"))
        #expect(try await node.answer(.delete, "/admin/types?type=n1").status == .ok)
        for (query, status, text) in [
            ("", 400, "say which bucket type"), ("?type=wihses", 404, "Unknown bucket type"),
            ("?type=default", 409, "cannot be dropped"), ("?type=lww_n1", 409, "the last one with n=1"),
        ] {
            let answer = try await node.answer(.delete, "/admin/types" + query)
            #expect(answer.status.code == status && String(buffer: answer.body).contains(text), "\(query)")
        }
    }

    @Test func nothingIsLostWithoutSayingSo() async throws {
        let asked = try await node.answer(.post, "/admin/recover", body: #"{"lost":["n2","n3"],"acceptLoss":false}"#)
        #expect(
            asked.status == .conflict && String(buffer: asked.body).contains("what only n2, n3 knew is lost for ever"))
        #expect(node.state.withLock { $0.lost.isEmpty })
        #expect(
            try await node.answer(.post, "/admin/recover", body: #"{"lost":["n2","n3"],"acceptLoss":true}"#).status
                == .ok)
        #expect(node.state.withLock { $0.lost } == [MemberNumber(2), MemberNumber(3)])
    }
}
