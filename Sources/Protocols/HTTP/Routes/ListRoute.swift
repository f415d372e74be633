// Lists of buckets and keys, and questions to secondary indexes. All of them ask every partition. A name that is not UTF-8 is listed
// as `{"base64":"…"}`.

import CoterieGateway
import CoteriePrimitives
import CoterieAPI
import CoterieRing
import CoterieWire
import HTTPTypes
import NIOCore

/// `…/index/NAME/TERM` or `…/index/NAME/LEAST/GREATEST`.
struct IndexPath: Hashable, Sendable {
    let path: BucketPath
    let index: ByteBuffer
    let least: ByteBuffer
    let greatest: ByteBuffer?
}

extension Routes {
    func listBuckets(_ typeName: ByteBuffer, _ query: Query) async throws -> Answer {
        try await list(.buckets(type: typeName), "buckets", try bucketType(typeName), query)
    }

    func listKeys(_ path: BucketPath, _ query: Query) async throws -> Answer {
        let bucket = ObjectKey.bucketPrefix(type: path.type, bucket: path.bucket)
        return try await list(.keys(bucket: bucket), "keys", try bucketType(path.type), query)
    }

    /// `{"keys":["a","b"]}`; with `keys=stream` one such object after the other, as they are found.
    private func list(
        _ question: ListingQuestion, _ name: String, _ type: BucketType, _ query: Query
    ) async throws -> Answer {
        let options = try pageOptions(query)
        let prefix = ByteBuffer(bytes: query.pairs.first { $0.name == "prefix" }?.value ?? [])
        var progress = ListingProgress(question, prefix: prefix, of: type, in: gateway.layout)
        switch query[name] {
        case "stream":
            return Answer(.ok, contentType: "application/json") { [self, progress] write in
                var progress = progress
                do {
                    while let items = try await next(&progress, options) {
                        if !items.isEmpty { try await write(Answer(.ok, json: [name: names(items)]).body) }
                    }
                    try await write(Answer(.ok, json: [name: [JSONValue]()]).body)
                } catch let problem as Problem {
                    // The status has gone out: the last object says that the list is not whole.
                    try await write(Answer(.ok, json: ["error": JSONValue.string(problem.detail)]).body)
                }
            }
        case "true":
            var found: [ListedPage.Item] = []
            while let items = try await next(&progress, options) { found += items }
            return Answer(.ok, json: [name: names(found)])
        default:
            throw Problem.bad(
                "\(name) query parameter must be true (one list) or stream (as they are found), as in ?\(name)=true")
        }
    }

    func askIndex(_ path: IndexPath, _ query: Query) async throws -> Answer {
        let type = try bucketType(path.path.type)
        let range: IndexRange
        do throws(RiakConventions.Refusal) {
            range = try RiakConventions.range(
                index: path.index, least: path.least, greatest: path.greatest ?? path.least)
        } catch {
            throw Problem.bad(error.text)
        }
        var maxResults: Int?
        if let text = query["max_results"] {
            guard let count = Int(text), count > 0 else {
                throw Problem.bad(
                    "max_results query parameter must be a whole number above 0, not \"\(printable(text))\"")
            }
            maxResults = count
        }
        guard query["term_regex"] == nil else { throw Problem.bad("term_regex is not served here: ask for a range") }
        guard try RequestParameters.boolean(query, "return_body") != true else {
            throw Problem.bad("return_body is not served here: read the keys that were found")
        }
        let bucket = ObjectKey.bucketPrefix(type: path.path.type, bucket: path.path.bucket)
        guard
            var answer = IndexQuery(
                range, in: bucket, of: type, in: gateway.layout, maxResults: maxResults,
                continuation: query["continuation"])
        else {
            throw Problem.bad("continuation is not one that an answer had")
        }
        let options = try pageOptions(query)
        while let page = answer.next {
            try await ask(for: page, options) { (status) throws(Failure) in try answer.take(status) }
        }
        let withTerms =
            try RequestParameters.boolean(query, "return_terms") == true && path.greatest != nil && range.isStored
        let (found, continuation) = answer.result()
        var parts = [Self.entries(found, withTerms: withTerms)]
        if let continuation { parts.append(["continuation": .string(continuation)]) }
        guard try RequestParameters.boolean(query, "stream") == true else {
            return Answer(.ok, json: parts.reduce(into: [:]) { $0.merge($1) { first, _ in first } })
        }
        return inParts(parts)
    }

    private static func entries(_ items: [ListedPage.Item], withTerms: Bool) -> [String: JSONValue] {
        guard withTerms else { return ["keys": .array(items.map { JSONValue(bytes: $0.name) })] }
        let results: [JSONValue] = items.map {
            .object([String(buffer: $0.term ?? ByteBuffer()): JSONValue(bytes: $0.name)])
        }
        return ["results": .array(results)]
    }

    /// As Riak streams it: a multipart body. Entries are in order only when all are known, so that one part has them.
    private func inParts(_ parts: [[String: JSONValue]]) -> Answer {
        let boundary = drawName()
        var body = ByteBuffer()
        for part in parts {
            body.writeString("\r\n--\(boundary)\r\nContent-Type: application/json\r\n\r\n")
            body.writeImmutableBuffer(Answer(.ok, json: part).body)
        }
        body.writeString("\r\n--\(boundary)--\r\n")
        return Answer(.ok, body: body, contentType: "multipart/mixed;boundary=\(boundary)")
    }

    private func names(_ items: [ListedPage.Item]) -> [JSONValue] { items.map { JSONValue(bytes: $0.name) } }

    private struct PageOptions {
        let r: Quorum?
        let deadline: NIODeadline
    }

    /// The timeouts 0 and `infinity` are as long as a request may take at all.
    private func pageOptions(_ query: Query) throws(Problem) -> PageOptions {
        let limits = gateway.limits
        let timeout =
            ["0", "infinity"].contains(query["timeout"])
            ? limits.maxTimeout
            : try RequestParameters(query, n: 1, limits: limits, isDelete: false).options.timeout
                ?? limits.defaultTimeout
        return PageOptions(
            r: try RequestParameters.quorum(query, "r"), deadline: .now() + .nanoseconds(timeout.nanoseconds))
    }

    /// The next items; nil when everything is listed.
    private func next(
        _ progress: inout ListingProgress, _ options: PageOptions
    ) async throws -> [ListedPage.Item]? {
        guard let page = progress.next else { return nil }
        return try await ask(for: page, options) { (status) throws(Failure) in try progress.take(status) }
    }

    private func ask<Taken>(
        for page: ListPage, _ options: PageOptions, take: (ListedPage.Status) throws(Failure) -> Taken
    ) async throws -> Taken {
        let status = await data.list(page.reading(options.r), until: options.deadline)
        guard NIODeadline.now() < options.deadline else {
            throw Problem(
                ErrorCode.timeout.httpStatus, ErrorCode.timeout.description,
                "request timed out\nthe listing is not complete; give it more time by ?timeout=MILLISECONDS")
        }
        do throws(Failure) {
            return try take(status)
        } catch {
            throw Problem(error, receipt: nil, kind: .read)
        }
    }
}
