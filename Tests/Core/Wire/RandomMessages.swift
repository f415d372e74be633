// Messages drawn from a seed: every field, small domains and extremes.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

struct RandomMessages {
    var generator: SeededGenerator

    init(seed: UInt64) { generator = SeededGenerator(seed: seed) }

    mutating func number() -> UInt64 {
        switch generator.below(6) {
        case 0: 0
        case 1: UInt64(generator.below(300))
        case 2: .max
        case 3: 1 << UInt64(generator.below(64))
        default: generator.next() >> UInt64(generator.below(64))
        }
    }

    mutating func maybe<T>(_ value: (inout Self) -> T) -> T? { generator.chance(1, in: 2) ? value(&self) : nil }

    mutating func list<T>(_ element: (inout Self) -> T) -> [T] {
        (0 ..< generator.below(4)).map { _ in element(&self) }
    }

    mutating func clock() -> PartitionClock { PartitionClock(DotSet(list { $0.dot() })) }

    mutating func flag() -> Bool { generator.chance(1, in: 2) }

    mutating func count() -> Int { Int(number() & 0xffff) }

    mutating func bytes(upTo limit: Int = 300) -> ByteBuffer {
        let length = generator.chance(1, in: 8) ? generator.below(20 * limit) : generator.below(limit)
        var out = ByteBuffer()
        for _ in 0 ..< length { out.writeInteger(UInt8(truncatingIfNeeded: generator.next() & generator.next())) }
        return out
    }

    mutating func text() -> String {
        String((0 ..< generator.below(12)).map { _ in generator.pick(Array("abc/ äß€🦊\u{0}\n")) ?? "x" })
    }

    mutating func epoch() -> Epoch { Epoch(number()) }
    mutating func member() -> MemberNumber { MemberNumber(UInt32(truncatingIfNeeded: number())) }
    mutating func span() -> TimeSpan { TimeSpan(nanoseconds: Int64(bitPattern: number())) }
    mutating func key() -> ObjectKey {
        ObjectKey(type: bytes(upTo: 5), bucket: bytes(upTo: 5), key: bytes(upTo: 20))
    }
    mutating func group() -> Group {
        Group(
            partition: PartitionIndex(UInt16(truncatingIfNeeded: number())), n: UInt8(1 + generator.below(255)))
    }

    mutating func dot() -> Dot {
        let replica = ReplicaID(
            member: MemberNumber(UInt32(generator.below(4))),
            incarnation: Incarnation(nonce: number(), sub: UInt32(generator.below(3))))
        return Dot(replica, max(1, number() & Dot.maximumCounter))
    }

    mutating func vector() -> VersionVector { VersionVector(list { $0.dot() }) }

    mutating func object() -> CausalObject {
        var object = CausalObject()
        for _ in 0 ..< generator.below(4) {
            let dot = dot()
            guard object.canMint(dot, observed: VersionVector()) else { continue }
            object.write(dot: dot, payload: maybe { $0.bytes() }, observed: VersionVector())
        }
        return object
    }

    mutating func errorCode() -> ErrorCode { generator.pick(ErrorCode.allCases) ?? .timeout }

    mutating func quorum() -> Quorum {
        switch generator.below(4) {
        case 0: .one
        case 1: .quorum
        case 2: .all
        default: .count(count())
        }
    }

    mutating func content() -> Content {
        Content(
            bytes(), contentType: generator.chance(1, in: 2) ? Content.defaultContentType : text(), charset: text(),
            contentEncoding: text(), metadata: list { NamedValue($0.text(), $0.text()) },
            indexes: list { NamedValue($0.text(), $0.text()) },
            links: list { Link(bucket: $0.text(), key: $0.text(), tag: $0.text()) },
            written: maybe { HybridTime(rawValue: $0.number()) })
    }

    mutating func condition() -> Condition {
        switch generator.below(7) {
        case 0: .absent
        case 1: .present
        case 2: .unmodified(vector())
        case 3: .anyVtag(list { $0.text() })
        case 4: .noVtag(list { $0.text() })
        case 5: .unmodifiedSince(WallTime(milliseconds: Int64(bitPattern: number())))
        default: .modifiedSince(WallTime(milliseconds: Int64(bitPattern: number())))
        }
    }

