// What must hold of the ordered writes of one group: **their positions differ, and grow in real time.**

import CoterieWire

/// Two writes whose positions contradict their order.
struct PositionFault {
    /// Places among the records.
    let earlier: Int
    let later: Int
    let text: String

    /// - Parameter records: of one group, in the order of their calls.
    static func all(in records: [Record]) -> [PositionFault] {
        let writes = records.enumerated().compactMap { place, record -> (place: Int, position: UInt64)? in
            guard record.outcome == .ok, let receipt = record.receipt, receipt.written != nil else { return nil }
            return receipt.position.map { (place, $0) }
        }
        return writes.enumerated().compactMap { number, later in
            let earlier = writes[..<number].first {
                $0.position == later.position
                    || $0.position > later.position && records[$0.place].returnOrder < records[later.place].called.order
            }
            return earlier.map {
                PositionFault(
                    earlier: $0.place, later: later.place,
                    text: "the position of \(records[later.place].id) does not follow that of \(records[$0.place].id)")
            }
        }
    }
}
