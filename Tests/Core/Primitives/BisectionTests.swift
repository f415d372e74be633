import CoteriePrimitives
import Testing

@Suite struct BisectionTests {
    @Test func bothSearchesFindWhatCountingFinds() {
        for count in 0 ... 70 {
            let places = 5 ..< 5 + count
            for border in 5 ... 5 + count {
                func isBehind(_ place: Int) -> Bool {
                    #expect(places.contains(place))
                    return place >= border
                }
                #expect(places.partitionPoint { !isBehind($0) } == border)
                #expect(places.lastPlace(notBehind: isBehind) == max(5, border - 1))
            }
        }
    }
}
