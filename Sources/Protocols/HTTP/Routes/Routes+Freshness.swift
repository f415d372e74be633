// What stands behind a receipt where a request asks for it with `freshness=true`: how likely a read is stale with the quorums that
// were asked for, and after which time 99.9 % of reads are fresh.

import CoterieGateway
import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore

extension Routes {
    /// The last step of a request on a value: its answer with the receipt, and with the prediction if that is wanted.
    func receipted(
        _ receipt: Receipt, _ kind: RequestKind, _ path: BucketPath, wantsFreshness: Bool,
        _ body: () throws(Problem) -> Answer
    ) throws(Problem) -> Step {
        let text = ReceiptText(receipt, kind, in: gateway.layout)
        guard wantsFreshness, receipt.asked.n > 0 else { return .answer(try receipted(text, body)) }
        let answer = Result(catching: body)
        return .task { [self] in
            var text = text
            text.suffix = await prediction(receipt, kind, path)
            return .answer(try receipted(text, answer.get))
        }
    }

    /// The quorum that the request does not have is the bucket's.
    private func prediction(_ receipt: Receipt, _ kind: RequestKind, _ path: BucketPath) async -> String {
        // The prediction knows no zones.
        guard receipt.zone == nil, let forecast = await forecast(receipt.asked, kind, path) else {
            return "; stale=unknown"
        }
        let tenThousandths = Int((forecast.stale * 10_000).rounded())
        let digits = tenThousandths % 100
        let percent = "\(tenThousandths / 100).\(digits < 10 ? "0" : "")\(digits)"
        return "; stale=\(percent)%; fresh_after_us=\(Int((forecast.freshAfterMilliseconds * 1_000).rounded()))"
    }

    private func forecast(
        _ asked: AskedQuorum, _ kind: RequestKind, _ path: BucketPath
    ) async -> FreshnessReport.Forecast? {
        guard let report = await gateway.freshness(n: asked.n), let type = try? bucketType(path.type) else {
            return nil
        }
        let bucket = ObjectKey.bucketPrefix(type: path.type, bucket: path.bucket)
        guard let properties = try? await data.properties(bucket: bucket, of: type) else { return nil }
        let quorum = (kind == .read ? properties.w : properties.r) ?? .quorum
        guard quorum != .localQuorum else { return nil }
        let other = quorum.resolved(n: asked.n)
        let (r, w) = kind == .read ? (asked.quorum, other) : (other, asked.quorum)
        // An answer takes at least one replica.
        return report.forecasts.first { $0.r == max(r, 1) && $0.w == max(w, 1) }
    }
}
