// Which of a connection's earlier commands a command must wait for (Rules, section 10, rule 18).

import CoterieAccess
import CoterieGateway
import CoteriePrimitives
import CoterieRedisCommands
import CoterieRedisTypes

/// A command's keys, and whether it may run at another node.
struct Precedence {
    enum Ordering { case never, unlessOff, always }

    let reach: Reach
    /// An ordered command finds a plain write only once that is acknowledged.
    let ordering: Ordering
    /// It waits for all earlier commands, so that a subscriber finds what they have written. Later ones do not wait for it.
    private(set) var isPublish = false
    /// Nil if it has no keys, or runs alone.
    private(set) var footprint: Footprint<KeyMark>?

    init(_ command: Command, _ arguments: Arguments, for client: RESPClient) {
        if client.transaction.isOpen, !command.manners.contains(.neverQueues) {
            (reach, ordering) = (.nothing, .never)
            return
        }
        // A login may change the user, and a command of several steps must end as the user that began it.
        // A subscriber's `HELLO` changes the form of its messages, which must not pass the answer.
        let changesClient =
            !command.needsLogin && (client.node.session.control.requiresLogin || client.subscriber != nil)
        if command.manners.contains(.runsAlone) || changesClient || command.data?.timeout != nil {
            (reach, ordering) = (.everything, .never)
            return
        }
        isPublish = command.publishes
        let (database, places) = (client.database, command.keys.places(in: arguments))
        let marks = places.map { KeyMark(client.key(arguments[$0])) }
        reach =
            switch marks.count {
            case 0: .nothing
            case 1: .key(marks[0], isWrite: command.isWrite)
            default: .keys(marks, isWrite: command.isWrite)
            }
        let route = command.data.map { $0.route(arguments) } ?? .conditional
        if command.isWrite {
            ordering = route == nil ? .always : route == .assignment ? .never : .unlessOff
        } else {
            ordering = marks.count > 1 ? .unlessOff : marks.contains { client.loop.isPaged($0) } ? .always : .never
        }
        guard let first = places.first else { return }
        var footprint = Footprint(
            command.group, command.keys, isWrite: command.isWrite, route: route,
            key: marks.count == 1 ? marks[0] : nil, slot: database.slot(of: arguments[first]))
        if places.count > 2 { footprint.otherSlots.reserveCapacity(min(places.count, 64)) }
        for place in places.dropFirst() { footprint.otherSlots.insert(database.slot(of: arguments[place])) }
        self.footprint = footprint
    }
}
