// GET and PUT of `/types/T/buckets/B/keys/K`, on a connection that is kept.

import CoterieHTTP
import CoteriePrimitives
import CoterieRing
import CoterieWire
import DequeModule
import NIOCore
import NIOHTTP1

struct HTTPDialect: Dialect {
    /// What stands before a key's name, and behind it.
    private let path: String
    private let getQuery: String
    private let putQuery: String
    private let headers: HTTPHeaders
    private var output: [HTTPClientRequestPart] = []
    private var head: HTTPResponseHead?
    /// Of an answer that is no single value.
    private var text = ByteBuffer()
    private var answers = Deque<BenchAnswer>()

    init(_ plan: BenchPlan, at endpoint: Endpoint) {
        func query(_ names: String...) -> String {
            let pairs = plan.quorums.filter { names.contains($0.name) }.map { "\($0.name)=\($0.value)" }
            return pairs.isEmpty ? "" : "?" + pairs.joined(separator: "&")
        }
        path = "/types/\(PercentCoding.encode(plan.type.utf8))/buckets/\(PercentCoding.encode(plan.bucket.utf8))/keys/"
        (getQuery, putQuery) = (query("r"), query("w", "dw"))
        headers = ["Host": endpoint.description]
    }

    static func prepare(_ pipeline: ChannelPipeline.SynchronousOperations) throws {
        try pipeline.addHTTPClientHandlers()
    }

    mutating func ask(_ request: BenchRequest) {
        let place = path + String(buffer: request.key.key)
        if let value = request.value {
            var head = HTTPRequestHead(version: .http1_1, method: .PUT, uri: place + putQuery, headers: headers)
            head.headers.add(name: "Content-Type", value: "application/octet-stream")
            head.headers.add(name: "Content-Length", value: String(value.readableBytes))
            output += [.head(head), .body(.byteBuffer(value))]
        } else {
            output.append(
                .head(HTTPRequestHead(version: .http1_1, method: .GET, uri: place + getQuery, headers: headers)))
        }
        output.append(.end(nil))
    }

    mutating func takeOutput() -> [HTTPClientRequestPart] { exchange(&output, with: []) }

    mutating func receive(_ part: HTTPClientResponsePart) {
        switch part {
        case .head(let head):
            self.head = head
            text.clear()
        case .body(let bytes): if head?.status != .ok { text.writeImmutableBuffer(bytes) }
        case .end: if let head { answers.append(answer(head)) }
        }
    }

    mutating func nextAnswer() -> BenchAnswer? { answers.popFirst() }

    private func answer(_ head: HTTPResponseHead) -> BenchAnswer {
        switch head.status {
        case .ok: return .found(values: 1)
        case .noContent: return .stored()
        // A heading, and a line for each sibling.
        case .multipleChoices: return .found(values: text.readableBytesView.count { $0 == UInt8(ascii: "\n") } - 1)
        default:
            let code = head.headers.first(name: "X-Coterie-Error") ?? "status \(head.status.code)"
            if code == "not_found" { return .found(values: 0) }
            return .failed(
                BenchFailure(
                    code: code, message: String(String(buffer: text).prefix { !$0.isNewline }),
                    outcome: head.headers.first(name: "X-Coterie-Outcome") == "unknown" ? .unknown : .notApplied))
        }
    }
}
