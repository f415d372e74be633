// Folding what is handed back (`ReplicatedType.isHandedBack`): the notes that a number of Redis' clients leaves when it is deleted or ends.
//
// What must hold: **nothing is left of such a key in the end, though no request ever comes for it again**: however many they are, wherever the
// record lies, after a restart, and where who had added is no owner any more. Only without its notes is it a marker. So this is a part of
// reclaiming, with its steps, its budget and its walk (NodeMachine+Reclaim.swift).

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieTypes

extension NodeMachine {
    /// An object is stored.
    @inline(__always)
    func noteHandedBack(_ object: CausalObject, _ rule: TypeRule, _ group: Group, _ key: ObjectKey) {
        if rule.isHandedBack(object, to: { _ in true }) { keepIfOwn(object, rule, group, key) }
    }

    @inline(never)
    private func keepIfOwn(_ object: CausalObject, _ rule: TypeRule, _ group: Group, _ key: ObjectKey) {
        // A large one may have thousands of notes: whose they are is asked once in a tick, not at each write.
        guard engine.isLarge(object) || rule.isHandedBack(object, to: { actsFor($0, in: group) }) else { return }
        handedBack.add(KeptKey(group: group, key: key))
        if isReclaiming { handedBack.prepaid.pay(bytes: 0) }
    }

    /// The walk or the scrub has read an object. Notes that are still needed take no room: the store would be walked for them without end.
    func findHandedBack(_ object: CausalObject, _ group: Group, _ key: ObjectKey) {
        guard case .typed(let type) = rule(of: key), type.isHandedBack(object, to: { actsFor($0, in: group) }),
            layout.holders(of: group).contains(me), foldsInTheEnd(object, type, in: group)
        else { return }
        handedBack.add(KeptKey(group: group, key: key))
    }

    private func actsFor(_ member: MemberNumber, in group: Group) -> Bool { member == me || isLeaving(member, group) }

    /// A step of reclaiming: looks at so many keys.
    func discharge(atMost count: Int, _ effects: inout Effects) {
        for _ in 0 ..< count {
            guard mayFold, diskTakesMore, mayReadToReclaim,
                handedBack.prepaid.hasCredit(or: background),
                let key = handedBack.next()
            else { return }
            if isTimeFor(key) { discharge(load(key.group, key.key, &effects), of: key, &effects) }
        }
    }

    /// Its record has come from the disk.
    func dischargeLoaded(_ local: LocalObject, of key: KeptKey, _ effects: inout Effects) {
        if isTimeFor(key) { discharge(local, of: key, &effects) }
    }

    /// If not, it is put back; or forgotten, where the key has gone to others.
    private func isTimeFor(_ key: KeptKey) -> Bool {
        if mayFold, layout.handover(in: key.group) == nil { return layout.isOwner(me, of: key.group) }
        handedBack.putBack(key)
        return false
    }

    private func discharge(_ local: LocalObject, of key: KeptKey, _ effects: inout Effects) {
        if case .pending(let ticket) = local { return loads.insert(.handedBack, key.group, key.key, ticket) }
        guard case .object(let object) = local, case .typed(let type) = rule(of: key.key) else { return }
        // One in pages was in memory.
        handedBack.prepaid.spend(bytes: object.siblings.isPaged ? 0 : object.payloadBytes, or: &background)
        guard type.isHandedBack(object, to: { actsFor($0, in: key.group) }),
            case .waits = fold(object, type, key, isHandedBack: true, &effects)
        else { return }
        handedBack.putBack(key)
        wantNextRound(&effects)
    }
}
