// `/admin/records` and `/admin/catalog`: what `coterie backup` reads and writes beside ordinary requests.

import CoterieAccess
import CoterieGateway
import CoteriePrimitives
import CoterieRing
import CoterieWire
import Foundation
import HTTPTypes
import NIOCore

extension Routes {
    private static let catalogLimit = Call.BodyLimit(bytes: 16 << 20, what: "the catalog", name: "of a catalog")

    func records(_ query: Query) async throws(Problem) -> Answer {
        let layout = gateway.layout
        guard let partition = query["partition"].flatMap({ UInt16($0) }), partition < layout.partitionCount,
            let n = query["n"].flatMap({ UInt8($0) }), layout.bucketTypes.contains(where: { $0.n == n }),
            let source = RecordSource(rawValue: query["of"] ?? "")
        else {
            throw .bad(
                "/admin/records needs partition (0 to \(layout.partitionCount - 1)), n (that of a bucket type) "
                    + "and of (replica or hints)")
        }
        let group = Group(partition: PartitionIndex(partition), n: n)
        do throws(Failure) {
            let page = try await gateway.records(of: source, in: group, from: query.bytes("from") ?? ByteBuffer())
            return Answer(.ok, body: page.encoded(), contentType: "application/octet-stream")
        } catch {
            throw Problem(error, receipt: nil, kind: .read)
        }
    }

    func catalog() async -> Answer { Answer(.ok, json: Catalog(gateway.layout, await gateway.propertyOverrides())) }

    func changeCatalog(_ call: Call) async throws -> Answer {
        let bytes = try await call.body(Self.catalogLimit)
        guard var change = try? JSONDecoder().decode(CatalogChange.self, from: Data(bytes.readableBytesView)) else {
            throw Problem.bad("the body is no catalog as coterie backup restore sends it")
        }
        do throws(Failure) {
            for override in change.overrides {
                let bucket = ByteBuffer(bytes: override.bucket)
                let patch = PropertiesPatch(replacingAllWith: override.properties.value)
                if let failure = await data.setProperties(patch, bucket: bucket) { throw failure }
            }
            let added = change.users.isEmpty ? [] : try await users?.add(change.users) ?? []
            change.users = change.users.filter { added.contains($0.key) }
        } catch {
            throw Problem(error, receipt: nil, kind: .write)
        }
        call.auditNote = change.users.isEmpty ? "" : "added \(change.users.keys.sorted().joined(separator: ", "))"
        return Answer(.ok, json: change)
    }
}
