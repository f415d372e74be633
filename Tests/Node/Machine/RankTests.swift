// A write that begins after another was acknowledged wins, whichever owner takes it and whatever the clocks say.

import CoterieCausality
import CoterieMembership
import CoteriePrimitives
import CoterieRedisTypes
import CoterieNodeMachine
import CoterieRing
import CoterieStorage
import CoterieTypes
import CoterieWire
import NIOCore
import Testing

@Suite struct RankTests {
    /// Where a value is kept.
    enum Place: CaseIterable {
        case lww, register, mapRegister, string, field, score

        var type: String {
            switch self {
            case .lww: "lww"
            case .register: "registers"
            case .mapRegister: "maps"
            case .string, .field, .score: "redis"
            }
        }

        func write(_ number: Int, _ change: (inout RequestOptions) -> Void = { _ in }) -> ClientRequest {
            let (text, name) = (ByteBuffer(string: "\(number)"), ByteBuffer(string: "f"))
            func redis(_ operation: RedisOperation) -> ClientRequest {
                update("k", RedisUnion.self, operation, bucketType: type) {
                    // Only plain writes are ranked by a question to the other owners.
                    if self != .string { $0.ordered = .off }
                    change(&$0)
                }
            }
            return switch self {
            case .lww: put("k", "\(number)", type: type, change)
            case .register: update("k", ReplicatedRegister.self, text, bucketType: type, change)
            case .mapRegister: update("k", ReplicatedMap.self, .update("f", ReplicatedRegister.self, text), change)
            case .string: redis(.assign(text))
            case .field: redis(.fields([RedisPair(name, text)]))
            case .score: redis(.scores([RedisScore(name, Double(number))]))
            }
        }

        func read(_ cluster: TestCluster) throws -> Int? {
            let object = try #require(cluster.call(2, get("k", type: type) { $0.r = .all }).object)
            let name = ByteBuffer(string: "f")
            let text: ByteBuffer?
            switch self {
            case .lww: text = try LastWriterWins.value(of: object)?.value
            case .register: text = try ReplicatedRegister.value(of: object)
            case .mapRegister: text = try ReplicatedMap.value(of: object).value("f", ReplicatedRegister.self) ?? nil
            case .string: text = try RedisState(object).text(of: .string)
            case .field: text = try RedisState(object).text(of: .field(name))
            case .score: return try RedisState(object).score(of: name).map { Int($0) }
            }
            return text.flatMap { Int(String(buffer: $0)) }
        }
    }

    private func cluster(nodes: Int = 3, without omitted: OmittedRule? = nil) throws -> TestCluster {
        var settings = ReplicationSettings()
        settings.scrubInterval = .zero
        settings.membership.probeInterval = .seconds(60)
        settings.omitted = omitted
        let kinds: [(String, TypeKind)] = [
            ("default", .siblings), ("lww", .lww), ("registers", .register), ("maps", .map), ("redis", .redis),
        ]
        return try TestCluster(
            nodes: nodes, settings: settings, types: kinds.map { BucketType(name: $0, n: 3, kind: $1) })
    }

    /// The owners 1 and 2 acknowledge a write that never reaches the third.
    private func writeWithoutThird(_ request: ClientRequest, _ cluster: TestCluster) {
        cluster.swallow { message, _, to in message.isStore && to == 3 }
        #expect(cluster.call(1, request).isStored)
        cluster.settle()
        cluster.onSend = nil
    }

    private func winner(_ place: Place, ahead: Int64, tellsContexts: Bool = true) throws -> Int? {
        let cluster = try cluster()
        if !tellsContexts {
            cluster.rewrite = { message, _, _ in
                guard case .contextReply(var reply) = message else { return }
                for index in reply.answers.indices { reply.answers[index].context = VersionVector() }
                message = .contextReply(reply)
            }
        }
        cluster.skews[MemberNumber(1)] = .milliseconds(ahead)
        writeWithoutThird(place.write(1), cluster)
        let before = cluster[3].machine.ownWrites
        #expect(cluster.call(3, place.write(2)).receipt.isRanked)
        #expect(cluster[3].machine.ownWrites == before + 1, "one write has one dot")
        return try place.read(cluster)
    }

