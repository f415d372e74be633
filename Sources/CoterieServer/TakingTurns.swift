// Nodes on one host wake each other all the time, and Linux lets who is woken interrupt who has woken it: then each handles a few
// messages at a time, with caches that the other has just filled. Busy ones do more if they wait for their turn. One that has little to
// do must not: behind a program that only computes it would wait for milliseconds. Nor does one that has no clients, or whose clients write at
// their own pace: there to wait makes no more requests, only slower ones. These take short turns, which let them interrupt other programs.

import CoteriePrimitives
import CoterieRing

/// Whether an event loop is to wait for its turn when it is woken.
struct TakingTurns {
    /// That the machine has handled since it was looked at.
    var inputs = 0
    /// Whether a client's request was among them.
    var hasClients = false
    private var looked = Instant(nanoseconds: 0)
    private var waits = false

    private static let interval = TimeSpan.milliseconds(100)
    /// With an input so often a node is busy.
    private static let busy = TimeSpan.microseconds(100)

    /// What it is to do from now on; nil: the same as before.
    /// - Parameter isAlone: whether no other member is on its host.
    mutating func change(at now: Instant, isOpenLoop: @autoclosure () -> Bool, isAlone: @autoclosure () -> Bool)
        -> Bool?
    {
        guard now - looked >= Self.interval else { return nil }
        let isBusy = Self.busy.nanoseconds * Int64(inputs) >= (now - looked).nanoseconds
        let wanted = isBusy && hasClients && !isOpenLoop() && !isAlone()
        defer { (inputs, hasClients, looked, waits) = (0, false, now, wanted) }
        return wanted == waits ? nil : wanted
    }
}

extension Layout {
    /// Whether another member has this one's host. O(members).
    func sharesHost(_ member: Member) -> Bool {
        members.contains { $0.number != member.number && $0.peer.host == member.peer.host }
    }
}
