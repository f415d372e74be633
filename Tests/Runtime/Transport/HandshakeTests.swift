// Who is let in, and what the others are told.

import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore
import Testing

@testable import CoterieTransport

struct HandshakeTests {
    private let layout: Layout
    private let handshake: Handshake

    init() throws {
        layout = try nowhere(3)
        handshake = Handshake(local: LocalMember(number: MemberNumber(2), name: "n2", nonce: 5), layout: layout)
    }

    private func hello(_ change: (inout Hello) -> Void = { _ in }) -> Hello {
        var hello = Hello(
            clusterName: "test", speaker: .member(number: MemberNumber(1), name: "n1", nonce: 9), epoch: Epoch(1),
            layoutDigest: layout.digest)
        change(&hello)
        return hello
    }

    @Test func aMemberOfTheLayoutIsLetIn() { #expect(handshake.objection(to: hello()) == nil) }

    @Test func aMemberOfAnotherClusterWithTheSameDefinitionIsRefused() {
        var local = handshake.local
        local.clusterID = 7
        let knowing = Handshake(local: local, layout: layout)
        #expect(local.hello(layout).clusterID == 7)
        let refusal = knowing.objection(to: hello { $0.clusterID = 8 })
        #expect(refusal?.reason == .wrongCluster && refusal?.text.contains("of n1 and n2") == true)
        #expect(knowing.objection(to: hello { $0.clusterID = 7 }) == nil)
        #expect(knowing.objection(to: hello()) == nil)
        #expect(handshake.objection(to: hello { $0.clusterID = 8 }) == nil)
    }

    @Test func aClientMayNotCareForTheClusterButNotNameAnother() {
        #expect(
            handshake.objection(
                to: Hello(clusterName: "", speaker: .client(name: "c"), epoch: Epoch(0), layoutDigest: 0)) == nil)
        #expect(
            handshake.objection(
                to: Hello(clusterName: "x", speaker: .client(name: "c"), epoch: Epoch(0), layoutDigest: 0))?
                .reason == .wrongCluster)
    }

    @Test func everyObjectionNamesWhatIsWrong() {
        func refusal(_ change: (inout Hello) -> Void) -> Refusal {
            handshake.objection(to: hello(change)) ?? .init(.other, "none")
        }
        let cluster = refusal { $0.clusterName = "live" }
        #expect(cluster == Refusal(.wrongCluster, "n2 belongs to cluster \"test\", not \"live\""))
        let version = refusal {
            $0.minVersion = 7
            $0.maxVersion = 9
        }
        #expect(version == Refusal(.unsupportedVersion, "protocol versions 7 to 9; n2 speaks 4 to 6"))
        #expect(
            refusal { $0.speaker = .member(number: MemberNumber(9), name: "n9", nonce: 1) }.reason == .unknownMember)
        let renamed = refusal { $0.speaker = .member(number: MemberNumber(1), name: "n3", nonce: 1) }
        #expect(renamed == Refusal(.unknownMember, "m1 is \"n1\" in the layout, not \"n3\""))
        #expect(
            refusal { $0.speaker = .member(number: MemberNumber(2), name: "n2", nonce: 1) }.reason == .duplicateMember)
        #expect(refusal { $0.layoutDigest ^= 1 }.reason == .differentLayout)
    }

    @Test func anotherEpochsLayoutMayDiffer() {
        #expect(handshake.objection(to: hello { ($0.epoch, $0.layoutDigest) = (Epoch(2), 77) }) == nil)
    }

    @Test(arguments: [3, 4, 5]) func aNodeOfAnEarlierReleaseIsToldToUpgrade(version: UInt32) throws {
        let old = try #require(handshake.objection(to: hello { ($0.minVersion, $0.maxVersion) = (3, version) }))
        #expect(old.reason == .unsupportedVersion && old.text.contains("stop all nodes"))
    }

    @Test func aClientFromBeforeTheFirstReleaseIsToldToRebuild() {
        let old = hello { ($0.speaker, $0.minVersion, $0.maxVersion) = (.client(name: "cli"), 3, 3) }
        let text = "protocol versions 3 to 3; n2 speaks 4 to 6: rebuild the program against the current client"
        #expect(handshake.objection(to: old) == Refusal(.unsupportedVersion, text))
    }

    /// That client hashes only the fields that it knows, so its digest of a later layout is not the node's.
    @Test func aClientOfTheFirstReleaseIsLetInWhateverItsDigest() throws {
        // The body of a hello that the client of 0.1.0 sent, in the cluster "test" at epoch 1.
        let body = try ByteBuffer(
            plainHexEncodedBytes:
                "0a047465737412160a14636f746572696520636f6d6d616e64206c696e6520032804300139931682fa8edb5c83")
        guard case .hello(let sent) = try Message.decode(kind: .hello, body: body) else {
            throw Refusal(.malformed, "")
        }
        #expect(sent.epoch == layout.epoch && ![0, layout.digest].contains(sent.layoutDigest))
        #expect(handshake.objection(to: sent) == nil)
        let answer = handshake.local.hello(layout)
        #expect((answer.minVersion ... answer.maxVersion).contains(sent.maxVersion), "it checks the node in turn")
    }

    @Test func aRangeOfVersionsThatHoldsOursWillDo() {
        #expect(handshake.objection(to: hello { ($0.minVersion, $0.maxVersion) = (0, 7) }) == nil)
    }

    @Test func pausesDoubleUpToABoundAndAreShortAgainAfterSuccess() {
        var backoff = Backoff(initial: .milliseconds(10), longest: .milliseconds(250), seed: 1)
        for whole in [10, 20, 40, 80, 160, 250, 250] {
            let pause = backoff.next()
            #expect(pause >= .milliseconds(Int64(whole / 2)) && pause <= .milliseconds(Int64(whole)))
        }
        backoff.reset()
        #expect(backoff.next() <= .milliseconds(10))
    }

    @Test func settingsThatCannotHoldAreNamed() {
        #expect(TransportSettings().problem == nil)
        var settings = TransportSettings()
        settings.reconnectMax = .milliseconds(1)
        #expect(settings.problem == "reconnectMax (1ms) must not be less than reconnectInitial (10ms)")
    }
}
