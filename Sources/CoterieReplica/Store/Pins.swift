// A step of an ordered command needs several records at once, and finds each of them a few times.

import CoteriePrimitives

/// Records by their keys. A look-up is O(1), and hashes no key while there are few.
struct Pins {
    private var keys = KeyList()
    /// By the places of their keys.
    private var records: [LocalObject] = []

    var isEmpty: Bool { records.isEmpty }

    subscript(key: ObjectKey) -> LocalObject? {
        get { keys.place(of: key).map { records[$0] } }
        set {
            guard let record = newValue else { return remove(key) }
            if let place = keys.place(of: key) {
                records[place] = record
            } else {
                keys.add(key)
                records.append(record)
            }
        }
    }

    private mutating func remove(_ key: ObjectKey) {
        guard let place = keys.place(of: key) else { return }
        keys.remove(at: place)
        records.swapAt(place, records.count - 1)
        records.removeLast()
    }
}
