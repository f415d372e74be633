// Which keys end, and when.

import CoteriePrimitives

/// Keys whose objects say until when they are there, by the second in which they are to be looked at.
struct Endings {
    private var seconds: [Folding.Candidate: Int64] = [:]
    /// A key may stand in several; the last one that was noted counts.
    private var due: [Int64: [Folding.Candidate]] = [:]
    private var earliest = Int64.max

    /// More are not remembered: the scrub finds them.
    static let limit = 65_536

    mutating func note(_ key: Folding.Candidate, at second: Int64) {
        let known = seconds[key]
        guard known != nil || seconds.count < Self.limit else { return }
        seconds[key] = second
        // One that ends later than it did stays where it is, and is put further when that second comes.
        if known.map({ second < $0 }) ?? true { put(key, at: second) }
    }

    private mutating func put(_ key: Folding.Candidate, at second: Int64) {
        due[second, default: []].append(key)
        earliest = min(earliest, second)
    }

    /// Takes out those whose second has come, the earliest first. O(seconds that are noted) where there are any.
    mutating func take(until now: WallTime, atMost count: Int) -> [Folding.Candidate] {
        let present = now.milliseconds / 1_000
        guard earliest <= present else { return [] }
        var taken: [Folding.Candidate] = []
        for second in due.keys.filter({ $0 <= present }).sorted() {
            var keys = due.removeValue(forKey: second) ?? []
            while taken.count < count, let key = keys.popLast() {
                guard let noted = seconds[key] else { continue }
                if noted > second {
                    put(key, at: noted)
                } else {
                    seconds[key] = nil
                    taken.append(key)
                }
            }
            guard keys.isEmpty else {
                due[second] = keys
                break
            }
        }
        earliest = due.keys.min() ?? .max
        return taken
    }
}
