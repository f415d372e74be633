// A node as the client sees it: where it may be reached, its connections, and how it has behaved.

import CoteriePrimitives
import CoterieRing
import DequeModule

/// A node that the client may connect to. Its index in the machine's list names it.
struct Node: Sendable {
    /// Where it may be reached.
    var addresses: [Endpoint]
    /// Which of them works, or is tried next.
    var preferred = 0
    /// Who it is: by the layout, or by its own hello.
    var member: MemberNumber?
    /// One place for each connection.
    var links: [Link?]
    /// Where each of them was made to. Apart from it, so that a link has no reference to count.
    var dialled: [Endpoint]
    /// Calls for which all connections are full, in order; numbers of calls that have gone elsewhere stay until met.
    var queue = Deque<UInt64>()
    /// How many of them are really there.
    var queued = 0
    /// How many of the links are up.
    var upLanes = 0
    /// Calls that wait for an answer over any of the links.
    var outstanding = 0
    /// The call that it was sent last.
    var lastSent: UInt64 = 0
    /// Attempts to connect that failed in a row, a connection that fell before it was of any use included.
    var failures = 0
    /// Until when no connection is tried.
    var pausedUntil: Instant?
    /// Why it is not connected.
    var trouble: String?
    /// Whether that trouble is a refused login.
    var refusesLogin = false
    /// It was silent for too long while it owed an answer: asked last.
    var isSuspect = false
    /// It has failed its last health check: asked last of the owners.
    var isCutOff = false
    /// It has said that it is overloaded: until when that explains what fails there.
    var overloadedUntil: Instant?
    /// It says that it is stopping: asked last.
    var isStopping = false
    /// No longer of the cluster: nothing new is sent; its place is free once it is disconnected.
    var isRetired = false
    /// The layout has it in the client's zone.
    var isNear = false

    init(address: Endpoint, member: MemberNumber?, lanes: Int) {
        addresses = [address]
        self.member = member
        links = Array(repeating: nil, count: lanes)
        dialled = Array(repeating: address, count: lanes)
    }

    /// Where it is reached now, or would be next.
    var address: Endpoint { addresses[preferred % addresses.count] }

    var isUp: Bool { upLanes > 0 }
    var isConnecting: Bool { links.contains { $0.map { !$0.isUp } ?? false } }
    var hasNoLink: Bool { links.allSatisfy { $0 == nil } }
    /// Requests sent and unanswered over all its connections, and those that wait for room.
    var load: Int { queued + outstanding }

    /// Whether a connected lane has room.
    func hasRoom(limit: Int) -> Bool {
        for lane in links.indices where links[lane].hasRoom(limit) { return true }
        return false
    }

    /// The connected lane with the fewest requests on their way, if that has room.
    func freestLane(limit: Int) -> Int? {
        var best: Int?
        var least = limit
        for lane in links.indices where links[lane].hasRoom(least) {
            least = links[lane]?.outstanding ?? least
            best = lane
        }
        return best
    }

    /// A call waits for an answer over the link.
    mutating func occupy(_ link: LinkID) {
        links[link.lane]?.outstanding += 1
        outstanding += 1
    }

    /// It waits no longer; the link may be gone.
    mutating func release(_ link: LinkID) {
        if links[link.lane]?.id == link { links[link.lane]?.outstanding -= 1 }
        outstanding -= 1
    }

    /// A sign of life over the link.
    mutating func hear(_ link: LinkID, at now: Instant) {
        isSuspect = false
        if links[link.lane]?.hear(at: now) == true { failures = 0 }
    }

    /// A connected lane to that life of the node, whatever its load.
    func lane(toLife life: UInt64) -> Int? {
        links.firstIndex { $0?.life == life }
    }
}

/// One connection, from the attempt to its end.
struct Link: Sendable {
    let id: LinkID
    /// The member's start nonce, once the hello is here.
    var life: UInt64?
    /// Calls that wait for an answer over it.
    var outstanding = 0
    /// Since when it owes an answer and nothing was heard of it.
    var silentSince: Instant?
    /// Whether a sign of life was asked for in this silence.
    var probed = false
    /// Whether anything came after the hello: it is worth making anew at once.
    var wasUseful = false

    var isUp: Bool { life != nil }

    /// A sign of life; true of the first one behind the hello.
    mutating func hear(at now: Instant) -> Bool {
        probed = false
        silentSince = outstanding > 0 ? now : nil
        defer { wasUseful = true }
        return !wasUseful
    }
}

extension Link? {
    /// Whether it is connected and has fewer calls on their way than `limit`.
    fileprivate func hasRoom(_ limit: Int) -> Bool {
        guard let isUp = self?.isUp, let outstanding = self?.outstanding else { return false }
        return isUp && outstanding < limit
    }
}
