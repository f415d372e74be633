// How layouts spread. Every message between members carries an epoch. A member under an older epoch is sent the newer layout. A
// newer layout is recorded durably before anything is done under it (INV 19).
//
// A member that the next version leaves out ends, and takes its vote with it. What must hold: **it ends only when a majority of
// that version's voters has the version durably.** The version may have been decided by the leaving member and one other. If only
// that one had learnt it and then lost its disk, the rest would keep the version before, and wait for the member that has gone.
//
// A founder with an empty store begins with the first layout of a new cluster, but its cluster may be older, and place Redis' keys
// otherwise. What must hold: **a store changes its placement only before it serves, and before a majority of the others has answered it.**

import CoterieNodeBase
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire
import NIOCore

/// Learns, records and hands out layouts. Publishes the one that holds.
final class LayoutKeeper: NodePart {
    let view: ClusterView
    private let log: ControlLog
    /// This node's peer address; nil: that of the layout.
    private let address: Endpoint?
    /// The newest epoch whose layout is on its way to the disk.
    private(set) var learning = Epoch(0)
    /// A version that this node has decided, and so tells everybody.
    private var decidedHere: Epoch?
    private var lastDecoded: Layout?
    /// The layout of `ClusterView.newestToldEpoch`.
    private var newestTold: Layout?
    /// Members that were sent this layout, and asked for a newer one, since the last tick.
    private var told: Set<MemberNumber> = []
    private var asked: Set<MemberNumber> = []
    private var early = EarlyMessages()
    /// The version that leaves this member out, with its voters that are known to have it durably.
    private var dismissal: (layout: Layout, toldBy: Set<MemberNumber>)?

    /// In a large cluster nearly all members speak under a new epoch at once, and each would send the whole layout.
    private static let mostAsked = 3

    init(_ view: ClusterView, _ log: ControlLog, listeningAt address: Endpoint?) {
        self.address = address
        self.view = view
        self.log = log
    }

    /// The newest epoch that this node has heard to be decided.
    var newestKnown: Epoch { max(layout.epoch, learning, view.newestToldEpoch, dismissal?.layout.epoch ?? Epoch(0)) }

    /// Messages may have been lost, so members may be told and asked again.
    func tick(_ now: Now, _ effects: inout Effects) {
        (told, asked) = ([], [])
        early.forget(olderThan: settings.repairTimeout, at: now.monotonic)
        spreadDismissal(&effects)
    }

    func forget(_ member: MemberNumber) {
        told.remove(member)
        asked.remove(member)
    }

    // MARK: Telling and asking

    /// Sends the layout to a member under an older epoch, once in a tick.
    func tellOnce(_ member: MemberNumber, _ effects: inout Effects) {
        if told.insert(member).inserted { tell(member, &effects) }
    }

    func tell(_ member: MemberNumber, _ effects: inout Effects) {
        effects.append(.send(.layoutReply(LayoutReply(layout: layout.encoded())), to: member))
    }

    private func tell(_ newer: Layout, to members: [MemberNumber], _ effects: inout Effects) {
        for member in members where view.isConnected(member) {
            effects.append(.send(.layoutReply(LayoutReply(layout: newer.encoded())), to: member))
        }
    }

    /// Asks a member for its newer layout, once in a tick.
    /// - Parameter epoch: the member's epoch, if it is known.
    func ask(_ member: MemberNumber, for epoch: Epoch?, _ effects: inout Effects) {
        if let epoch, epoch <= max(learning, layout.epoch) { return }
        guard asked.count < Self.mostAsked, asked.insert(member).inserted else { return }
        effects.append(.send(.layoutRequest(LayoutRequest(epoch: layout.epoch)), to: member))
    }

    /// Keeps a message until the next layout is adopted. False if there is no room.
    func hold(_ message: Message, from member: MemberNumber, _ now: Now) -> Bool {
        early.add(message, from: member, at: now.monotonic, mostBytes: settings.maxDiskBacklogBytes)
    }

    func takeEarlyMessages() -> [(message: Message, member: MemberNumber)] {
        exchange(&early, with: EarlyMessages()).waiting.map { ($0.message, $0.member) }
    }

    // MARK: Learning

    /// Nil if the bytes are no layout. One version arrives several times, and its tables take milliseconds to build.
    func decode(_ bytes: ByteBuffer) -> Layout? {
        if bytes == layout.encoded() { return layout }
        if let lastDecoded, lastDecoded.encoded() == bytes { return lastDecoded }
        guard let decoded = try? Layout(decoding: bytes) else { return nil }
        lastDecoded = decoded
        return decoded
    }

