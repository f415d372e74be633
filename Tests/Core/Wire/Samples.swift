// One named message for every shape that the codec knows. `golden.txt` has the bytes of each.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

enum Samples {
    static let key = ObjectKey(type: "default", bucket: "carts", key: "ann")
    static let broadcast = Broadcast(topic: 2, name: ByteBuffer(string: "news"), payload: ByteBuffer(string: "hi"))
    static let broadcastAnswers = [ByteBuffer(string: "3"), ByteBuffer()]
    static let group = Group(partition: PartitionIndex(17), n: 3)
    static let minter = ReplicaID(member: MemberNumber(2), incarnation: Incarnation(nonce: 0x0102_0304_0506_0708))
    static let other = ReplicaID(
        member: MemberNumber(3), incarnation: Incarnation(nonce: 0xfedc_ba98_7654_3210, sub: 1))
    static let context = VersionVector([Dot(minter, 7), Dot(other, 300)])
    static var clock: PartitionClock {
        var clock = PartitionClock()
        clock.add(1 ... 7, of: minter)
        clock.add(Dot(other, 2))
        return clock
    }
    static let id = RequestID(origin: 0x1122_3344_5566_7788, sequence: 42)

    static var object: CausalObject {
        var object = CausalObject()
        object.write(dot: Dot(minter, 7), payload: Content(ByteBuffer(string: "milk")).encoded(), observed: .init())
        return object
    }

    static var storeBatch: StoreBatch {
        StoreBatch(stores: [
            Store(
                exchange: 9, epoch: Epoch(4), group: group, key: key, object: object.encoded(),
                event: Store.Event(dot: Dot(minter, 7), previous: 3), durable: true),
            Store(
                exchange: 0, epoch: Epoch(4), round: 2, group: group, key: key, object: object.encoded(), event: nil,
                durable: false),
        ])
    }

    static var fetchBatch: FetchBatch {
        FetchBatch(
            fetches: [0, nil].map {
                Fetch(exchange: 300, epoch: Epoch(4), group: group, key: key, digest: $0, timeLeft: .zero)
            })
    }

    private static func fetchReply(_ status: FetchReply.Status, others: [UInt64] = [], hasLosses: Bool = false)
        -> Message
    {
        var reply = FetchReply(exchange: 300, epoch: Epoch(4), status: status)
        (reply.others, reply.hasLosses) = (others, hasLosses)
        return .fetchReply(reply)
    }

    static var content: Content {
        Content(
            ByteBuffer(string: "{}"), contentType: "application/json", charset: "utf-8", contentEncoding: "gzip",
            metadata: [NamedValue("color", "red"), NamedValue("empty", "")], indexes: [NamedValue("age_int", "7")],
            links: [Link(bucket: "b", key: "k", tag: "friend")],
            written: HybridTime(milliseconds: 1_700_000_000_000, logical: 5))
    }

    static var receipt: Receipt {
        Receipt(
            coordinator: MemberNumber(1), epoch: Epoch(4),
            asked: AskedQuorum(n: 3, quorum: 2, primary: 1, durable: 2, nodeConfirms: 2), met: 2, metPrimary: 1,
            metDurable: 2,
            responders: [
                Responder(member: MemberNumber(1), role: .primary, answer: .durable),
                Responder(member: MemberNumber(5), role: .fallback, answer: .failed),
            ], duration: .microseconds(830))
    }

    static func request(_ operation: Operation, _ options: RequestOptions = RequestOptions()) -> Message {
        .request(
            Request(
                id: id, epoch: Epoch(4), timeLeft: .seconds(10),
                request: ClientRequest(key: key, operation: operation, options: options)))
    }

    static var allOptions: RequestOptions {
        var options = RequestOptions()
        options.r = .one
        options.w = .quorum
        options.pr = .all
        options.pw = .count(0)
        options.dw = .count(2)
        options.n = 3
        options.nodeConfirms = 0
        options.timeout = .milliseconds(250)
        options.sloppy = false
        options.notfoundOK = true
        options.basicQuorum = false
        options.returnBody = true
        options.head = true
        options.floor = context
        return options
    }

