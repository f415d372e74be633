// Nearly all commands and batches have a few keys. To compare those takes a fraction of the time that hashing one of them takes.

/// Distinct keys, each with a place. A look-up is O(1).
package struct KeyList {
    /// By place.
    package private(set) var keys: [ObjectKey] = []
    /// Empty, or the places of all keys.
    private var places: [ObjectKey: Int] = [:]

    private static let mostCompared = 16

    package init() {}

    /// Of equal keys, the first counts.
    package init(_ keys: [ObjectKey]) {
        guard keys.count > 1 else {
            self.keys = keys
            return
        }
        self.keys.reserveCapacity(keys.count)
        for key in keys { add(key) }
    }

    package var isEmpty: Bool { keys.isEmpty }

    package func place(of key: ObjectKey) -> Int? {
        guard places.isEmpty else { return places[key] }
        for place in keys.indices where keys[place] == key { return place }
        return nil
    }

    /// Gives a new key the last place. False if the key is there already.
    @discardableResult
    package mutating func add(_ key: ObjectKey) -> Bool {
        guard place(of: key) == nil else { return false }
        keys.append(key)
        if !places.isEmpty {
            places[key] = keys.count - 1
        } else if keys.count > Self.mostCompared {
            places = Dictionary(uniqueKeysWithValues: zip(keys, 0...))
        }
        return true
    }

    /// The last key takes the place.
    package mutating func remove(at place: Int) {
        keys.swapAt(place, keys.count - 1)
        let removed = keys.removeLast()
        guard !places.isEmpty else { return }
        places[removed] = nil
        if place < keys.count { places[keys[place]] = place }
    }

    package mutating func removeAll() {
        keys.removeAll(keepingCapacity: places.isEmpty)
        places = [:]
    }
}
