// The versions that may follow a layout. Each is a pure function of the layout, so that whoever proposes the next version
// proposes the same one; the layout chain decides which proposal it is. Every version begins without dropped slots, but
// `finalising()`: the next version is decided only when the fences of the present one stand.

import CoteriePrimitives

extension Layout {
    /// The next version, which begins a transition: the same owners, these moves, and perhaps new members, other weights,
    /// zones, addresses and standings. Without moves it changes just the members. A version that declares a member lost may
    /// take the place of a transition that is under way, since that one may be waiting for the member.
    /// - Parameters:
    ///   - members: all there are to be; who is in the layout is among them, new ones have numbers from `nextMember`.
    ///   - partitionsAtOnce: of how many partitions slots are handed over at a time, at least 1; nil: of all.
    /// - Throws: where a transition is in the way, a member is missing or takes a number that may have been another's, and
    ///   whatever makes no sound layout.
    public func beginning(
        _ moves: [SlotMove], members: [Member], partitionsAtOnce: Int? = nil
    ) throws(LayoutError) -> Layout {
        try checkNoTransition(before: members)
        var known: Set<MemberNumber> = []
        for member in members {
            known.insert(member.number)
            guard member.number >= nextMember || self.member(member.number) != nil else {
                throw .memberNumberUsed(member.number, name: member.name, next: nextMember)
            }
        }
        for member in self.members where !known.contains(member.number) { throw .memberMissing(name: member.name) }
        var next = following()
        next.members = members.sorted { $0.number < $1.number }
        next.dropped = dropped(declaredLostIn: next.members)
        next.hand(over: moves, partitionsAtOnce: partitionsAtOnce)
        next.nextMember = max(nextMember, Content.number(behind: next.members))
        return try Layout(next)
    }

    func checkNoTransition(before members: [Member]) throws(LayoutError) {
        guard moves.isEmpty || declaresLost(members) else { throw .transitionUnderWay(epoch, moves: moves.count) }
    }

    /// Whether one of these members is lost, and is not yet in this layout.
    private func declaresLost(_ members: [Member]) -> Bool {
        members.contains { $0.standing == .lost && member($0.number)?.standing != .lost }
    }

    /// The next version, in which each move that is under way is done: the successors own their slots, the former owners
    /// are `dropped`, and each partition's next move is under way.
    public func finalising() -> Layout {
        var next = following()
        var left: [SlotMove] = []
        for move in moves {
            if handover(in: move.partition) == move {
                let position = next.position(move.partition, move.slot)
                next.dropped.append(
                    DroppedSlot(partition: move.partition, slot: move.slot, member: next.owners[position]))
                next.owners[position] = move.to
            } else {
                left.append(move)
            }
        }
        next.hand(over: left, partitionsAtOnce: partitionsAtOnce)
        return Layout(parts: Parts(checked: next))
    }

    /// The next version, which gives up the moves that are left. Slots that were handed over stay where they are; members
    /// that were to leave and still own slots stay. Nobody is dropped: no quorum counted a successor without its owner.
    public func aborting() -> Layout { Layout(parts: Parts(checked: aborted())) }

    /// The same, and these members will never answer again.
    /// - Throws: where too few others are left.
    public func aborting(lost: [MemberNumber]) throws(LayoutError) -> Layout {
        var next = aborted()
        for index in next.members.indices where lost.contains(next.members[index].number) {
            next.members[index].standing = .lost
        }
        next.dropped = dropped(declaredLostIn: next.members)
        return try Layout(next)
    }

    private func aborted() -> Content {
        var next = following()
        next.hand(over: [])
        let owning = Set(owners)
        for (index, member) in next.members.enumerated()
        where member.standing == .leaving && owning.contains(member.number) {
            next.members[index].standing = .staying
        }
        return next
    }

    /// The next version, without those of `members` that have `departed`; nil: without all of them. A transition goes on.
    public func dismissing(_ members: [MemberNumber]? = nil) -> Layout {
        var next = following()
        let departed = Set(departed.filter { members?.contains($0) ?? true })
        next.members.removeAll { departed.contains($0.number) }
        return Layout(parts: Parts(checked: next))
    }

    /// The next version, which changes nothing: moves go on, and their successors say anew that they have everything.
    public func goingOn() -> Layout { Layout(parts: Parts(checked: following())) }

    /// The next version, with other bucket types. A transition goes on.
    /// - Parameter bucketTypes: all there are to be. Types that exist are among them, with their n and kind, which are
    ///   fixed at a type's creation; their properties may change.
    public func changing(bucketTypes: [BucketType]) throws(LayoutError) -> Layout {
        for old in self.bucketTypes {
            guard let new = bucketTypes.first(where: { $0.name == old.name }) else {
                throw .bucketTypeMissing(old.name)
            }
            guard new.n == old.n, new.kind == old.kind else {
                throw .bucketTypeChanged(old.name, n: old.n, kind: old.kind.rawValue)
            }
        }
        for dropped in droppedTypes where bucketTypes.contains(where: { $0.name == dropped.name }) {
            throw .bucketTypeBeingDropped(dropped.name)
        }
        var next = following()
        next.bucketTypes = (bucketTypes + droppedTypes).sorted { $0.name < $1.name }
        return try Layout(next)
    }

    /// The next version, in which these members have other addresses. Nothing else changes, and a transition goes on.
    /// - Throws: where an address is malformed, or another member's.
    public func relocating(_ addresses: [MemberNumber: Member.Addresses]) throws(LayoutError) -> Layout {
        var next = following()
        for (index, member) in members.enumerated() {
            next.members[index].addresses = addresses[member.number] ?? member.addresses
        }
        return try Layout(next)
    }

    /// Who lost a slot with this version and is declared lost with the next one never learns this one: its fences go over to that
    /// version, which all others have to learn. So do those of members that were lost before: they wait for all others, one of which is
    /// declared lost now.
    private func dropped(declaredLostIn members: [Member]) -> [DroppedSlot] {
        if dropped.isEmpty { return [] }
        let lost = members.filter { $0.standing == .lost }.map(\.number)
        return declaresLost(members) ? dropped.filter { lost.contains($0.member) } : []
    }

    /// This content under the next epoch.
    func following() -> Content {
        var next = parts.content
        next.epoch = Epoch(epoch.rawValue + 1)
        next.dropped = []
        return next
    }
}
