// A small list is an array, on either side of its inline elements.

import CoteriePrimitives
import Testing

@Suite struct SmallListTests {
    @Test(arguments: 0 ... 6) func itIsAnArray(count: Int) {
        var (list, array) = (SmallList(0 ..< count), Array(0 ..< count))
        #expect(Array(list) == array)
        for place in array.indices {
            (list[place], array[place]) = (-1 - place, -1 - place)
            #expect(Array(list) == array && list == SmallList(array))
        }
    }
}