    mutating func options() -> RequestOptions {
        var options = RequestOptions()
        options.r = maybe { $0.quorum() }
        options.w = maybe { $0.quorum() }
        options.pr = maybe { $0.quorum() }
        options.pw = maybe { $0.quorum() }
        options.dw = maybe { $0.quorum() }
        options.n = maybe { $0.count() }
        options.nodeConfirms = maybe { $0.count() }
        options.timeout = maybe { $0.span() }
        options.sloppy = maybe { $0.flag() }
        options.notfoundOK = maybe { $0.flag() }
        options.basicQuorum = maybe { $0.flag() }
        options.returnBody = flag()
        options.head = flag()
        options.floor = maybe { $0.vector() }
        options.projection = projection()
        options.ordered = maybe { $0.generator.pick(OrderedMode.allCases) ?? .all }
        options.operationID = maybe { OperationID(client: $0.number(), number: $0.number(), round: $0.number()) }
        options.decidesWrite = flag()
        return options
    }

    private mutating func abridgement() -> Abridgement? {
        projection().map { .projection($0) } ?? maybe { .delta(beyond: $0.vector()) }
    }

    private mutating func projection() -> Projection? { flag() ? Projection(onto: list { $0.bytes() }) : nil }

    mutating func operation() -> Operation {
        switch generator.below(4) {
        case 0: .get
        case 1:
            .update(
                bytes(), context: maybe { $0.vector() },
                id: maybe { OperationID(client: $0.generator.next(), number: $0.number(), round: $0.number()) })
        case 2: .put(content(), context: maybe { $0.vector() }, condition: maybe { $0.condition() })
        default: .delete(context: maybe { $0.vector() }, condition: maybe { $0.condition() })
        }
    }

    mutating func receipt() -> Receipt {
        var receipt = Receipt(
            coordinator: member(), epoch: epoch(),
            asked: AskedQuorum(n: count(), quorum: count(), primary: count(), durable: count(), nodeConfirms: count()),
            met: count(), metPrimary: count(), metDurable: count(),
            responders: list {
                Responder(
                    member: $0.member(), role: $0.flag() ? .primary : .fallback,
                    answer: Responder.Answer(rawValue: UInt8(1 + $0.generator.below(5))) ?? .failed)
            }, duration: span(), written: maybe { $0.dot() }, round: number(), isRanked: flag(),
            position: maybe { $0.number() })
        receipt.zone = maybe { Receipt.Zone(name: $0.text(), owners: $0.count(), met: $0.count()) }
        receipt.expires = maybe { WallTime(milliseconds: Int64($0.count())) }
        return receipt
    }

    mutating func result() -> ClientResult {
        switch generator.below(3) {
        case 0: .object(object())
        case 1: .stored(context: vector(), object: maybe { $0.object() })
        default:
            .failed(
                Failure(errorCode(), text(), outcome: flag() ? .unknown : .notApplied, unmet: flag() ? .modified : nil))
        }
    }

    mutating func properties() -> BucketProperties {
        BucketProperties(
            r: maybe { $0.quorum() }, w: maybe { $0.quorum() }, pr: maybe { $0.quorum() }, pw: maybe { $0.quorum() },
            dw: maybe { $0.quorum() }, nodeConfirms: maybe { $0.quorum() }, basicQuorum: maybe { $0.flag() },
            notfoundOK: maybe { $0.flag() }, sloppy: maybe { $0.flag() }, returnBody: maybe { $0.flag() },
            timeout: maybe { TimeSpan(nanoseconds: Int64($0.number() >> 1)) })
    }

