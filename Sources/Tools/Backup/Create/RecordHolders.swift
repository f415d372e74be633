// The nodes of a cluster as a backup asks them for records.

import CoterieAPI
import CoterieClient
import CoterieCommandSupport
import CoterieConfig
import CoteriePrimitives
import CoterieRedisTransfer
import CoterieRedisTypes
import CoterieRing
import CoterieTransport
import CoterieWire
import Foundation
import NIOCore
import Synchronization

/// Why a node gave no page.
struct PageFailure: Error, Sendable {
    enum Kind {
        case silent
        /// Its replica is being refilled.
        case lasting
        case passing
    }

    let reason: String
    let kind: Kind
    /// No other node would allow it either.
    var denial: CommandFailure?
}

/// Where records come from: a cluster, or a test.
protocol RecordHolders: Sendable {
    /// The newest layout that is known.
    var layout: Layout { get }
    func refreshLayout() async
    func page(of source: RecordSource, in group: Group, from start: ByteBuffer, at member: Member) async
        -> Result<RecordPage, PageFailure>
    /// The value of a key whose elements lie in pages.
    func collection(at key: ObjectKey) async throws -> RedisValue
}

/// A running cluster, through `/admin` and a client.
final class ClusterRecords: RecordHolders {
    private let client: CoterieClient
    private let security: ClientSecurity
    private let newest: Mutex<Layout>

    var layout: Layout { newest.withLock { $0 } }

    init(_ cluster: KnownCluster, _ client: CoterieClient) async throws {
        (security, self.client) = (cluster.security, client)
        newest = Mutex(try await Catalog(of: cluster).decodedLayout())
    }

    func collection(at key: ObjectKey) async throws -> RedisValue {
        try await patiently { _ in try await RemoteKey(key, through: client).read() }
    }

    func refreshLayout() async { _ = await catalogs() }

    /// The newest override of each bucket that any member knows: a change is acknowledged before all have it.
    func overrides() async -> [Catalog.Override] {
        let all = await catalogs().flatMap(\.overrides).map { ($0.bucket, $0) }
        return Dictionary(all) { ($0.time, $0.author) < ($1.time, $1.author) ? $1 : $0 }.values
            .sorted { $0.bucket.lexicographicallyPrecedes($1.bucket) }
    }

    /// Of the members that answer. Their layouts are learnt.
    private func catalogs() async -> [Catalog] {
        await withTaskGroup(of: Catalog?.self) { tasks in
            for member in layout.members {
                tasks.addTask { [self] in
                    let call = HTTPCall(
                        endpoint: member.http, path: "/admin/catalog", timeout: .seconds(3), security: security)
                    guard let body = try? await call.perform().body,
                        let catalog = try? JSONDecoder().decode(Catalog.self, from: Data(body.readableBytesView)),
                        let other = try? catalog.decodedLayout(), other.clusterName == layout.clusterName
                    else { return nil }
                    newest.withLock { if other.epoch > $0.epoch { $0 = other } }
                    return catalog
                }
            }
            return await tasks.reduce(into: []) { if let catalog = $1 { $0.append(catalog) } }
        }
    }

    func page(of source: RecordSource, in group: Group, from start: ByteBuffer, at member: Member) async
        -> Result<RecordPage, PageFailure>
    {
        let query = "partition=\(group.partition.rawValue)&n=\(group.n)&of=\(source.rawValue)"
        var call = HTTPCall(
            endpoint: member.http,
            path: "/admin/records?\(query)&from=\(PercentCoding.encode(start.readableBytesView))",
            timeout: .seconds(15), security: security)
        call.maxBodyBytes = Limits.maxMessageBytes
        do throws(HTTPCallError) {
            let answer = try await call.perform()
            if answer.status == 200, let page = RecordPage(decoding: answer.body) { return .success(page) }
            let text = answer.text.prefix(200).trimmingCharacters(in: .whitespacesAndNewlines).printable
            let isRefilling = answer.header("X-Coterie-Error") == ErrorCode.notInSync.description
            return .failure(PageFailure(reason: text, kind: isRefilling ? .lasting : .passing, denial: answer.denial))
        } catch {
            return .failure(PageFailure(reason: "\(error)", kind: .silent))
        }
    }
}

extension Catalog {
    /// Of the first node that answers.
    init(of cluster: KnownCluster) async throws {
        self = try await AdminClient(cluster: cluster).get("/admin/catalog", as: Catalog.self).answer
    }

    func decodedLayout() throws -> Layout { try Layout(decoding: ByteBuffer(bytes: layout)) }
}
