// What the requests of a bucket type get if they ask for nothing, as far as that decides whom they wait for.

import CoterieRing

/// The properties that make a request wait for more replicas than `r` or `w`. Advice leaves them as they are.
public struct QuorumFloors: Hashable, Sendable {
    public let pr: Int
    public let pw: Int
    /// 0 if it follows `w`.
    public let dw: Int
    public let nodeConfirms: Int

    public init(pr: Int = 0, pw: Int = 0, dw: Int = 0, nodeConfirms: Int = 0) {
        (self.pr, self.pw, self.dw, self.nodeConfirms) = (pr, pw, dw, nodeConfirms)
    }

    /// The owners that a write needs, whether or not fallbacks count.
    var writtenOwners: Int { max(pw, dw) }

    /// What requests wait for that ask for these quorums. A floor counts all zones, so one above 1 replaces a local quorum.
    func raising(_ quorums: Quorums) -> Quorums {
        func raised(_ quorum: Quorum, to floor: Int) -> Quorum {
            floor > (quorum == .localQuorum ? 1 : quorum.resolved(n: quorums.n)) ? .count(floor) : quorum
        }
        return Quorums(
            n: quorums.n, r: raised(quorums.r, to: max(pr, nodeConfirms)),
            w: raised(quorums.w, to: max(writtenOwners, nodeConfirms)))
    }

    /// `NAME=VALUE` of those that are set.
    var words: [String] {
        [("pr", pr), ("pw", pw), ("dw", dw), ("node_confirms", nodeConfirms)].filter { $1 > 0 }.map { "\($0)=\($1)" }
    }
}

/// The present default of a bucket type.
public struct TypeDefaults: Hashable, Sendable {
    public let quorums: Quorums
    /// Whether fallbacks count.
    public let sloppy: Bool
    public let floors: QuorumFloors
    /// Whether every request is an ordered command, for which none of the other properties count.
    public let isOrdered: Bool

    public init(quorums: Quorums, sloppy: Bool, floors: QuorumFloors = QuorumFloors(), isOrdered: Bool = false) {
        (self.quorums, self.sloppy, self.floors, self.isOrdered) = (quorums, sloppy, floors, isOrdered)
    }

    /// What its requests wait for.
    public var awaited: Quorums { isOrdered ? Quorums(n: quorums.n, r: .quorum, w: .quorum) : floors.raising(quorums) }
}