    mutating func next(_ kind: MessageKind) -> Message {
        switch kind {
        case .hello:
            let speaker: Hello.Speaker =
                flag() ? .client(name: text()) : .member(number: member(), name: text(), nonce: number())
            return .hello(
                Hello(
                    clusterName: text(), speaker: speaker, minVersion: UInt32(truncatingIfNeeded: number()),
                    maxVersion: UInt32(truncatingIfNeeded: number()), epoch: epoch(), layoutDigest: number()))
        case .refused:
            return .refused(Refusal(Refusal.Reason(rawValue: UInt8(1 + generator.below(8))) ?? .other, text()))
        case .request:
            return .request(
                Request(
                    id: RequestID(origin: number(), sequence: number()), epoch: epoch(), timeLeft: span(),
                    forwarded: flag(), firstIncomplete: number(),
                    request: ClientRequest(key: key(), operation: operation(), options: options())))
        case .response:
            return .response(
                Response(
                    id: RequestID(origin: number(), sequence: number()),
                    reply: ClientReply(result: result(), receipt: receipt())))
        case .layoutRequest: return .layoutRequest(LayoutRequest(epoch: epoch(), exchange: number()))
        case .layoutReply: return .layoutReply(LayoutReply(layout: bytes(), round: number(), exchange: number()))
        case .heartbeat: return .heartbeat(Heartbeat(sequence: number(), isReply: flag(), epoch: epoch()))
        case .gossip:
            return .gossip(
                Gossip(
                    epoch: epoch(), content: bytes(), wall: WallTime(milliseconds: Int64(number() >> 1)))
            )
        case .properties: return .properties(propertiesUpdate())
        case .settingsExchange:
            return .settingsExchange(
                SettingsExchange(
                    id: number(), isAnswer: flag(), bucket: maybe { $0.bytes() },
                    properties: list { $0.propertiesUpdate() }, staged: list { $0.stagedUpdate() }))
        case .introduce: return .introduce(Introduce(epoch: epoch(), store: generator.next()))
        case .introduceReply:
            let known = list { KnownStore($0.member(), store: $0.generator.next()) }
            return .introduceReply(
                IntroduceReply(
                    epoch: epoch(), knownBefore: flag(), known: known, round: number(), mayHaveAccepted: flag()))
        case .compare:
            return .compare(
                Compare(
                    exchange: number(), epoch: epoch(), group: group(), start: bytes(), end: maybe { $0.bytes() },
                    keys: UInt32(truncatingIfNeeded: number()), digest: generator.next(),
                    maxKeys: UInt32(truncatingIfNeeded: number()), maxBytes: UInt32(truncatingIfNeeded: number())))
        case .comparison:
            let entries = list { Comparison.Entry(key: $0.key(), digest: $0.generator.next()) }
            let statuses: [Comparison.Status] = [
                .same, .differs(entries, end: maybe { $0.bytes() }), .refused(errorCode()),
            ]
            return .comparison(
                Comparison(exchange: number(), epoch: epoch(), status: generator.pick(statuses) ?? .same))
        case .store, .storeBatch, .storeReply, .fetch, .fetchReply, .fetchBatch, .scan, .scanReply, .adverts,
            .pull, .offer, .contextQuery, .contextReply, .ordering,
            .roundReport,
            .handoverDone, .transitionReport, .listPage, .listedPage:
            return nextOfReplicas(kind)
        case .broadcastRequest:
            let broadcast = Broadcast(topic: UInt8(truncatingIfNeeded: number()), name: bytes(), payload: bytes())
            return .broadcastRequest(BroadcastRequest(correlationID: number(), broadcast: broadcast))
        case .broadcastReply:
            return .broadcastReply(BroadcastReply(correlationID: number(), answers: list { $0.bytes() }))
        case .feedQuery, .feedReply:
            let message = FeedMessage(correlationID: number(), epoch: Epoch(number()), body: bytes())
            return kind == .feedQuery ? .feedQuery(message) : .feedReply(message)
        case .prepare, .promised, .accept, .accepted, .joinRequest, .stagedUpdate: return nextOfChain(kind)
        }
    }

    private mutating func stamp() -> Stamp {
        Stamp(OrderingBallot(epoch: epoch(), number: number(), member: member(), nonce: number()), number())
    }

    private mutating func outline() -> BatchOutline {
        BatchOutline(id: stamp(), position: number(), writes: list { .init(key: $0.key(), dot: $0.dot()) })
    }