    static func response(_ result: ClientResult) -> Message {
        .response(Response(id: id, reply: ClientReply(result: result, receipt: receipt)))
    }

    static var all: [(name: String, message: Message)] {
        connection + requests + responses + replicas + cluster + chain
    }

    private static var connection: [(String, Message)] {
        [
            (
                "hello-client",
                .hello(
                    Hello(
                        clusterName: "", speaker: .client(name: "cli"), minVersion: 1, maxVersion: 1, epoch: Epoch(0),
                        layoutDigest: 0)
                )
            ),
            (
                "hello-member",
                .hello(
                    Hello(
                        clusterName: "local", speaker: .member(number: MemberNumber(1), name: "n1", nonce: 99),
                        minVersion: 1, maxVersion: 1, epoch: Epoch(4), layoutDigest: 0x0123_4567_89ab_cdef))
            ),
            ("refused", .refused(Refusal(.wrongCluster, "this is cluster \"other\""))),
        ]
    }

    private static var traced: Message {
        var get = ClientRequest(key: key, operation: .get)
        get.trace = [NamedValue("traceparent", "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01")]
        return .request(Request(id: id, epoch: Epoch(4), timeLeft: .seconds(10), request: get))
    }

    private static var requests: [(String, Message)] {
        let conditions: [(String, Condition)] = [
            ("absent", .absent), ("present", .present), ("unmodified", .unmodified(context)),
            ("any-vtag", .anyVtag(["a", ""])), ("no-vtag", .noVtag([])),
            ("unmodified-since", .unmodifiedSince(WallTime(milliseconds: 1_700_000_000_000))),
            ("modified-since", .modifiedSince(WallTime(milliseconds: -1))),
        ]
        return [
            ("get", request(.get)),
            ("get-options", request(.get, allOptions)),
            ("get-traced", traced),
            ("put", request(.put(Content(ByteBuffer(string: "milk")), context: nil, condition: nil))),
            ("put-full", request(.put(content, context: context, condition: nil), allOptions)),
            ("put-empty", request(.put(Content(ByteBuffer(), contentType: ""), context: nil, condition: nil))),
            ("delete", request(.delete(context: context, condition: nil))),
            ("update", request(.update(ByteBuffer(bytes: [1, 10]), context: nil, id: nil))),
            (
                "update-full",
                request(
                    .update(
                        ByteBuffer(bytes: [1, 10]), context: context,
                        id: OperationID(client: 0x0123_4567_89ab_cdef, number: 300)), allOptions)
            ),
            (
                "update-round",
                request(
                    .update(ByteBuffer(bytes: [1]), context: nil, id: OperationID(client: 7, number: 3, round: 300)))
            ),
            (
                "update-empty",
                request(.update(ByteBuffer(), context: VersionVector(), id: OperationID(client: 0, number: 0)))
            ),
            (
                "first-incomplete",
                .request(
                    Request(
                        id: id, epoch: Epoch(4), timeLeft: .zero, firstIncomplete: 40,
                        request: ClientRequest(key: key, operation: .delete(context: nil, condition: nil))))
            ),
            (
                "forwarded",
                .request(
                    Request(
                        id: id, epoch: Epoch(4), timeLeft: TimeSpan(nanoseconds: -5), forwarded: true,
                        request: ClientRequest(key: key, operation: .delete(context: nil, condition: nil))))
            ),
        ]
            + conditions.map { name, condition in
                ("if-\(name)", request(.delete(context: VersionVector(), condition: condition)))
            }
    }

    private static var responses: [(String, Message)] {
        [
            ("response-object", response(.object(object))),
            ("response-nothing", response(.object(CausalObject()))),
            ("response-stored", response(.stored(context: context, object: nil))),
            ("response-stored-body", response(.stored(context: context, object: object))),
            ("response-failed", response(.failed(Failure(.timeout, "no answer", outcome: .unknown)))),
        ]
    }

