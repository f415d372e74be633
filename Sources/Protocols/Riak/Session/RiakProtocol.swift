// From a frame to its answer: what is asked of the node, and what is said of its reply. No sockets, no state but the
// connection's client id: a test gives it a frame and a reply.

import CoterieAccess
import CoterieCausality
import CoterieGateway
import CoteriePrimitives
import CoterieAPI
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// What has to happen until a request is answered.
enum Step {
    /// The frames of the answer.
    case answer(ByteBuffer)
    case ask(ClientRequest, then: @Sendable (ClientReply) throws(RiakError) -> Step)
    case properties(bucket: ByteBuffer, of: BucketType, then: @Sendable (BucketProperties) throws(RiakError) -> Step)
    case set(PropertiesPatch, bucket: ByteBuffer, then: @Sendable (ClientReply) throws(RiakError) -> Step)

    case list(ListPage, until: NIODeadline, then: @Sendable (ListedPage.Status) throws(RiakError) -> Step)
    /// A frame of an answer that has more; the rest is made when the client has taken it.
    case part(ByteBuffer, then: @Sendable () -> Step)
    case startTLS
    case logIn(Login)

    /// An answer whose body `write` writes.
    static func answer(
        _ request: RequestCode, expecting bytes: Int = usualBytes, _ write: (inout ByteBuffer) -> Void = { _ in }
    ) -> Step {
        var out = ByteBuffer(capacity: bytes)
        out.writeFrame(request.answer, write)
        return .answer(out)
    }

    /// Room for most answers, so that their buffers need not grow.
    static let usualBytes = 256
}

/// The conversation of one connection.
struct RiakProtocol {
    let node: ClientGateway
    /// Draws a name of 22 base62 characters for a key that has none.
    let drawName: @Sendable () -> String
    /// As Riak has it for who does not say.
    var clientID = ByteBuffer(repeating: 0, count: 4)

    /// Whether the frame concerns one key. `begin` then changes nothing, and may be called before the frame's turn.
    static func isKeyed(_ frame: RiakFrame) -> Bool {
        switch RequestCode(rawValue: frame.code) {
        case .get, .put, .delete, .fetchTyped, .updateTyped: true
        default: false
        }
    }

    /// What a frame asks for.
    mutating func begin(_ frame: RiakFrame) throws(RiakError) -> Step {
        guard let code = RequestCode(rawValue: frame.code) else {
            throw .bad("there is no message with the code \(frame.code), or none that is served here")
        }
        let body = frame.body
        try check(code == .startTLS || code == .authenticate ? .greet : .connect)
        switch code {
        case .startTLS: return try startTLS()
        case .authenticate: return try authenticate(body)
        case .ping: return .answer(code)
        case .getClientID:
            let clientID = clientID
            return .answer(code) { $0.writeField(1, bytes: clientID) }
        case .setClientID:
            clientID = try Self.decoded(code) { () throws(ProtobufError) in try Self.onlyField(of: body) }
            return .answer(code)
        case .getServerInfo:
            let name = node.info.name
            return .answer(code) {
                $0.writePresent(1, string: name)
                $0.writePresent(2, string: RiakConventions.version)
            }
        case .get: return try get(try Self.decoded(code) { () throws(ProtobufError) in try GetRequest(body) })
        case .put: return try put(try Self.decoded(code) { () throws(ProtobufError) in try PutRequest(body) })
        case .delete: return try delete(try Self.decoded(code) { () throws(ProtobufError) in try DeleteRequest(body) })
        case .fetchTyped:
            return try fetch(try Self.decoded(code) { () throws(ProtobufError) in try FetchRequest(body) })
        case .updateTyped:
            return try update(try Self.decoded(code) { () throws(ProtobufError) in try UpdateRequest(body) })
        case .getCounter, .updateCounter: return try oldCounter(code, body)
        case .getBucket, .setBucket, .resetBucket, .getBucketType, .setBucketType: return try bucket(code, body)
        case .preferenceList: return try preferenceList(body)
        case .listBuckets, .listKeys: return try list(code, body)
        case .index:
            return try index(try Self.decoded(code) { () throws(ProtobufError) in try ListRequest(index: body) })
        }
    }

    /// Reads a body, and names the message in what is wrong with it.
    static func decoded<T>(_ code: RequestCode, _ read: () throws(ProtobufError) -> T) throws(RiakError) -> T {
        do throws(ProtobufError) {
            return try read()
        } catch {
            throw .bad("message \(code.rawValue) (\(code)): \(error)")
        }
    }

    /// The first field of a message that has no other.
    private static func onlyField(of body: ByteBuffer) throws(ProtobufError) -> ByteBuffer {
        var found = ByteBuffer()
        try ProtobufReader.fields(of: body) { (reader) throws(ProtobufError) in
            guard reader.field == 1 else { return false }
            found = try reader.slice()
            return true
        }
        return found
    }

    /// The bucket type of a request, which must be there.
    func type(_ name: ByteBuffer) throws(RiakError) -> BucketType {
        guard let type = node.layout.bucketType(named: name) else {
            let known = node.layout.bucketTypes.map(\.name).filter {
                node.session.rights.allows(.browse(Scope(type: ByteBuffer(string: $0), bucket: nil)))
            }
            throw RiakError(
                .unknownBucketType,
                "No bucket-type named '\(String(buffer: name))'; there are "
                    + known.joined(separator: ", "))
        }
        return type
    }

    /// What a failure says to Riak's clients. Some look for its beginning.
    static func error(_ failure: Failure, _ receipt: Receipt, isWrite: Bool, n: Int) -> RiakError {
        let text = RiakConventions.text(of: failure, receipt, isWrite: isWrite)
        switch failure.code {
        case .nMismatch, .badQuorum: return RiakError(failure.code, "{n_val_violation,\(n)}: \(text)")
        case .preconditionFailed: return RiakError(failure.code, failure.unmet?.riakWord ?? text)
        default:
            let outcome = failure.outcome == .unknown ? " (outcome unknown)" : ""
            return RiakError(failure.code, text + outcome)
        }
    }
}

extension UnmetCondition {
    /// Riak's clients compare the whole error message with these words.
    fileprivate var riakWord: String {
        switch self {
        case .present: "match_found"
        case .absent: "notfound"
        case .modified: "modified"
        case .notModified: "not modified"
        }
    }
}
