// Operations and values of replicated types, as far as laws judge them: additions to counters and to sets of numbers.

import CoterieCausality
import CoterieRing
import CoterieTypes
import NIOCore

extension Action {
    /// What an operation in its canonical bytes does to a key of this type.
    init(_ operation: ByteBuffer, of kind: TypeKind) {
        self = .update
        switch kind {
        case .counter:
            let operation = try? CounterOperation(decoding: operation, as: "an operation")
            if case .add(let amount)? = operation { self = .increment(amount) }
        case .bcounter:
            switch try? BoundedCounterOperation(decoding: operation, as: "an operation") {
            case .add(let amount)?: self = .increment(amount)
            case .take(let amount)?: self = .increment(-amount)
            case .give?, .spare?, nil: return
            }
        case .set:
            guard let operation = try? SetOperation(decoding: operation, as: "an operation") else { return }
            let (adds, removes) = (operation.adds, operation.removes)
            if removes.isEmpty, adds.count == 1, let element = Self.number(adds[0]) { self = .add(element) }
            if adds.isEmpty, removes.count == 1, let element = Self.number(removes[0]) { self = .remove(element) }
        case .gset:
            guard let operation = try? ElementList(decoding: operation, as: "an operation") else { return }
            if operation.elements.count == 1, let element = Self.number(operation.elements[0]) { self = .add(element) }
        default: return
        }
    }

    /// The number that an element's digits say.
    static func number(_ element: ByteBuffer) -> UInt64? {
        element.withUnsafeReadableBytes { digits in
            if digits.isEmpty { return nil }
            var number: UInt64 = 0
            for digit in digits {
                let (tenfold, isTooLarge) = number.multipliedReportingOverflow(by: 10)
                let (sum, isLarger) = tenfold.addingReportingOverflow(UInt64(digit &- 48))
                guard digit &- 48 < 10, !isTooLarge, !isLarger else { return nil }
                number = sum
            }
            return number
        }
    }
}

extension Reply {
    /// Elements as laws see them. One that is no number is 0, which nobody adds.
    package static func numbers(_ elements: [ByteBuffer]) -> [UInt64] { elements.map { Action.number($0) ?? 0 } }

    /// An object of a key of this type, as an answer shows it. Where the object means nothing, there is neither a count nor elements.
    public init(_ object: CausalObject, of kind: TypeKind) {
        switch kind {
        case .siblings, .lww: self.init(object)
        case .counter: self.init(context: object.context, count: try? ReplicatedCounter.value(of: object))
        case .bcounter: self.init(context: object.context, count: (try? BoundedCounter.value(of: object))?.amount)
        case .set, .gset:
            let elements = try? ReplicatedSet.value(of: object)
            self.init(context: object.context, elements: elements.map(Self.numbers))
        default: self.init(context: object.context)
        }
    }
}
