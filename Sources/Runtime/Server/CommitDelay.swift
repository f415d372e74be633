// A commit costs the same for one write as for twenty: a message to each owner, their wakes, two fsyncs, the answers. On a fast disk
// group commit finds only the few that have come during the last fsync, so that half of a node's highest rate takes nearly all of
// its machine. Here commits keep a distance while writes come fast (Helland and others, "Group commit timers and high volume
// transaction systems", 1987; PostgreSQL's `commit_delay`). To the machine that is a long tick.
//
// What must hold: no write waits beyond `longest` after the last commit, so none after a pause. Other inputs end the wait, and where
// those are not rare there is none. Clients that wait for their answers before they write again are not waited for in vain.

import CoteriePrimitives

/// Until when the writes that a node has minted wait for more, before they go to its disk and to the other owners.
struct CommitDelay {
    /// How writes have come of late.
    enum Load: Equatable {
        /// They were few, or among other things: none waits.
        case other
        /// About as many were under way at each commit: no more come before those are answered. Half of them wait for each other,
        /// while the other half is committed.
        case closedLoop(clients: Int)
        /// They come whatever is under way.
        case openLoop
    }

    /// What has happened since the load was last judged.
    private struct Window {
        var began = Instant(nanoseconds: 0)
        var writes = 0
        var others = 0
        var commits = 0
        /// Of the requests that were under way at each commit.
        var sum = 0
        var most = 0
    }

    /// Zero: no write waits.
    let longest: TimeSpan
    private(set) var load = Load.other
    private var window = Window()
    private var lastCommit = Instant(nanoseconds: 0)
    /// Writes of this tick.
    private var gathered = 0
    private var isHurried = false

    /// The load is judged after so many delays.
    private static let delaysInWindow: Int64 = 64
    /// With fewer there is little to be spared.
    private static let leastWritesInDelay = 4
    private static let leastClients = 16
    /// Beside so many writes their commit costs little, and in a closed loop the other owners would only be idle for longer.
    private static let ample = 32
    /// Other inputs are rare with one in so many delays.
    private static let delaysBetweenOthers = 3

    init(longest: TimeSpan) { self.longest = longest }

    /// A client's write is minted.
    mutating func gather() { gathered += 1 }

    /// Something has come that is neither that, nor an acknowledgement or an advert.
    mutating func hurry() {
        isHurried = true
        window.others += 1
    }

    /// Whether writes wait, unless they are `due`.
    var isGathering: Bool {
        guard gathered > 0, !isHurried else { return false }
        return switch load {
        case .other: false
        case .closedLoop(let clients): gathered < min(clients / 2, Self.ample)
        case .openLoop: true
        }
    }

    var due: Instant { lastCommit + longest }

    /// Whether nothing is to be expected until `due` but writes that would wait: the node need not be woken for each.
    func maySleep(at now: Instant, underWay: Int) -> Bool {
        load == .openLoop && now < due && !isHurried && underWay == gathered
    }

    /// What was gathered is committed.
    mutating func tickEnded(at now: Instant, underWay: Int) {
        isHurried = false
        guard gathered > 0 else { return }
        lastCommit = now
        window.writes += exchange(&gathered, with: 0)
        window.commits += 1
        window.sum += underWay
        window.most = max(window.most, underWay)
        guard longest > .zero, now - window.began >= longest * Self.delaysInWindow else { return }
        load = judge(delays: Int((now - window.began).nanoseconds / longest.nanoseconds))
        window = Window(began: now)
    }

    private func judge(delays: Int) -> Load {
        guard window.writes >= Self.leastWritesInDelay * delays, window.others * Self.delaysBetweenOthers <= delays
        else { return .other }
        // Waiting itself evens out what is under way: in a closed loop it is then all, each time.
        let percent = load == .openLoop ? 80 : 55
        if 100 * window.sum < percent * window.commits * window.most { return .openLoop }
        return window.most >= Self.leastClients ? .closedLoop(clients: window.most) : .other
    }
}