    private mutating func batch() -> OrderedBatch {
        OrderedBatch(
            id: stamp(), slot: count(), round: number(), position: number(), isExempt: flag(), isSuspended: flag(),
            predecessor: maybe { $0.outline() },
            base: list { .init(key: $0.key(), context: $0.vector(), siblings: $0.count()) },
            writes: list {
                .init(
                    key: $0.key(), runs: [DotRun($0.dot())], object: $0.maybe { $0.bytes() },
                    events: $0.list { $0.bytes() })
            })
    }

    private mutating func acceptor() -> AcceptorRecord {
        var record = AcceptorRecord()
        (record.promised, record.stamp, record.isLost) = (maybe { $0.stamp().ballot }, maybe { $0.stamp() }, flag())
        (record.isLossAccepted, record.isSuspended) = (flag(), flag())
        if record.stamp != nil { record.accepted = flag() ? .unapplied(batch()) : .applied(outline()) }
        return record
    }

    private mutating func step() -> OrderingStep {
        let (keys, objects) = (
            list { $0.key() }, list { KeyedObject(key: $0.key(), object: $0.bytes(), round: $0.number()) }
        )
        let (stamp, ballot) = (stamp(), stamp().ballot)
        return switch generator.below(11) {
        case 0: .prepare(ballot, keys: keys)
        case 1: .promise(ballot, acceptor(), objects: objects, abandoned: list { $0.stamp() })
        case 2: .accept(stamp, batch(), isRecorded: flag(), objects: objects)
        case 3: .accepted(stamp)
        case 4: .lacks(stamp, keys: keys)
        case 5: .ahead(stamp, objects: objects)
        case 6: .chosen(stamp, batch: self.stamp(), predecessor: maybe { $0.stamp() })
        case 7: .superseded(by: ballot)
        case 8: .unavailable(ballot, errorCode())
        case 9: .read(stamp, keys: keys)
        default: .found(stamp, objects: objects)
        }
    }

    private mutating func status() -> FetchReply.Status {
        generator.pick([.same, .object(bytes()), .projection(bytes()), .delta(bytes()), .absent, .refused(errorCode())])
            ?? .same
    }

