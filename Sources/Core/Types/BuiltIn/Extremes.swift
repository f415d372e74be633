// The greatest and the least of all numbers that were offered and not removed (Summary.swift).

import CoterieCausality
import NIOCore

/// The greatest number that was offered.
public enum ReplicatedMaximum: ReplicatedType, SummaryType {
    package struct Part: Extreme {
        var number: Int64

        package mutating func merge(_ other: Self) { number = max(number, other.number) }
    }

    public static let name = "max"

    public static func apply(
        _ number: Int64, to object: CausalObject, _ occasion: Occasion
    ) throws(TypeFault) -> TypeChange { change(offering: Part(number: number), to: object, occasion) }

    /// Nil where nothing was offered.
    public static func value(of object: CausalObject) throws(TypeFault) -> Int64? { try joined(object)?.number }
}

/// The least number that was offered.
public enum ReplicatedMinimum: ReplicatedType, SummaryType {
    package struct Part: Extreme {
        var number: Int64

        package mutating func merge(_ other: Self) { number = min(number, other.number) }
    }

    public static let name = "min"

    public static func apply(
        _ number: Int64, to object: CausalObject, _ occasion: Occasion
    ) throws(TypeFault) -> TypeChange { change(offering: Part(number: number), to: object, occasion) }

    /// Nil where nothing was offered.
    public static func value(of object: CausalObject) throws(TypeFault) -> Int64? { try joined(object)?.number }
}

/// A summary that is one number. Its bytes are the version and the number.
protocol Extreme: Summary {
    var number: Int64 { get }
    init(number: Int64)
}

extension Extreme {
    package func append(to out: inout ByteBuffer) {
        out.writeInteger(1 as UInt8)
        out.writeSigned(number)
    }

    package init(from reader: inout TypeReader) throws(TypeFault) {
        try reader.version(newest: 1)
        self.init(number: try reader.signed("number"))
    }
}
