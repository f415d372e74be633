// Who a request is from (`Basic`, RFC 7617; `Bearer`, RFC 6750), and which rights each resource needs.

import CoterieAccess
import CoteriePrimitives
import CoterieWire
import HTTPTypes
import NIOCore

#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

extension Credential {
    /// Nil for another scheme, or a malformed value.
    init?(authorization header: String) {
        let words = header.split(separator: " ")
        guard words.count == 2 else { return nil }
        switch words[0].lowercased() {
        case "bearer": self = .token(String(words[1]))
        case "basic":
            guard let bytes = Data(base64Encoded: String(words[1])), let colon = bytes.firstIndex(of: UInt8(ascii: ":"))
            else { return nil }
            self = .password(
                Login(
                    user: String(decoding: bytes[..<colon], as: UTF8.self),
                    password: String(decoding: bytes[(colon + 1)...], as: UTF8.self)))
        default: return nil
        }
    }
}

extension AccessSession {
    /// Logs in with a request's `Authorization`.
    func logIn(by header: String) async throws(Problem) {
        guard let credential = Credential(authorization: header) else {
            throw unauthenticated("Authorization takes Basic with USER:PASSWORD in base64, or Bearer with a token")
        }
        guard let refusal = await logIn(credential) else { return }
        switch refusal {
        case .wrong, .needsTLS: throw unauthenticated("\(refusal)")
        case .busy: throw Problem(.tooManyRequests, "too_many_logins", "\(refusal)", headers: [.retryAfter: "2"])
        case .usersUnknown:
            throw Problem(.serviceUnavailable, "\(ErrorCode.notInSync)", "\(refusal)", headers: [.retryAfter: "1"])
        }
    }

    func require(_ action: Action) throws(Problem) {
        guard let denial = denial(of: action) else { return }
        guard denial.code == .forbidden else { throw unauthenticated(denial.message) }
        throw Problem(denial, receipt: nil, kind: .read)
    }

    private func unauthenticated(_ text: String) -> Problem {
        // A challenge would make a browser send the password in clear text.
        guard mayLogIn else { return Problem(.forbidden, "tls_required", "\(text): use https://") }
        return Problem(Failure(.unauthenticated, text), receipt: nil, kind: .read)
    }
}

extension Resource {
    /// Checked before a route runs. The gateway checks keys, listings and properties again.
    func action(_ method: HTTPRequest.Method) -> Action {
        let reads = method == .get || method == .head
        func scope(_ path: BucketPath) -> Scope { Scope(type: path.type, bucket: path.bucket) }
        switch self {
        // The dashboard holds no data, and asks for the login itself.
        case .ping, .live, .ready, .dashboard: return .greet
        // The key of /admin/explain, and a generated one, is not known yet.
        case .root, .cart, .adminLayout, .adminRing, .adminExplain, .preferenceList: return .connect
        case .keys(let path), .datatypes(let path), .changes(let path): return .browse(scope(path))
        case .oldestBucket(let path) where method == .post: return .browse(scope(path))
        case .object(let path, let name), .datatype(let path, let name), .oldCounter(let path, let name):
            let key = ObjectKey(type: path.type, bucket: path.bucket, key: name)
            return reads ? .read(key) : .write(key)
        case .buckets(let type): return .browse(Scope(type: type, bucket: nil))
        case .index(let index): return .browse(scope(index.path))
        case .bucketProperties(let path), .oldestBucket(let path):
            return reads ? .browse(scope(path)) : .configure(scope(path))
        case .typeProperties(let type):
            return reads ? .browse(Scope(type: type, bucket: nil)) : .configure(Scope(type: type, bucket: nil))
        case .stats, .metrics, .adminStatus, .adminStaged, .adminPlan, .adminBackground, .adminFaults:
            return reads ? .monitor : .administer
        case .adminCommit, .adminAbort, .adminTypes, .adminRecover, .adminLostOrdering, .adminUsers: return .administer
        // These name keys and buckets.
        case .adminLost, .adminRequests, .adminRecords, .adminCatalog: return .administer
        case .adminUser(let name, let part): return part == .password ? .changePassword(of: name) : .administer
        }
    }
}
