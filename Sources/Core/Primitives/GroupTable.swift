// A write looks its group up a dozen times at each owner. Groups are few and numbered, so that takes two array accesses and no hash.

/// Values by group. A look-up is O(1); the table takes four bytes for each partition up to the highest of each n.
@usableFromInline package struct GroupTable<Value> {
    /// By n, then by partition: the place plus one; 0 where the group is not there.
    @usableFromInline var places: [[Int32]] = []
    /// By place. A group keeps its place until any is removed.
    package private(set) var groups: [Group] = []
    /// By place, to be changed there.
    @usableFromInline package var values: [Value] = []

    package init() {}

    /// What it takes to find the places.
    package var placeBytes: Int { places.reduce(0) { $0 + $1.count * 4 } }

    @inlinable @inline(__always)
    package func place(of group: Group) -> Int? {
        let (n, partition) = (Int(group.n), Int(group.partition.rawValue))
        guard n < places.count, partition < places[n].count else { return nil }
        let place = Int(places[n][partition])
        return place == 0 ? nil : place - 1
    }

    /// The same of a group that is added where it is not there.
    @inlinable @inline(__always)
    package mutating func place(of group: Group, adding value: @autoclosure () -> Value) -> Int {
        place(of: group) ?? add(value(), for: group)
    }

    @usableFromInline mutating func add(_ value: Value, for group: Group) -> Int {
        let (n, partition) = (Int(group.n), Int(group.partition.rawValue))
        while places.count <= n { places.append([]) }
        places[n].append(contentsOf: repeatElement(0, count: max(0, partition + 1 - places[n].count)))
        groups.append(group)
        values.append(value)
        places[n][partition] = Int32(groups.count)
        return groups.count - 1
    }

    @inlinable @inline(__always)
    package subscript(group: Group) -> Value? { place(of: group).map { values[$0] } }

    @inlinable
    package subscript(group: Group, default value: @autoclosure () -> Value) -> Value {
        get { self[group] ?? value() }
        @inline(__always) _modify {
            let place = place(of: group, adding: value())
            yield &values[place]
        }
    }

    /// The last one takes its place.
    package mutating func remove(_ group: Group) {
        guard let place = place(of: group), let last = groups.last else { return }
        places[Int(last.n)][Int(last.partition.rawValue)] = Int32(place + 1)
        places[Int(group.n)][Int(group.partition.rawValue)] = 0
        groups.swapAt(place, groups.count - 1)
        values.swapAt(place, values.count - 1)
        groups.removeLast()
        values.removeLast()
    }
}

extension GroupTable: Sendable where Value: Sendable {}
