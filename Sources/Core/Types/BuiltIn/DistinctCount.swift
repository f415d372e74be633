// How many distinct elements were added, about: HyperLogLog (Flajolet, Fusy, Gandouet and Meunier, 2007) with 2^12
// registers and the estimator of Ertl, "New cardinality estimation algorithms for HyperLogLog sketches" (2017), which
// needs no tables and no correction by range. The standard error is 1.6 %.
//
// Each addition is a small sketch of its own, until it is folded (Summary.swift).

import CoterieCausality
import NIOCore

/// Elements to count.
public struct DistinctAddition: Canonical, Hashable, Sendable {
    public let elements: ElementList
    /// Of elements that were counted elsewhere, as in a backup.
    public let sketch: DistinctSketch

    public init(_ elements: ElementList, sketch: DistinctSketch = DistinctSketch()) {
        self.elements = elements
        self.sketch = sketch
    }

    public init(_ elements: ByteBuffer...) { self.init(ElementList(elements)) }

    /// An empty sketch is left out, so the bytes of an `ElementList` are an addition too.
    public func append(to out: inout ByteBuffer) {
        elements.append(to: &out)
        if sketch != DistinctSketch() { sketch.append(to: &out) }
    }

    public init(from reader: inout TypeReader) throws(TypeFault) {
        elements = try ElementList(from: &reader)
        let hasSketch = reader.remaining > 0
        sketch = hasSketch ? try DistinctSketch(from: &reader) : DistinctSketch()
        if hasSketch, sketch == DistinctSketch() { throw reader.fault("an empty sketch is left out") }
    }
}

/// Counts distinct elements without keeping them.
public enum DistinctCount: ReplicatedType, SummaryType {
    package typealias Part = DistinctSketch

    public static let name = "hll"
    /// The logarithm of the number of registers.
    public static let precision = DistinctSketch.precision

    public static func apply(
        _ addition: DistinctAddition, to object: CausalObject, _ occasion: Occasion
    ) throws(TypeFault) -> TypeChange {
        var sketch = addition.sketch
        for element in addition.elements.elements { sketch.insert(element) }
        return change(offering: sketch, to: object, occasion)
    }

    /// The estimate, rounded to a whole number.
    public static func value(of object: CausalObject) throws(TypeFault) -> UInt64 { try joined(object)?.estimate ?? 0 }

    package static func sketch(of object: CausalObject) throws(TypeFault) -> DistinctSketch {
        try joined(object) ?? DistinctSketch()
    }
}
