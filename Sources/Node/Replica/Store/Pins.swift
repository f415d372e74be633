// A step of an ordered command needs several records at once, and finds each of them a few times.

import CoteriePrimitives

/// Records by their keys. A look-up is O(1), and hashes no key while there are few.
struct Pins {
    private var keys = KeyList()
    /// By the places of their keys.
    private var records: [LocalObject] = []

    subscript(key: ObjectKey) -> LocalObject? { keys.place(of: key).map { records[$0] } }

    func contains(_ key: ObjectKey) -> Bool { keys.place(of: key) != nil }

    /// Nil if the key is not there.
    func isPending(_ key: ObjectKey) -> Bool? { keys.place(of: key).map { records[$0].isPending } }

    /// The key must be new.
    mutating func add(_ record: consuming LocalObject, for key: ObjectKey) {
        let isNew = keys.add(key)
        precondition(isNew, "\(key) is pinned twice")
        records.append(record)
    }

    /// Does nothing if the key is not there.
    @inline(__always)
    mutating func replace(_ key: ObjectKey, by record: () -> LocalObject) {
        if !records.isEmpty, let place = keys.place(of: key) { records[place] = record() }
    }

    mutating func remove(_ key: ObjectKey) {
        guard let place = keys.place(of: key) else { return }
        keys.remove(at: place)
        records.swapAt(place, records.count - 1)
        records.removeLast()
    }
}

extension LocalObject {
    fileprivate var isPending: Bool {
        switch self {
        case .pending: true
        case .object, .absent, .corrupt: false
        }
    }
}
