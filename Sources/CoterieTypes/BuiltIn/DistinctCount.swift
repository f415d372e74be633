// How many distinct elements were added, about: HyperLogLog (Flajolet, Fusy, Gandouet and Meunier, 2007) with 2^12
// registers and the estimator of Ertl, "New cardinality estimation algorithms for HyperLogLog sketches" (2017), which
// needs no tables and no correction by range. The standard error is 1.6 %.
//
// Each addition is a small sketch of its own, until it is folded (Summary.swift).

import CoterieCausality
import NIOCore

/// Counts distinct elements without keeping them.
public enum DistinctCount: ReplicatedType, SummaryType {
    package typealias Part = DistinctSketch

    public static let name = "hll"
    /// The logarithm of the number of registers.
    public static let precision = DistinctSketch.precision

    public static func apply(
        _ elements: ElementList, to object: CausalObject, _ occasion: Occasion
    ) throws(TypeFault) -> TypeChange {
        var sketch = DistinctSketch()
        for element in elements.elements { sketch.insert(element) }
        return change(offering: sketch, to: object, occasion)
    }

    /// The estimate, rounded to a whole number.
    public static func value(of object: CausalObject) throws(TypeFault) -> UInt64 { try joined(object)?.estimate ?? 0 }
}