    /// Records a version that was decided. It is adopted when it cannot be forgotten unnoticed.
    func learn(_ bytes: ByteBuffer, from member: MemberNumber, _ effects: inout Effects) {
        guard let newer = decode(bytes) else { return }
        if member == me { decidedHere = newer.epoch }
        if newer.isOlderTwin(of: layout) { return takeOlderTwin(newer, &effects) }
        guard newer.epoch > layout.epoch, newer.epoch > learning, newer.clusterName == layout.clusterName,
            newer.partitionCount == layout.partitionCount, !mustOutstay(newer, toldBy: member, &effects)
        else { return }
        if newer.placesRedisBySlot != layout.placesRedisBySlot, !mayChangePlacement {
            let reason = "it places Redis' keys otherwise than this store: start this node on an empty directory"
            if log.store.service != .starting { effects.append(.note(.layoutRefused(newer.epoch, reason: reason))) }
            return
        }
        if let objection = view.node.types.objection(to: newer) {
            return effects.append(.note(.layoutRefused(newer.epoch, reason: objection)))
        }
        if newer.epoch > view.newestToldEpoch { (view.newestToldEpoch, newestTold) = (newer.epoch, newer) }
        let change = MetadataChange(name: MetadataName.layout, value: newer.encoded())
        guard log.store.record([change], &effects) else { return }
        learning = newer.epoch
        log.whenDurableTwice(change, .layout(newer))
    }

    /// Whether the cluster may still turn out to place keys otherwise than this node's layout does.
    var isPlacementUnconfirmed: Bool { log.store.service != .serving && !view.isAcquainted }

    /// A replica that is starting has not told yet whether it has served.
    private var mayChangePlacement: Bool { isPlacementUnconfirmed && log.store.service != .starting }

    /// The owners are the same, so nothing else follows from the change. The record precedes the mark that the replica serves, and
    /// so is durable with it.
    private func takeOlderTwin(_ twin: Layout, _ effects: inout Effects) {
        guard mayChangePlacement, learning <= layout.epoch,
            log.store.record([MetadataChange(name: MetadataName.layout, value: twin.encoded())], &effects)
        else { return }
        adopt(twin, &effects)
    }

    /// A member that this node does not know yet tells its layout on a client's connection. The layout counts if it is newer, and
    /// gives this node the same name, and the same address or the one that it has moved to.
    func learn(announced bytes: ByteBuffer, _ effects: inout Effects) {
        guard let newer = decode(bytes), newer.epoch > max(layout.epoch, learning), let own = layout.member(me),
            let named = newer.member(me), named.name == own.name, named.peer == own.peer || named.peer == address
        else { return }
        learn(bytes, from: me, &effects)
    }

    /// The layout will be told again, or a recovery calls `retryRecording`.
    func recordingFailed() { learning = layout.epoch }

    /// Records a layout that the disk did not take. It stands in the way of any recovery, and nobody may be left to tell it again.
    func retryRecording(_ effects: inout Effects) {
        if let newestTold, newestTold.epoch > max(layout.epoch, learning) {
            learn(newestTold.encoded(), from: me, &effects)
        }
    }

    /// A layout is durable here. Members that it leaves out are told, and all are if this node has decided it.
    /// - Returns: whether it is newer and names this member. Otherwise the shell ends a member that is left out.
    func mayAdopt(_ newer: Layout, _ effects: inout Effects) -> Bool {
        guard newer.epoch > layout.epoch else { return false }
        tell(newer, to: view.otherMembers.filter { decidedHere == newer.epoch || newer.member($0) == nil }, &effects)
        if newer.member(me) != nil { return true }
        effects.append(.note(.dismissed(newer.epoch)))
        return false
    }

    func adopt(_ newer: Layout, _ effects: inout Effects) {
        view.layout = newer
        view.isDeparting = newer.departed.contains(me)
        (lastDecoded, told, asked) = (nil, [], [])
        effects.append(.note(.layoutLearnt(newer.epoch)))
        effects.append(.adopt(newer))
    }

    // MARK: Dismissal

    /// Whether this member must go on for now, although the version has no place for it. It need not for a version behind the next
    /// one: a majority had the version before that.
    private func mustOutstay(_ newer: Layout, toldBy member: MemberNumber, _ effects: inout Effects) -> Bool {
        guard newer.member(me) == nil, newer.epoch.rawValue == layout.epoch.rawValue + 1 else { return false }
        if dismissal?.layout.epoch != newer.epoch {
            dismissal = (newer, [])
            spreadDismissal(&effects)
        }
        // A member tells only a version that is durable there.
        if newer.voters.contains(member) { dismissal?.toldBy.insert(member) }
        return dismissal?.toldBy.count ?? 0 <= newer.voters.count / 2
    }

    /// A member that is still connected has not learnt the version. It tells the version back once it has.
    private func spreadDismissal(_ effects: inout Effects) {
        guard let dismissal, dismissal.layout.epoch > layout.epoch else { return }
        tell(dismissal.layout, to: view.otherMembers, &effects)
    }
}
