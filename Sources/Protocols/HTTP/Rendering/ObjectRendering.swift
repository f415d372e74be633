// An object as Riak's clients know it: one value with its headers, or 300 with the siblings' vtags as text or all the
// siblings as the parts of a multipart body.

import CoterieAPI
import CoterieCausality
import CoteriePrimitives
import CoterieTypes
import CoterieWire
import HTTPTypes
import NIOCore

/// Renders what a key holds.
struct ObjectRendering: Sendable {
    let path: BucketPath
    /// Names the boundary of a multipart body: unguessable, so that no value can contain it on purpose.
    let boundary: @Sendable () -> String

    /// The media types that siblings have, in Riak's order.
    static let siblingTypes = ["text/plain", "multipart/mixed"]

    /// The answer in the form that `accept` asks for, which has passed `check`.
    func answer(_ values: StoredValues, accept: Accept) -> Answer {
        var answer = values.values.count == 1 ? single(values.values[0]) : siblings(values.values, accept: accept)
        answer.describe(values)
        return answer
    }

    /// Throws 406 where `accept` takes no form of the values.
    static func check(_ values: StoredValues, accept: Accept) throws(Problem) {
        if accept.refusesNothing { return }
        if values.values.count == 1 {
            guard let type = MediaType(parsing: values.values[0].content.contentType),
                accept.quality(of: type.essence) == 0
            else { return }
            throw notAcceptable("a value of the type \(type.essence)", "\(type.essence) or \(ObjectJSON.mediaType)")
        }
        guard accept.choose(siblingTypes) == nil else { return }
        throw notAcceptable(
            "\(values.values.count) siblings",
            "text/plain, multipart/mixed or \(ObjectJSON.mediaType), or with ?vtag= one of them")
    }

    private func single(_ value: StoredValue) -> Answer {
        var answer = Answer(.ok, body: value.content.value)
        addHeaders(of: value.content, to: &answer.headers)
        return answer
    }

    private func siblings(_ values: [StoredValue], accept: Accept) -> Answer {
        guard accept.choose(Self.siblingTypes) == "multipart/mixed" else {
            return Answer(.multipleChoices, text: "Siblings:\n" + values.map { $0.vtag + "\n" }.joined())
        }
        let boundary = boundary()
        return Answer(
            .multipleChoices, body: multipart(values, boundary: boundary),
            contentType: "multipart/mixed; boundary=\(boundary)")
    }

    private static func notAcceptable(_ what: String, _ allowed: String) -> Problem {
        Problem(
            .notAcceptable, "not_acceptable",
            "the key holds \(what), which the Accept header does not take; it can be had as \(allowed)")
    }

    /// Each sibling as a part with headers of its own (RFC 2046), in the form that Riak's clients split.
    private func multipart(_ values: [StoredValue], boundary: String) -> ByteBuffer {
        var body = ByteBuffer()
        body.reserveCapacity(values.reduce(64) { $0 + $1.content.value.readableBytes + 512 })
        for value in values {
            body.writeString("\r\n--\(boundary)")
            var headers = HeaderLines()
            addHeaders(of: value.content, to: &headers)
            // Without quotes, unlike the header of an answer: so Riak writes it, and its clients read it.
            headers.add(.eTag, value.vtag)
            if let modified = value.modified { headers.addLastModified(modified) }
            body.writeImmutableBuffer(headers.bytes)
            body.writeString("\r\n\r\n")
            body.writeImmutableBuffer(value.content.value)
        }
        body.writeString("\r\n--\(boundary)--\r\n")
        return body
    }

    /// The headers that were stored with a value.
    private func addHeaders(of content: Content, to headers: inout HeaderLines) {
        let type = content.contentType.isEmpty ? Content.defaultContentType : content.contentType
        headers.add(
            .contentType,
            content.charset.isEmpty ? type : "\(type); charset=\(MediaType.quotedIfNeeded(content.charset))")
        if !content.contentEncoding.isEmpty { headers.add(.contentEncoding, content.contentEncoding) }
        if let expires = content.expires { headers.add(.expiry, expires.iso8601) }
        LinkHeader.add(content.links, in: path, to: &headers)
        for pair in content.metadata {
            Self.append(StoredHeaders.metadataPrefix + MetadataName.encode(pair.name), pair.value, to: &headers)
        }
        guard !content.indexes.isEmpty else { return }
        for pair in content.indexes.joinedByName() {
            Self.append(StoredHeaders.indexPrefix + MetadataName.encode(pair.name), pair.value, to: &headers)
        }
    }

    private static func append(_ name: String, _ value: String, to headers: inout HeaderLines) {
        // An encoded name is a token. A value of before there was a limit may have more headers than an answer can.
        if headers.count < 2 * Content.maxWrittenEntries, let name = HTTPField.Name(name) {
            headers.add(name, value)
        }
    }
}

extension Answer {
    /// Adds the headers that every form of an object has.
    /// - Parameter isEnvelope: the entity tag is that of `ObjectJSON`.
    mutating func describe(_ values: StoredValues, isEnvelope: Bool = false) {
        headers.add(.vclock, values.context, .standard)
        headers.add(.vary, literal: "Accept")
        if !values.values.isEmpty {
            headers.add(.eTag, atMost: ByteWriter.vtagBytes + ObjectJSON.tagSuffix.utf8.count + 2) {
                $0.literal("\"")
                values.writeTag(to: &$0)
                if isEnvelope { $0.text(ObjectJSON.tagSuffix) }
                $0.literal("\"")
            }
        }
        if let modified = values.lastModified { headers.addLastModified(modified) }
        if values.values.count == 1, let stored = values.values[0].content.metadata.first(where: \.isCacheControl) {
            headers.add(.cacheControl, stored.value)
        }
    }
}