    private static var replicas: [(String, Message)] {
        let e = Epoch(4)
        let write = Store.Event(dot: Dot(minter, 7), previous: 3)
        let projection = Projection(onto: [ByteBuffer(string: "a"), ByteBuffer()])
        let projecting = Fetch(
            exchange: 300, epoch: e, group: group, key: key, digest: nil, timeLeft: .zero,
            abridgement: projection.map { .projection($0) })
        return [
            (
                "store",
                .store(
                    Store(
                        exchange: 9, epoch: e, group: group, key: key, object: object.encoded(), event: write,
                        durable: true))
            ),
            (
                "store-repair",
                .store(
                    Store(
                        exchange: 0, epoch: e, round: 2, group: group, key: key, object: object.encoded(), event: nil,
                        durable: false))
            ),
            (
                "store-hint",
                .store(
                    Store(
                        exchange: 9, epoch: e, group: group, key: key, object: object.encoded(), event: nil,
                        durable: true, hintFor: MemberNumber(300)))
            ),
            (
                "store-run",
                .store(
                    Store(
                        exchange: 9, epoch: e, group: group, key: key, object: object.encoded(),
                        event: Store.Event(dot: Dot(minter, 7), previous: 3, count: 5), durable: false))
            ),
            (
                "store-event",
                .store(
                    Store(
                        exchange: 9, epoch: e, round: 2, group: group, key: key, object: ByteBuffer(bytes: [1, 2]),
                        digest: 0, event: write, durable: false))
            ),
            ("store-batch", .storeBatch(storeBatch)),
            ("store-lacks-base", .storeReply(StoreReply(exchange: 9, epoch: e, status: .lacksBase))),
            (
                "fetch-hints",
                .fetch(
                    Fetch(exchange: 300, epoch: e, group: group, key: key, digest: nil, hints: true, timeLeft: .zero))
            ),
            ("stored", .storeReply(StoreReply(exchange: 9, epoch: e, status: .stored(durable: false)))),
            ("stored-durable", .storeReply(StoreReply(exchange: 9, epoch: e, status: .stored(durable: true)))),
            (
                "stored-all",
                .storeReply(StoreReply(exchange: 9, epoch: e, status: .stored(durable: true), others: [8, 300]))
            ),
            ("store-refused", .storeReply(StoreReply(exchange: 9, epoch: e, status: .refused(.diskFull)))),
            ("fetch", .fetch(Fetch(exchange: 300, epoch: e, group: group, key: key, digest: nil, timeLeft: .zero))),
            (
                "fetch-patience",
                .fetch(
                    Fetch(
                        exchange: 300, epoch: e, group: group, key: key, digest: nil, timeLeft: .milliseconds(1_500)))
            ),
            (
                "fetch-digest",
                .fetch(Fetch(exchange: 300, epoch: e, group: group, key: key, digest: 0, timeLeft: .zero))
            ),
            (
                "fetch-floor",
                .fetch(
                    Fetch(
                        exchange: 300, epoch: e, group: group, key: key, digest: nil,
                        floor: VersionVector([Dot(minter, 7)]), timeLeft: .zero))
            ),
            (
                "fetch-absent-floor",
                .fetchReply(
                    FetchReply(
                        exchange: 300, epoch: e, round: 4, status: .absent, handled: VersionVector([Dot(minter, 7)])))
            ),
            ("fetch-same", .fetchReply(FetchReply(exchange: 300, epoch: e, round: 1, status: .same))),
            ("fetch-object", .fetchReply(FetchReply(exchange: 300, epoch: e, status: .object(object.encoded())))),
            (
                "fetch-having-seen",
                .fetch(
                    Fetch(
                        exchange: 300, epoch: e, group: group, key: key, digest: 7, timeLeft: .zero,
                        abridgement: .delta(beyond: object.context)))
            ),
            (
                "fetch-delta",
                .fetchReply(
                    FetchReply(exchange: 300, epoch: e, status: .delta(object.delta(beyond: object.context, digest: 7)))
                )
            ),
            ("fetch-projecting", .fetch(projecting)),
            (
                "fetch-projection",
                .fetchReply(FetchReply(exchange: 300, epoch: e, status: .projection(object.encoded())))
            ),
            ("fetch-absent", .fetchReply(FetchReply(exchange: 300, epoch: e, status: .absent))),
            ("fetch-refused", .fetchReply(FetchReply(exchange: 300, epoch: e, status: .refused(.notInSync)))),
            ("fetch-batch", .fetchBatch(fetchBatch)),
            ("fetch-same-all", fetchReply(.same, others: [8, 301])),
            ("fetch-absent-losses", fetchReply(.absent, hasLosses: true)),
            (
                "context-query",
                .contextQuery(
                    ContextQuery(epoch: e, keys: [ContextQuery.Key(request: 300, group: group, key: key)])
                )
            ),
            (
                "context-reply",
                .contextReply(
                    ContextReply(
                        epoch: e,
                        answers: [object.context, VersionVector(), nil].map { .init(request: 300, context: $0) }))
            ),
            ("ordering", .ordering(ordering)),
            ("broadcast", .broadcastRequest(BroadcastRequest(correlationID: 300, broadcast: broadcast))),
            ("broadcast-reply", .broadcastReply(BroadcastReply(correlationID: 300, answers: broadcastAnswers))),
            ("feed-query", .feedQuery(FeedMessage(correlationID: 300, epoch: e, body: key.bytes))),
            ("feed-reply", .feedReply(FeedMessage(correlationID: 300, epoch: e, body: ByteBuffer()))),
            ("scan", .scan(Scan(exchange: 1, epoch: e, group: group, start: ByteBuffer(), maxBytes: 65_536))),
            ("scan-from", .scan(Scan(exchange: 1, epoch: e, group: group, start: key.bytes, maxBytes: 1))),
            (
                "scan-batch",
                .scanReply(
                    ScanReply(
                        exchange: 1, epoch: e, round: 2,
                        status: .batch(
                            [ScannedObject(key: key, object: object.encoded())], next: key.bytes, clock: nil)))
            ),
            (
                "scan-first",
                .scanReply(ScanReply(exchange: 1, epoch: e, status: .batch([], next: key.bytes, clock: clock)))
            ),
            (
                "scan-unreadable",
                .scanReply(
                    ScanReply(
                        exchange: 1, epoch: e, round: 2,
                        status: .batch([ScannedObject(key: key, object: nil)], next: nil, clock: nil)))
            ),
            ("round", .roundReport(RoundReport(epoch: e, round: 300, heard: 299, wanted: 305))),
            (
                "scan-handover",
                .scan(
                    Scan(
                        exchange: 1, epoch: e, group: group, start: ByteBuffer(), maxBytes: 65_536,
                        attempt: 0x0102_0304_0506_0708))
            ),
            (
                "scan-handover-batch",
                .scanReply(
                    ScanReply(
                        exchange: 1, epoch: e, round: 2,
                        status: .batch(
                            [ScannedObject(key: key, object: object.encoded(), dots: [Dot(minter, 7)])], next: nil,
                            clock: clock), vouching: 0x0102_0304_0506_0708, keys: 300))
            ),
            (
                "handover-done",
                .handoverDone(HandoverDone(epoch: e, partition: PartitionIndex(300), slot: 2, attempt: 77))
            ),
            (
                "transition",
                .transitionReport(
                    TransitionReport(
                        epoch: e,
                        complete: [.init(PartitionIndex(0), attempt: 5), .init(PartitionIndex(300), attempt: 77)],
                        learnt: [MemberNumber(1), MemberNumber(200)], void: [3, 5]))
            ),
            ("transition-begins", .transitionReport(TransitionReport(epoch: e, complete: [], learnt: []))),
            ("scan-end", .scanReply(ScanReply(exchange: 1, epoch: e, status: .batch([], next: nil, clock: nil)))),
            (
                "adverts",
                .adverts(
                    Adverts(
                        epoch: e, number: 3,
                        adverts: [
                            .init(group: group, clock: clock),
                            .init(group: Group(partition: PartitionIndex(0), n: 2), clock: PartitionClock()),
                        ]))
            ),
            ("adverts-of-a-round", .adverts(Adverts(epoch: e, number: 3, round: 7, adverts: []))),
            (
                "pull",
                .pull(
                    Pull(exchange: 9, epoch: e, group: group, handled: clock, wanted: [key], maxBytes: 65_536))
            ),
            (
                "offer",
                .offer(
                    Offer(
                        exchange: 9, epoch: e, round: 2,
                        status: .batch(
                            [
                                OfferedObject(key: key, dots: [Dot(minter, 7)], digest: 5, object: object.encoded()),
                                OfferedObject(key: key, dots: [], digest: 0, object: nil),
                            ], isLast: true, forgotten: true)))
            ),
            (
                "compare",
                .compare(
                    Compare(
                        exchange: 4, epoch: e, group: group, start: key.bytes, end: ByteBuffer(string: "z"), keys: 2,
                        digest: 77, maxKeys: 256, maxBytes: 65_536))
            ),
            (
                "comparison-differs",
                .comparison(
                    Comparison(
                        exchange: 4, epoch: e,
                        status: .differs([Comparison.Entry(key: key, digest: 5)], end: ByteBuffer(string: "y"))))
            ),
            ("comparison-same", .comparison(Comparison(exchange: 4, epoch: e, status: .same))),
            ("comparison-refused", .comparison(Comparison(exchange: 4, epoch: e, status: .refused(.notInSync)))),
            ("offer-refused", .offer(Offer(exchange: 9, epoch: e, status: .refused(.notInSync)))),
            (
                "list-keys",
                .listPage(
                    ListPage(
                        exchange: 3, epoch: e, group: group, question: .keys(bucket: ByteBuffer(string: "b")),
                        start: key.bytes, maxItems: 1_000))
            ),
            (
                "list-buckets",
                .listPage(
                    ListPage(
                        exchange: 3, epoch: e, group: group, question: .buckets(type: ByteBuffer(string: "default")),
                        maxItems: 1_000))
            ),
            (
                "list-terms",
                .listPage(
                    ListPage(
                        exchange: 3, epoch: e, group: group,
                        question: .terms(
                            bucket: ByteBuffer(string: "b"),
                            IndexRange(
                                index: ByteBuffer(string: "age_int"), least: ByteBuffer(string: "1"),
                                greatest: ByteBuffer(string: "9"))), maxItems: 1_000))
            ),
            (
                "listed",
                .listedPage(
                    ListedPage(
                        exchange: 3, epoch: e,
                        status: .items(
                            [
                                ListedPage.Item(name: ByteBuffer(string: "ann")),
                                ListedPage.Item(name: ByteBuffer(string: "ben"), term: ByteBuffer(string: "7")),
                            ], next: key.bytes)))
            ),
            (
                "list-count",
                .listPage(ListPage(.count(bucket: ByteBuffer(string: "b")), in: 1 ..< 4, n: 3, maxItems: 0))
            ),
            ("listed-count", .listedPage(ListedPage(exchange: 3, epoch: e, status: .count(0)))),
            ("listed-counting", .listedPage(ListedPage(exchange: 3, epoch: e, status: .count(nil)))),
            ("listed-too-wide", .listedPage(ListedPage(exchange: 3, epoch: e, status: .tooWide))),
            ("listed-refused", .listedPage(ListedPage(exchange: 3, epoch: e, status: .refused(.notInSync)))),
            ("scan-refused", .scanReply(ScanReply(exchange: 1, epoch: e, status: .refused(.notInSync)))),
        ]
    }

