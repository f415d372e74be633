// Most lists of a request have one element for each owner, and most keys have three owners.

/// An array whose first three elements need no allocation.
@usableFromInline package struct SmallList<Element>: RandomAccessCollection, MutableCollection {
    @usableFromInline var one: Element?
    @usableFromInline var two: Element?
    @usableFromInline var three: Element?
    @usableFromInline var rest: [Element]?

    @inlinable package init() {}

    @inlinable package init(_ elements: some Sequence<Element>) {
        for element in elements { append(element) }
    }

    @inlinable package var startIndex: Int { 0 }

    @inlinable @inline(__always) package var endIndex: Int {
        three != nil ? 3 &+ (rest?.count ?? 0) : two != nil ? 2 : one != nil ? 1 : 0
    }

    @inlinable package subscript(position: Int) -> Element {
        @inline(__always) get {
            let element = position == 0 ? one : position == 1 ? two : position == 2 ? three : rest?[position - 3]
            guard let element else { preconditionFailure("a position lies behind its list") }
            return element
        }
        set {
            precondition(position < endIndex, "a position lies behind its list")
            switch position {
            case 0: one = newValue
            case 1: two = newValue
            case 2: three = newValue
            default: rest?[position - 3] = newValue
            }
        }
    }

    @inlinable @inline(__always) package mutating func append(_ element: Element) {
        if one == nil {
            one = element
        } else if two == nil {
            two = element
        } else if three == nil {
            three = element
        } else if rest?.append(element) == nil {
            rest = [element]
        }
    }
}

extension SmallList: Equatable where Element: Equatable {}
extension SmallList: Hashable where Element: Hashable {}
extension SmallList: Sendable where Element: Sendable {}