    private mutating func nextOfReplicas(_ kind: MessageKind) -> Message {
        switch kind {
        case .storeBatch: return .storeBatch(StoreBatch(stores: list { $0.store() }))
        case .storeReply:
            return .storeReply(
                StoreReply(
                    exchange: number(), epoch: epoch(),
                    status: flag() ? .stored(durable: flag()) : flag() ? .refused(errorCode()) : .lacksBase,
                    others: list { $0.generator.next() }))
        case .fetch: return .fetch(fetch())
        case .fetchBatch: return .fetchBatch(FetchBatch(fetches: list { $0.fetch() }))
        case .fetchReply:
            var reply = FetchReply(
                exchange: number(), epoch: epoch(), round: number(), status: status(), handled: vector())
            reply.others = list { $0.generator.next() }
            reply.hasLosses = flag()
            return .fetchReply(reply)
        case .ordering: return .ordering(Ordering(epoch: epoch(), items: list { Ordering.Item($0.group(), $0.step()) }))
        case .contextQuery:
            let keys = list { ContextQuery.Key(request: $0.number(), group: $0.group(), key: $0.key()) }
            return .contextQuery(ContextQuery(epoch: epoch(), keys: keys))
        case .contextReply:
            let answers = list { ContextReply.Answer(request: $0.number(), context: $0.maybe { $0.vector() }) }
            var reply = ContextReply(epoch: epoch(), answers: answers)
            reply.leads = maybe { $0.list { ContextReply.Lead(group: $0.group(), events: $0.maybe { $0.clock() }) } }
            return .contextReply(reply)
        case .scan:
            return .scan(
                Scan(
                    exchange: number(), epoch: epoch(), group: group(), start: bytes(),
                    maxBytes: UInt32(truncatingIfNeeded: number()), attempt: number(), takesUnvouched: flag()))
        case .scanReply:
            let batch = list { random in
                ScannedObject(
                    key: random.key(), object: random.maybe { $0.bytes() }, dots: random.list { $0.dot() })
            }
            var reply = ScanReply(
                exchange: number(), epoch: epoch(), round: number(),
                status: flag()
                    ? .batch(batch, next: maybe { $0.bytes() }, clock: maybe { $0.clock() })
                    : .refused(errorCode()), vouching: number(), keys: number(), hasLosses: flag(),
                isRefilled: flag())
            reply.acceptor = maybe { $0.acceptor() }
            return .scanReply(reply)
        case .adverts:
            let adverts = list { Adverts.Advert(group: $0.group(), clock: $0.clock()) }
            return .adverts(Adverts(epoch: epoch(), number: number(), round: number(), adverts: adverts))
        case .listPage:
            let range = IndexRange(index: bytes(), least: bytes(), greatest: bytes())
            let questions: [ListingQuestion] = [
                .buckets(type: bytes()), .keys(bucket: bytes()), .terms(bucket: bytes(), range),
            ]
            return .listPage(
                ListPage(
                    exchange: number(), epoch: epoch(), group: group(), question: questions[generator.below(3)],
                    start: bytes(), maxItems: UInt32(generator.below(1_000)), unlessInArrears: generator.below(2) == 0))
        case .listedPage:
            let items = [ListedPage.Item(name: bytes()), ListedPage.Item(name: bytes(), term: bytes())]
            return .listedPage(
                ListedPage(
                    exchange: number(), epoch: epoch(),
                    status: flag() ? .items(items, next: maybe { $0.bytes() }) : .refused(errorCode())))
        case .roundReport:
            return .roundReport(RoundReport(epoch: epoch(), round: number(), heard: number(), wanted: number()))
        case .handoverDone:
            return .handoverDone(
                HandoverDone(
                    epoch: epoch(), partition: group().partition, slot: Int(UInt8(truncatingIfNeeded: number())),
                    attempt: number()))
        case .transitionReport:
            return .transitionReport(
                TransitionReport(
                    epoch: epoch(), complete: list { .init($0.group().partition, attempt: $0.number()) },
                    learnt: list { $0.member() }, void: list { $0.number() }))
        case .pull:
            return .pull(
                Pull(
                    exchange: number(), epoch: epoch(), group: group(), handled: clock(), wanted: list { $0.key() },
                    maxBytes: UInt32(truncatingIfNeeded: number())))
        case .offer:
            let offered = list { random in
                OfferedObject(
                    key: random.key(), dots: random.list { $0.dot() }, digest: random.generator.next(),
                    object: random.maybe { $0.bytes() })
            }
            return .offer(
                Offer(
                    exchange: number(), epoch: epoch(), round: number(),
                    status: flag()
                        ? .batch(offered, isLast: flag(), forgotten: flag()) : .refused(errorCode())))
        default: return .store(store())
        }
    }

    private mutating func store() -> Store {
        let event = maybe { random in
            let dot = random.dot()
            let count = 1 + Int(random.generator.below(Limits.maxRunDots))
            return Store.Event(
                dot: dot, previous: random.number() % dot.counter,
                count: min(count, Int(clamping: Dot.maximumCounter - dot.counter) + 1))
        }
        return Store(
            exchange: number(), epoch: epoch(), round: number(), group: group(), key: key(), object: bytes(),
            digest: maybe { $0.generator.next() }, event: event, durable: flag(), isPatient: flag(),
            mayPutOffFsync: flag(), hintFor: maybe { $0.member() })
    }

    private mutating func fetch() -> Fetch {
        var fetch = Fetch(
            exchange: number(), epoch: epoch(), group: group(), key: key(), digest: maybe { $0.number() },
            floor: vector(), hints: flag(),
            timeLeft: span(), abridgement: abridgement())
        fetch.wait = generator.pick([.none, .forBatch, .forAnyBatch]) ?? .none
        fetch.allowance = maybe { UInt32(truncatingIfNeeded: $0.number()) }
        return fetch
    }
}
