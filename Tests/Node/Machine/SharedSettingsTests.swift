// An acknowledged change of a property, or of what is staged, is not lost.

import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieWire
import NIOCore
import Testing

private let bucket = key("k").prefixes.bucket

extension TestCluster {
    fileprivate func begin(at number: Int, _ input: (ReplyToken) -> Input) -> UInt64 {
        let token = newToken()
        feed(input(token), to: self[number].member)
        return token.rawValue
    }

    fileprivate func beginSetting(_ name: PropertiesPatch.Name, _ values: BucketProperties, at number: Int) -> UInt64 {
        begin(at: number) {
            .setProperties($0, PropertiesChange(bucket: bucket, patch: PropertiesPatch([name], of: values)))
        }
    }

    fileprivate func set(_ name: PropertiesPatch.Name, _ values: BucketProperties, at number: Int) -> ClientReply? {
        let token = beginSetting(name, values, at: number)
        settle()
        return reply(token)
    }

    fileprivate func cut(_ a: Int, _ b: Int) { disconnect(self[a].member, self[b].member) }

    fileprivate func heal() {
        for a in numbers { for b in numbers where a < b { connect(a, b) } }
        settle()
    }

    fileprivate var overrides: [BucketProperties] {
        numbers.compactMap { nodes[$0]?.machine.overriddenProperties(bucket: bucket) }
    }
}

@Suite struct SharedSettingsTests {
    private let withTTL = BucketProperties(ttl: .after(.seconds(2)))

    @Test(arguments: 1 ... 8) func concurrentChangesOfDifferentPropertiesAllStand(seed: UInt64) throws {
        let cluster = try TestCluster(seed: seed)
        let wanted = BucketProperties(r: .one, w: .all, sloppy: false)
        let tokens = zip(1..., [PropertiesPatch.Name.r, .w, .sloppy]).map { cluster.beginSetting($1, wanted, at: $0) }
        cluster.settle()
        #expect(tokens.allSatisfy { cluster.reply($0)?.isStored == true })
        #expect(cluster.overrides == [wanted, wanted, wanted])
    }

    @Test func aChangeReachesAMemberThroughOthers() throws {
        let cluster = try TestCluster()
        cluster.cut(1, 3)
        #expect(cluster.set(.ttl, withTTL, at: 1)?.isStored == true)
        let token = cluster.begin(at: 1) { .stage($0, .stage(StagedChange(node: "n2", weight: 2))) }
        cluster.settle()
        #expect(cluster.reply(token)?.isStored == true)
        #expect(cluster.overrides == [withTTL, withTTL, withTTL])
        #expect(cluster[3].machine.stagedChanges == [StagedChange(node: "n2", weight: 2)])
    }

    @Test(arguments: [nil, FeedRetention.off])
    func aFirstWatcherAtAMemberThatHasMissedAChangeRevertsNothing(feed: FeedRetention?) throws {
        let cluster = try TestCluster()
        _ = cluster.set(.ttl, withTTL, at: 1)
        cluster.pass(.seconds(2))
        cluster.onSend = { message, _, to in
            to != MemberNumber(3) || message.kind != .properties && message.kind != .settingsExchange
        }
        #expect(cluster.set(.ttl, BucketProperties(), at: 1)?.isStored == true)
        if let feed { _ = cluster.set(.feed, BucketProperties(feed: feed), at: 1) }
        cluster.pass(.seconds(1))
        _ = cluster.ask(
            3, ClientRequest(polling: ObjectKey(in: bucket, key: ByteBuffer()), from: .snapshot, timeout: .seconds(1)))
        cluster.settle()
        #expect(cluster.overrides[2].feed?.isOn == true)
        cluster.onSend = nil
        cluster.cut(1, 3)
        cluster.heal()
        #expect(cluster.overrides.allSatisfy { $0.ttl == nil && $0.feed?.isOn == (feed == nil) })
    }

    @Test(arguments: [nil, OmittedRule.readingSettingsFirst])
    func aLaterChangeWinsAtAMemberThatMissedTheEarlierOneAndWhoseClockIsBehind(omitted: OmittedRule?) throws {
        var settings = ReplicationSettings()
        settings.omitted = omitted
        let cluster = try TestCluster(settings: settings)
        cluster.skews[cluster[1].member] = .milliseconds(900)
        // Only exchanges arrive, as if the others were still on their way.
        cluster.onSend = { message, _, to in
            message.kind != .properties && !(message.kind == .settingsExchange && to == MemberNumber(3))
        }
        #expect(cluster.set(.ttl, withTTL, at: 1)?.isStored == true)
        #expect(cluster.overrides[2].ttl == nil)
        cluster.onSend = nil
        #expect(cluster.set(.ttl, BucketProperties(), at: 3)?.isStored == true)
        #expect(cluster.overrides.allSatisfy { $0.ttl == nil } == (omitted == nil))
    }

    @Test func anAcknowledgedChangeSurvivesTheLossOfItsNode() throws {
        let cluster = try TestCluster()
        let token = cluster.beginSetting(.ttl, withTTL, at: 1)
        while cluster.reply(token) == nil, cluster.step() {}
        cluster.restart(1, wiped: true)
        cluster.settle()
        #expect(cluster.reply(token)?.isStored == true && cluster.overrides == [withTTL, withTTL, withTTL])
    }

    @Test func theMinoritySideRefusesAndChangesNothing() throws {
        let cluster = try TestCluster()
        for other in [1, 2] { cluster.cut(other, 3) }
        let failure = try #require(cluster.set(.ttl, withTTL, at: 3)?.failure)
        #expect(failure.code == .insufficientReplicas && failure.outcome == .notApplied)
        #expect(failure.message == "this change needs 2 of the members n1, n2, n3, but n1, n2 did not answer")
        cluster.heal()
        #expect(cluster.overrides.allSatisfy { $0.ttl == nil })
    }

    @Test func aChangeWhoseMajorityGoesHalfwayIsUnknown() throws {
        let cluster = try TestCluster()
        let token = cluster.beginSetting(.ttl, withTTL, at: 1)
        while cluster.overrides[0].ttl == nil, cluster.step() {}
        for other in [2, 3] { cluster.cut(1, other) }
        cluster.pass(.seconds(7))
        #expect(cluster.reply(token)?.failure?.outcome == .unknown)
    }

    @Test(arguments: 1 ... 8) func concurrentlyStagedFieldsOfOneNodeBothStand(seed: UInt64) throws {
        let cluster = try TestCluster(seed: seed)
        _ = cluster.begin(at: 1) { .stage($0, .stage(StagedChange(node: "n3", weight: 2))) }
        _ = cluster.begin(at: 2) { .stage($0, .stage(StagedChange(node: "n3", zone: "b"))) }
        cluster.settle()
        for number in 1 ... 3 {
            #expect(cluster[number].machine.stagedChanges == [StagedChange(node: "n3", weight: 2, zone: "b")])
        }
    }
}