    @Test(arguments: Place.allCases, [0, 50, 1_000] as [Int64]) func theLaterWriteWins(place: Place, ahead: Int64)
        throws
    {
        #expect(try winner(place, ahead: ahead) == 2)
    }

    @Test(arguments: Place.allCases) func withoutTheRuleTheFasterClockWins(place: Place) throws {
        #expect(try winner(place, ahead: 50, tellsContexts: false) == 1)
    }

    @Test func aRecordOnDiskAtTheOtherOwnersIsReadForTheRank() throws {
        let cluster = try cluster()
        cluster.skews[MemberNumber(1)] = .milliseconds(50)
        writeWithoutThird(Place.lww.write(1), cluster)
        for node in 1 ... 3 { cluster[node].engine.readsAreSlow = true }
        #expect(cluster.call(3, Place.lww.write(2)).receipt.isRanked)
        #expect(try Place.lww.read(cluster) == 2)
    }

    @Test func aFieldOfALargeHashIsRankedWhenTheMissingEventDoesNotCome() throws {
        let cluster = try cluster()
        let filler = (0 ..< 1_000).map { RedisPair(ByteBuffer(string: "other \($0)"), ByteBuffer(string: "value")) }
        #expect(cluster.call(1, update("k", RedisUnion.self, .fields(filler), bucketType: "redis")).isStored)
        cluster.settle()
        cluster.skews[MemberNumber(1)] = .milliseconds(900)
        writeWithoutThird(Place.field.write(1), cluster)
        let reply = cluster.call(3, Place.field.write(2))
        #expect(reply.receipt.isRanked && reply.receipt.duration >= cluster.settings.hintInterval)
        #expect(try Place.field.read(cluster) == 2)
    }

    @Test func aStringReplacesAHashThatItsOwnerHasNotSeen() throws {
        let cluster = try cluster()
        writeWithoutThird(Place.field.write(1), cluster)
        #expect(cluster.call(3, Place.string.write(2)).isStored)
        cluster.settle()
        #expect(cluster.held(1, "k", type: "redis")?.siblings.count == 1)
    }

    @Test func aReturnedObjectHasWhatTheQuorumHolds() throws {
        let cluster = try cluster()
        writeWithoutThird(put("k", "one"), cluster)
        #expect(cluster.call(3, put("k", "two") { $0.returnBody = true }).object?.values == ["one", "two"])
    }

    @Test func aConditionalPutReplacesWhatItsReadFound() throws {
        let cluster = try cluster()
        cluster.skews[MemberNumber(1)] = .milliseconds(50)
        writeWithoutThird(Place.lww.write(1), cluster)
        #expect(cluster.call(3, put("k", "2", condition: .present, type: "lww") { $0.ordered = .off }).receipt.isRanked)
        #expect(try Place.lww.read(cluster) == 2)
    }

    // MARK: Hidden values

    /// Two writes that have not seen each other; gives the context that the winner's client got.
    private func race(_ loser: ClientRequest, _ winner: ClientRequest, _ cluster: TestCluster) -> VersionVector? {
        cluster.skews[MemberNumber(3)] = .milliseconds(50)
        var held: [(message: Message, from: Int, to: Int)] = []
        cluster.swallow { message, from, to in
            if message.isStore { held.append((message, from, to)) }
            return message.isStore
        }
        let writes = [cluster.ask(1, loser), cluster.ask(3, winner)]
        cluster.settle()
        cluster.onSend = nil
        for (message, from, to) in held {
            cluster.feed(.peer(message, from: MemberNumber(UInt32(from))), to: MemberNumber(UInt32(to)))
        }
        cluster.settle()
        return cluster.reply(writes[1])?.context
    }

    @Test(arguments: [Place.lww, .register], [nil, OmittedRule.deletingHidden])
    func deletingTheWinnerTakesWhatItHid(place: Place, omitted: OmittedRule?) throws {
        let cluster = try cluster(without: omitted)
        let context = race(place.write(1), place.write(2), cluster)
        #expect(try place.read(cluster) == 2)
        #expect(cluster.call(2, delete("k", context: context, type: place.type)).isStored)
        #expect(try place.read(cluster) == (omitted == nil ? nil : 1))
    }