    private static var cluster: [(String, Message)] {
        let bucket = ObjectKey.bucketPrefix(type: ByteBuffer(string: "default"), bucket: ByteBuffer(string: "carts"))
        var properties = BucketProperties()
        properties.r = .one
        properties.w = .all
        properties.pr = .count(0)
        properties.pw = .quorum
        properties.dw = .count(3)
        properties.nodeConfirms = .count(2)
        properties.basicQuorum = true
        properties.notfoundOK = false
        properties.sloppy = false
        properties.returnBody = true
        properties.timeout = .seconds(2)
        let author = MemberNumber(2)
        return [
            ("layout-request", .layoutRequest(LayoutRequest(epoch: Epoch(4)))),
            ("layout-reply", .layoutReply(LayoutReply(layout: ByteBuffer(bytes: [1, 2, 3])))),
            (
                "response-round",
                .response(
                    Response(
                        id: id,
                        reply: ClientReply(
                            result: .stored(context: VersionVector(), object: nil),
                            receipt: Receipt(coordinator: MemberNumber(1), epoch: Epoch(4), round: 300))))
            ),
            ("layout-reply-round", .layoutReply(LayoutReply(layout: ByteBuffer(bytes: [1]), round: 300))),
            ("heartbeat", .heartbeat(Heartbeat(sequence: 128, isReply: false, epoch: Epoch(4)))),
            ("heartbeat-reply", .heartbeat(Heartbeat(sequence: 128, isReply: true, epoch: Epoch(4)))),
            (
                "gossip",
                .gossip(
                    Gossip(epoch: Epoch(4), content: ByteBuffer(bytes: [1, 1, 5]), wall: WallTime(milliseconds: 0)))
            ),
            (
                "gossip-time",
                .gossip(
                    Gossip(
                        epoch: Epoch(4), content: ByteBuffer(bytes: [1, 1, 5]),
                        wall: WallTime(milliseconds: 1_700_000_000_000)))
            ),
            (
                "properties",
                .properties(
                    PropertiesUpdate(
                        bucket: bucket, patch: .init(replacingAllWith: properties),
                        stamp: .init(time: 77, author: author)))
            ),
            (
                "properties-reset",
                .properties(PropertiesUpdate(bucket: bucket, patch: .reset, stamp: .init(time: 78, author: author)))
            ),
            ("introduce", .introduce(Introduce(epoch: Epoch(4), store: 0x0102_0304_0506_0708))),
            ("introduced-new", .introduceReply(IntroduceReply(epoch: Epoch(4), knownBefore: false, known: []))),
            (
                "introduced-round",
                .introduceReply(IntroduceReply(epoch: Epoch(4), knownBefore: false, known: [], round: 17))
            ),
            (
                "introduced-accepted",
                .introduceReply(IntroduceReply(epoch: Epoch(4), knownBefore: true, known: [], mayHaveAccepted: true))
            ),
            (
                "introduced-known",
                .introduceReply(
                    IntroduceReply(
                        epoch: Epoch(4), knownBefore: true,
                        known: [KnownStore(MemberNumber(1), store: 9), KnownStore(MemberNumber(300), store: 0)]))
            ),
        ]
    }
}

