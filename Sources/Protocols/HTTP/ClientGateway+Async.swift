// The gateway's callbacks as the routes' tasks await them. A request runs to its end when its task is cancelled.

import CoterieGateway
import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore

extension ClientGateway {
    func perform(_ request: ClientRequest) async -> ClientReply {
        await withCheckedContinuation { done in perform(request, from: nil) { done.resume(returning: $0) } }
    }

    func list(_ page: ListPage, until deadline: NIODeadline) async -> ListedPage.Status {
        await withCheckedContinuation { done in list(page, until: deadline) { done.resume(returning: $0) } }
    }

    func properties(bucket: ByteBuffer, of type: BucketType) async throws(Problem) -> BucketProperties {
        let known = await withCheckedContinuation { done in
            properties(bucket: bucket, of: type) { done.resume(returning: $0) }
        }
        return try known.mapError { Problem($0, receipt: nil, kind: .read) }.get()
    }

    func setProperties(_ patch: PropertiesPatch, bucket: ByteBuffer) async -> Failure? {
        await withCheckedContinuation { done in
            setProperties(patch, bucket: bucket) { done.resume(returning: $0.result.failure) }
        }
    }
}