    @Test(arguments: [nil, OmittedRule.hidingTerms]) func anIndexFindsNoHiddenValue(omitted: OmittedRule?) throws {
        func order(_ state: String) -> ClientRequest {
            var content = Content(ByteBuffer(string: state))
            content.indexes = [NamedValue("state_bin", state)]
            return ClientRequest(key: key("k", type: "lww"), operation: .put(content, context: nil, condition: nil))
        }
        let cluster = try cluster(without: omitted)
        _ = race(order("open"), order("closed"), cluster)
        let (name, token) = (key("k", type: "lww"), ReplyToken(rawValue: 1 << 40))
        let range = IndexRange(
            index: ByteBuffer(string: "state_bin"), least: ByteBuffer(string: "a"), greatest: ByteBuffer(string: "z"))
        let page = ListPage(
            exchange: 0, epoch: Epoch(0), group: cluster.layout.group(for: name, n: 3),
            question: .terms(bucket: ObjectKey.bucketPrefix(type: name.type, bucket: name.bucket), range), maxItems: 10)
        cluster.feed(.list(token, page), to: MemberNumber(2))
        cluster.settle()
        guard case .items(let items, _)? = cluster.listed[token] else { throw Failure(.internalError, "not listed") }
        let terms = items.compactMap { $0.term.map { String(buffer: $0) } }
        #expect(terms == (omitted == nil ? ["closed"] : ["closed", "open"]))
    }

    // MARK: Order and availability

    @Test func requestsBehindARankedWriteKeepTheirOrder() throws {
        let cluster = try cluster()
        let before = cluster[1].machine.acceptedWrites
        let tokens = cluster.ask(1, (1 ... 20).map { Place.lww.write($0) } + [get("k", type: "lww")])
        #expect(cluster[1].machine.acceptedWrites == before + 20)
        cluster.settle()
        #expect(tokens.dropLast().compactMap { cluster.reply($0)?.receipt.written?.counter } == Array(1 ... 20))
        #expect(cluster.reply(tokens[20])?.values == ["20"])
    }

    @Test func theWritesOfATickShareOneQueryAndWeakOnesAskNobody() throws {
        let cluster = try cluster()
        var sizes: [Int] = []
        cluster.swallow { message, _, _ in
            if case .contextQuery(let query) = message { sizes.append(query.keys.count) }
            return false
        }
        _ = cluster.ask(1, (0 ..< 8).map { put("k\($0)", "v", type: "lww") } + [put("sibling", "v")])
        let weak = cluster.call(1, Place.lww.write(1) { $0.w = .one })
        #expect(sizes == [8, 8])
        #expect(weak.isStored && !weak.receipt.isRanked)
    }

    @Test func aWriteThatNeedsAMajorityIsNotAppliedWithoutOne() throws {
        let cluster = try cluster()
        cluster.part(1)
        let tokens = cluster.ask(1, [Place.lww.write(1), Place.lww.write(2)])
        cluster.pass(cluster.limits.defaultTimeout)
        #expect(tokens.map { cluster.reply($0)?.failure?.outcome } == [.notApplied, .notApplied])
        #expect(cluster.held(1, "k", type: "lww") == nil)
        cluster.onSend = nil
        cluster.pass(.seconds(120))
        #expect(cluster.call(1, Place.lww.write(3)).receipt.isRanked, "the key is held no longer")
    }

    @Test func fallbacksAcknowledgeAWriteWhoseOtherOwnersAreSilent() throws {
        let cluster = try cluster(nodes: 5)
        let owners = cluster.owners("k", type: "lww")
        cluster.swallow { _, from, to in owners.dropFirst().contains { $0 == from || $0 == to } }
        let reply = cluster.call(owners[0], Place.lww.write(1))
        #expect(reply.isStored && !reply.receipt.isRanked)
        #expect(reply.receipt.duration < cluster.settings.hintAfter * 2)
    }
}
