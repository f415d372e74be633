// The loop behind every `update`: read, change, write back, and begin again where that is safe.

import CoteriePrimitives
import CoterieRing
import CoterieTypes
import CoterieWire

/// One update of one key.
struct ReadModifyWrite {
    /// What becomes of a write that another client makes between the read and the write.
    enum Race {
        /// It stays as a sibling. `isIdempotent`: the change may be made twice.
        case sibling(isIdempotent: Bool)
        /// The update's own write fails its condition, and the update begins again, at most so often.
        case retry(conflicts: Int)
    }

    private let bucket: Bucket
    private let key: ObjectKey
    private let race: Race
    private var options: RequestOptions
    /// How often the update may still fail for an unavailable cluster, and for a lost race.
    private var failuresLeft: Int
    private var conflictsLeft = 0
    private var pauses = 0

    init(
        _ bucket: Bucket, _ key: some ByteConvertible, _ race: Race, attempts: Int, options: RequestOptions
    ) throws(CoterieError) {
        precondition(attempts >= 1, "an update needs at least one attempt, not \(attempts)")
        guard options.operationID == nil else {
            throw CoterieError(.badRequest, "an update may write several times, so it takes no operationID; put does")
        }
        (self.bucket, self.key, self.race, self.options) = (bucket, try bucket.objectKey(key), race, options)
        failuresLeft = attempts - 1
        guard case .retry(let conflicts) = race else { return }
        conflictsLeft = conflicts
        // In a bucket with ordered=off, two updates would both win.
        self.options.ordered = options.ordered ?? .default
    }

    /// What `change` throws ends the update, and is returned as the failure.
    consuming func run<Failure: Error>(
        _ change: (Fetched) async throws(Failure) -> Content?
    ) async throws(CoterieError) -> Result<Updated, Failure> {
        var attempt = 0
        // An idempotent update begins again after an unknown outcome. If it then fails, its outcome is still unknown.
        var doubt: CoterieError?
        while true {
            attempt += 1
            do throws(CoterieError) {
                let fetched = try await bucket.fetch(key, reading)
                let next: Content?
                do throws(Failure) { next = try await change(fetched) } catch { return .failure(error) }
                let stored = next == nil && fetched.isEmpty ? nil : try await write(next, over: fetched)
                return .success(
                    Updated(
                        value: next, isWritten: stored != nil, context: stored?.context ?? fetched.context,
                        attempts: attempt, receipt: stored?.receipt ?? fetched.receipt))
            } catch {
                if error.outcome == .unknown { doubt = error }
                guard mayBeginAgain(after: error) else { throw doubt ?? error }
                try await pause(outcome: (doubt ?? error).outcome)
            }
        }
    }

    private var reading: RequestOptions {
        var reading = options
        (reading.returnBody, reading.head) = (false, false)
        // The change may end the update on what it is shown.
        if case .retry = race { reading.decidesWrite = true }
        return reading
    }

    private mutating func write(_ next: Content?, over fetched: Fetched) async throws(CoterieError) -> Stored {
        let seen = fetched.context.vector
        func operation(_ condition: Condition?) -> CoterieWire.Operation {
            next.map { .put($0, context: seen, condition: condition) } ?? .delete(context: seen, condition: condition)
        }
        guard case .retry = race else { return try await bucket.store(key, operation(nil), id: nil, options) }
        return try await settle(operation(fetched.isEmpty ? .absent : .unmodified(seen)))
    }

    /// Repeats a write under one id while its outcome is unknown. To begin again instead could make the change twice.
    private mutating func settle(_ operation: CoterieWire.Operation) async throws(CoterieError) -> Stored {
        let id = options.ordered == .off ? nil : bucket.client.newOperationID()
        var doubt: CoterieError?
        while true {
            do throws(CoterieError) {
                return try await bucket.store(key, operation, id: id, options)
            } catch {
                // A failed condition is the remembered answer of all attempts; another refusal is of this attempt alone.
                if error.outcome == .unknown { doubt = error } else if error.code == .preconditionFailed { doubt = nil }
                guard let doubt else { throw error }
                guard id != nil, error.isTransient, failuresLeft > 0 else { throw doubt }
                failuresLeft -= 1
                try await pause(outcome: .unknown)
            }
        }
    }

    private mutating func mayBeginAgain(after error: CoterieError) -> Bool {
        switch (race, error.outcome) {
        case (.retry, .unknown), (.sibling(isIdempotent: false), .unknown): return false
        case (.retry, .notApplied) where error.code == .preconditionFailed || error.code == .operationTooOld:
            conflictsLeft -= 1
            return conflictsLeft >= 0
        default:
            failuresLeft -= 1
            return error.isTransient && failuresLeft >= 0
        }
    }

    /// 10 ms, doubled each time up to a second, between half and whole.
    /// - Parameter outcome: what is known of the update's writes so far.
    private mutating func pause(outcome: CoterieError.Outcome) async throws(CoterieError) {
        let whole = min(10 << min(pauses, 10), 1_000)
        pauses += 1
        do {
            try await Task.sleep(for: .microseconds(Int.random(in: whole * 500 ... whole * 1_000)))
        } catch {
            throw CoterieError(.cancelled, "the task was cancelled between two attempts of an update", outcome: outcome)
        }
    }
}

extension CoterieError {
    /// Whether the same request may succeed a little later.
    fileprivate var isTransient: Bool {
        switch code {
        case .timeout, .overloaded, .insufficientReplicas, .notInSync, .ownerLost, .shuttingDown, .tooManySiblings,
            Code(.wrongEpoch), Code(.notOwner):
            true
        default: false
        }
    }
}
