// How many distinct elements were added, about: HyperLogLog (Flajolet, Fusy, Gandouet and Meunier, 2007) with 2^12
// registers and the estimator of Ertl, "New cardinality estimation algorithms for HyperLogLog sketches" (2017), which
// needs no tables and no correction by range. The standard error is 1.6 %.
//
// An addition drops what its minter holds and restates it with the new elements under its own dot, as extremes do.

import CoterieCausality
import NIOCore

/// Counts distinct elements without keeping them.
public enum DistinctCount: ReplicatedType {
    public static let name = "hll"
    public static let settles = false
    /// The logarithm of the number of registers.
    public static let precision = DistinctSketch.precision

    public static func apply(
        _ elements: ElementList, to object: CausalObject, _ occasion: Occasion
    ) throws(TypeFault) -> TypeChange {
        var sketch = try sketch(of: object)
        for element in elements.elements { sketch.insert(element) }
        return TypeChange(drops: object.liveDots, payloads: [sketch.canonicalBytes()])
    }

    /// The estimate, rounded to a whole number.
    public static func value(of object: CausalObject) throws(TypeFault) -> UInt64 { try sketch(of: object).estimate }

    private static func sketch(of object: CausalObject) throws(TypeFault) -> DistinctSketch {
        var sketch = DistinctSketch()
        for sibling in object.siblings {
            sketch.merge(try DistinctSketch(decoding: sibling.payload, as: "a payload of the type hll"))
        }
        return sketch
    }
}
