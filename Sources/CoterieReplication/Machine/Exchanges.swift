/// The numbers of writes that are acknowledged alike, in their order: one at least. One alone takes no allocation.
struct Exchanges {
    let first: UInt64
    private(set) var others: [UInt64] = []

    init(_ only: UInt64) { first = only }

    var count: Int { 1 + others.count }

    /// `expected`: how many there may be in the end.
    mutating func append(_ exchange: UInt64, of expected: Int) {
        if others.isEmpty { others.reserveCapacity(expected - 1) }
        others.append(exchange)
    }

    mutating func append(_ more: Exchanges) {
        others.append(more.first)
        others.append(contentsOf: more.others)
    }

    @inline(__always)
    func visit(_ body: (UInt64) -> Void) {
        for place in 0 ..< count { body(place == 0 ? first : others[place - 1]) }
    }
}

extension Exchanges? {
    /// `Exchanges.append`, which may be the first.
    @inline(__always)
    mutating func append(_ exchange: UInt64, of expected: Int) {
        if self?.append(exchange, of: expected) == nil { self = Exchanges(exchange) }
    }
}
