// A session: what somebody has seen of each key, carried along, so that no later read shows less, whichever replica answers.

import CoterieCausality
import CoteriePrimitives
import CoterieWire
import Synchronization

/// Reads that never go back behind what was read or written before, key by key: one reads one's own writes, and what was
/// there once stays, also with `r: .one` and through other nodes.
///
/// ```swift
/// let session = client.session()
/// let profiles = session.bucket("profiles")
/// try await profiles.put("alice", "Alice", options: RequestOptions(w: .one))
/// let own = try await profiles.get("alice", options: RequestOptions(r: .one))
/// ```
///
/// One session for one user, one request of a web server, one job: whatever is to see its own traces. It costs no request;
/// a replica that lacks something waits for it or asks the others. `Sendable`, and cheap.
public final class Session: Sendable {
    private struct State {
        /// Two generations: the older one goes when the younger is full, but for keys that were met again.
        var young: [ObjectKey: VersionVector] = [:]
        var old: [ObjectKey: VersionVector] = [:]
    }

    private let client: CoterieClient
    /// Of how many keys it remembers what was seen. Of those that were met longest ago some are forgotten beyond it; a read of
    /// them is one without a session.
    public let maxKeys: Int
    private let state = Mutex(State())

    init(_ client: CoterieClient, maxKeys: Int) {
        precondition(maxKeys >= 2, "a session remembers at least 2 keys, not \(maxKeys)")
        self.client = client
        self.maxKeys = maxKeys
    }

    /// The keys of a bucket, within this session.
    public func bucket(_ name: String, type: String = "default") -> Bucket {
        Bucket(client: client, type: type, name: name, session: self)
    }

    /// Takes over what somebody else has seen of a key: another session, another process (`Bucket.context(_:for:)`).
    public func saw(_ context: KeyContext) { saw(context.key, context.vector) }

    func saw(_ key: ObjectKey, _ context: VersionVector) {
        guard !context.isEmpty else { return }
        state.withLock { state in
            state.young[key] = (state.young[key] ?? state.old[key]).map { $0.merged(with: context) } ?? context
            guard state.young.count > maxKeys / 2 else { return }
            state.old = state.young
            state.young = [:]
        }
    }

    /// What a read must have seen: this, and what was seen here.
    func floor(of key: ObjectKey, with floor: VersionVector?) -> VersionVector? {
        let seen = state.withLock { $0.young[key] ?? $0.old[key] }
        guard let seen, let floor else { return seen ?? floor }
        return seen.merged(with: floor)
    }
}

extension CoterieClient {
    /// A session of its own.
    public func session(maxKeys: Int = 10_000) -> Session { Session(self, maxKeys: maxKeys) }
}
