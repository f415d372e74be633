// Options are resolved once for a run of like requests, and again when the layout or an override changes.

import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire
import NIOCore

/// The options of the last request that chose nothing itself.
struct LastResolved {
    /// All that `ResolvedOptions.resolve` looks at for such a request, apart from the bucket and the direction.
    struct Question: Equatable {
        private let epoch: Epoch
        private let type: Int
        private let overrides: Int
        private let asker: MemberNumber
        private let timeLimit: TimeSpan?
        private let ordering: OperationTraits.Ordering?

        /// Nil if the request chooses something, or has a condition.
        /// - Parameter overrides: `PropertiesTable.changes`.
        @inline(__always)
        init?(
            _ request: ClientRequest, _ traits: OperationTraits?, at place: KeyPlace, asker: MemberNumber,
            overrides: Int
        ) {
            guard request.options.choosesNothing, !request.operation.needsRead else { return nil }
            (epoch, type, self.overrides, self.asker) = (place.epoch, place.type, overrides, asker)
            (timeLimit, ordering) = (request.options.timeLimit, traits?.ordering)
        }
    }

    private var known: (question: Question, options: ResolvedOptions)?
    /// Nil if the options hold for all buckets of the type.
    private var bucket: ByteBuffer?

    init() {}

    init(_ options: ResolvedOptions, for question: Question, in bucket: ByteBuffer?) {
        (known, self.bucket) = ((question, options), bucket)
    }

    @inline(__always)
    func options(for question: Question, _ key: ObjectKey) -> ResolvedOptions? {
        known?.question == question && bucket.map { key.bytes.starts(with: $0) } != false ? known?.options : nil
    }
}
