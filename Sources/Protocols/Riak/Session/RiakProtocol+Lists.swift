// Lists of buckets and keys, and questions to secondary indexes: group after group, in as many frames as it takes.

import CoterieGateway
import CoteriePrimitives
import CoterieAPI
import CoterieRing
import CoterieWire
import NIOCore

/// The way of one request through all groups. Confined to the event loop.
private final class Walk<Progress>: @unchecked Sendable {
    private(set) var progress: Progress
    let deadline: NIODeadline
    /// What was listed so far, where all of it makes one frame.
    var gathered: [ListedPage.Item] = []

    init(_ progress: Progress, until deadline: NIODeadline) {
        self.progress = progress
        self.deadline = deadline
    }

    func advance<Taken>(by take: (inout Progress) throws(Failure) -> Taken) throws(RiakError) -> Taken {
        guard NIODeadline.now() < deadline else {
            throw RiakError(.timeout, "request timed out: the listing is not complete")
        }
        do throws(Failure) {
            return try take(&progress)
        } catch {
            throw RiakError(error.code, error.message)
        }
    }
}

extension RiakProtocol {
    func list(_ code: RequestCode, _ body: ByteBuffer) throws(RiakError) -> Step {
        let request = try Self.decoded(code) { () throws(ProtobufError) in
            try code == .listKeys ? ListRequest(keys: body) : ListRequest(buckets: body)
        }
        let type = try type(request.bucket.type)
        let question: ListingQuestion =
            code == .listKeys
            ? .keys(bucket: ObjectKey.bucketPrefix(type: request.bucket.type, bucket: try request.bucket.named()))
            : .buckets(type: request.bucket.type)
        let progress = ListingProgress(question, of: type, in: node.layout)
        return Self.listing(Walk(progress, until: deadline(request)), code, isStream: request.isStream)
    }

    /// A whole listing ends by then, or is an error.
    private func deadline(_ request: ListRequest) -> NIODeadline {
        .now() + .nanoseconds(min(request.timeout ?? node.limits.defaultTimeout, node.limits.maxTimeout).nanoseconds)
    }

    private static func listing(_ walk: Walk<ListingProgress>, _ code: RequestCode, isStream: Bool) -> Step {
        guard let page = walk.progress.next else {
            return .answer(code) { out in
                for item in walk.gathered { out.writeField(1, bytes: item.name) }
                if isStream { out.writePresent(2, bool: true) }
            }
        }
        return .list(page, until: walk.deadline) { (status) throws(RiakError) in
            let items = try walk.advance { (progress) throws(Failure) in try progress.take(status) }
            if !isStream { walk.gathered += items }
            let goOn: @Sendable () -> Step = { listing(walk, code, isStream: isStream) }
            guard isStream, !items.isEmpty else { return goOn() }
            var frame = ByteBuffer()
            frame.writeFrame(code.answer) { out in for item in items { out.writeField(1, bytes: item.name) } }
            return .part(frame, then: goOn)
        }
    }

    // MARK: Indexes

    func index(_ request: ListRequest) throws(RiakError) -> Step {
        let type = try type(request.bucket.type)
        let bucket = ObjectKey.bucketPrefix(type: request.bucket.type, bucket: try request.bucket.named())
        guard !request.hasPattern else { throw .bad("term_regex is not served here: ask for a range") }
        guard !request.wantsBodies else { throw .bad("return_body is not served here: read the keys that were found") }
        let range = try range(request)
        guard
            let query = IndexQuery(
                range, in: bucket, of: type, in: node.layout, maxResults: request.maxResults,
                continuation: request.continuation)
        else {
            throw .bad("the continuation is not one that an answer had")
        }
        return Self.asking(Walk(query, until: deadline(request)), request)
    }

    private func range(_ request: ListRequest) throws(RiakError) -> IndexRange {
        let (equal, least, greatest) = request.terms
        do throws(RiakConventions.Refusal) {
            return try RiakConventions.range(
                index: request.index, least: (request.isRange ? least : equal) ?? ByteBuffer(),
                greatest: (request.isRange ? greatest : equal) ?? ByteBuffer())
        } catch {
            throw .bad(error.text)
        }
    }

    private static func asking(_ walk: Walk<IndexQuery>, _ request: ListRequest) -> Step {
        guard let page = walk.progress.next else {
            let (items, continuation) = walk.progress.result()
            return .answer(
                frames(items, continuation, request, withTerms: request.isRange && walk.progress.range.isStored))
        }
        return .list(page, until: walk.deadline) { (status) throws(RiakError) in
            try walk.advance { (query) throws(Failure) in try query.take(status) }
            return asking(walk, request)
        }
    }

    /// RpbIndexResp. A stream tells its continuation behind the entries, in the frame that ends it.
    private static func frames(
        _ items: [ListedPage.Item], _ continuation: String?, _ request: ListRequest, withTerms: Bool
    ) -> ByteBuffer {
        var out = ByteBuffer()
        func writeItems(_ out: inout ByteBuffer) {
            for item in items {
                if request.returnsTerms, withTerms, let term = item.term {
                    out.writeField(2) {
                        $0.writeField(1, bytes: term)
                        $0.writeField(2, bytes: item.name)
                    }
                } else {
                    out.writeField(1, bytes: item.name)
                }
            }
        }
        if request.isStream, !items.isEmpty { out.writeFrame(RequestCode.index.answer, writeItems) }
        out.writeFrame(RequestCode.index.answer) { out in
            if !request.isStream { writeItems(&out) }
            if let continuation { out.writePresent(3, string: continuation) }
            if request.isStream { out.writePresent(4, bool: true) }
        }
        return out
    }
}
