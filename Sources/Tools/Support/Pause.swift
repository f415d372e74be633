// A wait that cancellation does not shorten.

import CoteriePrimitives
import Dispatch

/// Waits, also where the surrounding task is cancelled: stopping must go on.
package func pause(_ span: TimeSpan) async {
    await withCheckedContinuation { continuation in
        DispatchQueue.global().asyncAfter(deadline: .now() + .nanoseconds(Int(span.nanoseconds))) {
            continuation.resume()
        }
    }
}
