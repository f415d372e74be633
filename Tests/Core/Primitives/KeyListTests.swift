import CoteriePrimitives
import Testing

struct KeyListTests {
    /// The list grows past the size at which it begins to hash, and shrinks to nothing, several times.
    @Test func everyKeyIsFoundAtItsPlace() {
        let all = (0 ..< 40).map { ObjectKey(type: "t", bucket: "b", key: "\($0)") }
        var (list, model, random) = (KeyList(), Set<ObjectKey>(), SeededGenerator(seed: 1))
        for step in 0 ..< 1_200 {
            let key = all[random.below(all.count)]
            if step == 900 {
                list.removeAll()
                model = []
            } else if (step / 200).isMultiple(of: 2) {
                let isNew = list.add(key)
                #expect(isNew == model.insert(key).inserted)
            } else if let place = list.place(of: key) {
                list.remove(at: place)
                model.remove(key)
            }
            #expect(list.keys.count == model.count && Set(list.keys) == model)
            #expect(all.map(list.place) == all.map(list.keys.firstIndex))
        }
    }
}
