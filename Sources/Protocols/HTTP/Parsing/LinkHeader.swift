// Link headers as Riak's clients write them: `</buckets/B/keys/K>; riaktag="T"`, in the oldest form `</riak/B/K>`, many
// to a line or on lines of their own; and `</buckets/B>; rel="up"`, which names the parent bucket and stores nothing.

import CoterieAPI
import CoteriePrimitives
import CoterieTypes
import HTTPTypes
import NIOCore

/// Reading and writing of links.
enum LinkHeader {
    private static let forms = "</buckets/BUCKET/keys/KEY>; riaktag=\"TAG\" or </riak/BUCKET/KEY>; riaktag=\"TAG\""
    /// Lines of a Link header are kept below this. Riak's Python client reads one line alone, and of no more than 64 KiB.
    private static let lineBytes = 60 << 10

    /// Reads the links of all Link lines of a store to `bucket`.
    static func parse(_ lines: [String], bucket: ByteBuffer) throws(Problem) -> [Link] {
        var links: [Link] = []
        for line in lines {
            for item in line.parts(between: ",") {
                if let link = try link(item, bucket: bucket) { links.append(link) }
            }
        }
        return links
    }

    /// Adds the lines that answer with `links`, behind the link to the bucket; percent-encoded.
    static func add(_ links: [Link], in path: BucketPath, to headers: inout HeaderLines) {
        var items = links.map { link in
            let (bucket, key) = (PercentCoding.encode(link.bucket.utf8), PercentCoding.encode(link.key.utf8))
            let place = path.form == .oldest ? "/riak/\(bucket)/\(key)" : "/buckets/\(bucket)/keys/\(key)"
            return "<\(place)>; riaktag=\"\(PercentCoding.encode(link.tag.utf8))\""
        }[...]
        func fill(_ out: inout ByteWriter, lineFrom start: Int) {
            while let item = items.first, out.count - start + item.utf8.count + 2 <= lineBytes {
                out.literal(", ")
                out.text(items.removeFirst())
            }
        }
        let room = min(lineBytes, items.reduce(0) { $0 + $1.utf8.count + 2 })
        headers.add(.link, atMost: 32 + 3 * path.bucket.readableBytes + room) { out in
            let start = out.count
            out.literal(path.form == .oldest ? "</riak/" : "</buckets/")
            path.bucket.withUnsafeReadableBytes { PercentCoding.write($0, to: &out) }
            out.literal(">; rel=\"up\"")
            fill(&out, lineFrom: start)
        }
        while let first = items.popFirst() {
            headers.add(.link, atMost: first.utf8.count + room) { out in
                let start = out.count
                out.text(first)
                fill(&out, lineFrom: start)
            }
        }
    }

    /// One link; nil for the link to the parent bucket.
    private static func link(_ item: String, bucket: ByteBuffer) throws(Problem) -> Link? {
        guard item.hasPrefix("<"), let close = item.firstIndex(of: ">") else { throw malformed(item) }
        let target = item[item.index(after: item.startIndex) ..< close]
        let parameters = item[item.index(after: close)...].parts(between: ";")
        let place = try segments(target, item)
        if let relation = parameters.compactMap({ $0.parameter("rel") }).first {
            guard relation == "up", place.count == 2, ByteBuffer(bytes: place[1]) == bucket else {
                throw malformed(item)
            }
            return nil
        }
        guard let tag = parameters.compactMap({ $0.parameter("riaktag") }).first else { throw malformed(item) }
        let isPlain = place.count == 4 && place[0].elementsEqual("buckets".utf8) && place[2].elementsEqual("keys".utf8)
        let isOldest = place.count == 3 && place[0].elementsEqual("riak".utf8)
        guard isPlain || isOldest, let bucket = text(place[1]), let key = text(place[place.count - 1]),
            case .success(let tagBytes) = PercentCoding.decode(Array(tag.utf8)[...]), let tag = text(tagBytes)
        else { throw malformed(item) }
        return Link(bucket: bucket, key: key, tag: tag)
    }

    private static func segments(_ target: Substring, _ item: String) throws(Problem) -> [[UInt8]] {
        guard target.hasPrefix("/") else { throw malformed(item) }
        var segments: [[UInt8]] = []
        for part in Array(target.utf8.dropFirst()).split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: false)
        {
            guard case .success(let decoded) = PercentCoding.decode(part), !decoded.isEmpty else {
                throw malformed(item)
            }
            segments.append(decoded)
        }
        return segments
    }

    private static func text(_ bytes: [UInt8]) -> String? { String(validating: bytes, as: UTF8.self) }

    private static func malformed(_ item: String) -> Problem {
        .bad("Invalid Link header. Links must be of the form\n\(forms)\nnot \(item.prefix(200))")
    }
}
