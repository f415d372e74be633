// Conditional headers (RFC 9110, section 13) and Riak's `X-Riak-If-Not-Modified`.
//
// A read evaluates them on its answer. A store or a delete passes one on as a `Condition`, so that it means the same at
// every protocol. HTTP dates have whole seconds, and are compared with a value's `date`.

import CoterieCausality
import CoteriePrimitives
import CoterieWire
import HTTPTypes

/// A list of entity tags, or `*`.
enum EntityTags: Hashable, Sendable {
    case any
    /// Without their quotes. Weak ones are left out of a strong comparison.
    case tags([String])

    /// Reads `*` or `"a", W/"b"`; tags without quotes are taken as they are, as Riak takes them.
    init(_ header: String, isStrong: Bool) {
        if header.trimmed() == "*" {
            self = .any
            return
        }
        self = .tags(
            header.split(separator: ",").compactMap { item in
                var text = item.trimmed()
                if text.hasPrefix("W/") {
                    if isStrong { return nil }
                    text.removeFirst(2)
                }
                text = Self.unquoted(text)
                return text.isEmpty ? nil : text
            })
    }

    static func unquoted(_ text: String) -> String {
        text.count >= 2 && text.hasPrefix("\"") && text.hasSuffix("\"") ? String(text.dropFirst().dropLast()) : text
    }

    /// The vtag behind an entity tag: a write's condition may name the value by the tag of its envelope.
    static func vtag(_ tag: String) -> String {
        tag.hasSuffix(ObjectJSON.tagSuffix) ? String(tag.dropLast(ObjectJSON.tagSuffix.count)) : tag
    }

    func matches(_ tag: String) -> Bool {
        switch self {
        case .any: true
        case .tags(let tags): tags.contains(tag)
        }
    }
}

/// The conditional headers of one request.
struct Conditions: Sendable {
    private var ifMatch: EntityTags?
    private var ifNoneMatch: EntityTags?
    private var ifModifiedSince: WallTime?
    private var ifUnmodifiedSince: WallTime?
    private var ifNotModified: VersionVector?

    init(_ headers: HTTPFields, key: ObjectKey, limits: Limits) throws(Problem) {
        guard headers.contains(where: { Self.mayBeCondition($0.name) }) else { return }
        ifMatch = headers[.ifMatch].map { EntityTags($0, isStrong: true) }
        ifNoneMatch = headers[.ifNoneMatch].map { EntityTags($0, isStrong: false) }
        ifModifiedSince = Self.date(headers, .ifModifiedSince)
        ifUnmodifiedSince = Self.date(headers, .ifUnmodifiedSince)
        ifNotModified = try headers.context(.ifNotModified, of: key, limits: limits)
    }

    /// One look at each header costs less than five searches.
    private static func mayBeCondition(_ name: HTTPField.Name) -> Bool {
        name.canonicalName.utf8.first == UInt8(ascii: "i") || name == .ifNotModified
    }

    /// A header that is not a date is ignored (RFC 9110, sections 13.1.3 and 13.1.4).
    private static func date(_ headers: HTTPFields, _ name: HTTPField.Name) -> WallTime? {
        headers[name].flatMap { HTTPDate.parse($0.trimmed()) }
    }

    /// What a read with these headers answers.
    enum Verdict: Hashable, Sendable {
        case proceed
        /// 304
        case notModified
        /// 412, and the header that failed.
        case failed(String)
    }

    /// Evaluates a read's answer, in the order of RFC 9110, section 13.2.2.
    /// - Parameter date: `StoredValues.date`.
    func verdict(tag: @autoclosure () -> String, date: @autoclosure () -> WallTime?) -> Verdict {
        if let ifMatch {
            guard ifMatch.matches(tag()) else { return .failed("If-Match") }
        } else if let since = ifUnmodifiedSince, let date = date(), date > since {
            return .failed("If-Unmodified-Since")
        }
        if let ifNoneMatch { return ifNoneMatch.matches(tag()) ? .notModified : .proceed }
        if let since = ifModifiedSince, let date = date(), date <= since { return .notModified }
        return .proceed
    }

    /// The one condition of a store or a delete. An entity tag supersedes the date of the same direction, as RFC 9110
    /// says; any other two are refused, because a store takes one.
    func ofWrite() throws(Problem) -> Condition? {
        var found: [(header: String, condition: Condition)] = []
        if let ifNotModified { found.append(("X-Riak-If-Not-Modified", .unmodified(ifNotModified))) }
        switch ifMatch {
        case .any: found.append(("If-Match", .present))
        case .tags(let tags): found.append(("If-Match", .anyVtag(tags.map(EntityTags.vtag))))
        case nil:
            if let since = ifUnmodifiedSince {
                found.append(("If-Unmodified-Since", .unmodifiedSince(since.endOfSecond)))
            }
        }
        switch ifNoneMatch {
        case .any: found.append(("If-None-Match", .absent))
        case .tags(let tags): found.append(("If-None-Match", .noVtag(tags.map(EntityTags.vtag))))
        case nil:
            if let since = ifModifiedSince { found.append(("If-Modified-Since", .modifiedSince(since.endOfSecond))) }
        }
        guard found.count <= 1 else {
            throw .bad(
                "a store or a delete takes one condition; this one has "
                    + found.map(\.header).joined(separator: " and "))
        }
        return found.first?.condition
    }
}

extension WallTime {
    /// The last millisecond of the second that begins here.
    fileprivate var endOfSecond: WallTime { WallTime(milliseconds: milliseconds + 999) }
}

extension HTTPFields {
    /// The causal context in a header; nil where the header is absent or empty.
    func context(_ name: HTTPField.Name, of key: ObjectKey, limits: Limits) throws(Problem) -> VersionVector? {
        guard let text = self[name]?.trimmed(), !text.isEmpty else { return nil }
        return try VersionVector(context: text, of: key, from: name.rawName, limits: limits)
    }
}

extension VersionVector {
    /// The causal context that a client sent for this key; `source` is where, for errors.
    init(context text: String, of key: ObjectKey, from source: String, limits: Limits) throws(Problem) {
        do {
            self = try CausalContext(text: text, limits: .init(frameBytes: limits.maxFrameBytes)).vector(for: key)
        } catch {
            let code: ErrorCode =
                switch error {
                case .tooLarge, .tooManyEntries: .contextTooLarge
                default: .badRequest
                }
            throw Problem(.badRequest, code.description, "\(source): \(error)")
        }
    }
}