extension Samples {
    /// A promise brings an acceptor record, so these bytes hold the record's stored format too.
    fileprivate static var ordering: Ordering {
        let ballot = OrderingBallot(epoch: Epoch(7), number: 3, member: MemberNumber(2), nonce: 9)
        let dot = Dot(ReplicaID(member: MemberNumber(2), incarnation: Incarnation(nonce: 9)).ordered, 5)
        let outline = BatchOutline(id: Stamp(ballot, 1), position: 4, writes: [.init(key: key, dot: dot)])
        var record = AcceptorRecord()
        (record.promised, record.stamp) = (ballot, Stamp(ballot, 2))
        record.accepted = .unapplied(
            OrderedBatch(
                id: Stamp(ballot, 2), slot: 1, round: 6, position: 5, isExempt: true, predecessor: outline,
                base: [.init(key: key, context: VersionVector([dot]), siblings: 1)],
                writes: [
                    .init(
                        key: key, runs: [DotRun(dot, count: 2)], object: ByteBuffer(string: "o"),
                        events: [ByteBuffer(string: "e")])
                ]))
        var applied = record
        (applied.accepted, applied.isLost) = (.applied(outline), true)
        let steps: [OrderingStep] = [
            .promise(
                ballot, record, objects: [KeyedObject(key: key, object: ByteBuffer(string: "o"), round: 6)],
                abandoned: []),
            .promise(ballot, applied, objects: [], abandoned: [Stamp(ballot, 2)]),
        ]
        return Ordering(epoch: Epoch(7), items: steps.map { Ordering.Item(group, $0) })
    }
}
