// A lost record comes back by itself only where every other owner can tell what it holds, and one holds something. Where it was the
// only copy, or a second owner has lost it too, an acknowledged write may be gone: the key answers with errors, its hints are refused,
// and deletes wait behind both. That ends when an operator writes the record off (as Ceph's `mark_unfound_lost`).
//
// What must hold: **nothing is written off that an owner could still bring.** Each other owner has answered, after the loss was found,
// with what it holds or that it has lost it too. What they hold takes the record's place; where that is nothing, the key is absent.

import CoterieCausality
import CoteriePrimitives
import CoterieRing
import CoterieStorage
import CoterieWire

extension NodeMachine {
    /// Own keys whose records were found to be lost in this life, and have not come back; ascending.
    public var lostRecords: [ObjectKey] { corruptKeys.keys.filter { ownGroup(of: $0) != nil }.sorted() }

    /// The key's group, where this node owns it.
    func ownGroup(of key: ObjectKey) -> Group? {
        guard let type = layout.bucketType(of: key) else { return nil }
        let group = layout.group(for: key, n: type.n)
        return layout.isOwner(me, of: group) ? group : nil
    }

    /// The answer comes when it is durable. A record that is not lost stays as it is.
    func writeOff(_ key: ObjectKey, for token: ReplyToken, _ now: Now, _ effects: inout Effects) {
        guard corruptKeys[key] != nil, let group = ownGroup(of: key) else {
            return barriers.await(.change(token), .durable)
        }
        if service != .serving {
            refuse(.door(token), Failure(.notInSync, "this node is being refilled"), now, &effects)
        } else if readAllOwners(group, key, then: .writeOff, for: .door(token), now, &effects) == nil {
            refuse(.door(token), Failure(.overloaded, "too many requests are under way"), now, &effects)
        }
    }

    /// All owners have answered, or their time is up.
    func endWriteOff(_ machine: ReadMachine, _ coordination: Coordination, _ now: Now, _ effects: inout Effects) {
        guard case .door(let token) = coordination.target else { preconditionFailure("an operator writes off") }
        var failure = obstacle(toWritingOff: coordination, machine)
        if failure == nil, let loss = corruptKeys[coordination.key] {
            // What is given up may include dots of the current identity that every owner once had.
            if loss > scrub.restoration.lossesAtRenewal, minter.last(in: coordination.plan.group) > 0 {
                renewIdentity("a record that it minted on is written off", &effects)
            }
            do throws(StorageFailure) {
                try replaceLost(coordination.key, coordination.plan.group, by: machine.merged)
                effects.append(.note(.writtenOff(coordination.key)))
            } catch {
                failure = Failure(error.code, "\(error)")
            }
        }
        guard let failure else { return barriers.await(.change(token), .durable) }
        refuse(.door(token), failure, now, &effects)
    }

    private func obstacle(toWritingOff coordination: Coordination, _ machine: ReadMachine) -> Failure? {
        guard let loss = corruptKeys[coordination.key] else { return nil }
        let silent = machine.silent.filter { $0 != me }
        guard silent.isEmpty else {
            let names = silent.map(name(of:)).joined(separator: ", ")
            return Failure(.insufficientReplicas, "\(names) may have what is lost here, and must answer first")
        }
        let isCurrent = machine.lossesBefore >= loss && coordination.plan.epoch == layout.epoch
        return isCurrent && service == .serving && !refuses(machine.round) ? nil : Self.writeOffIsOvertaken
    }

    static let writeOffIsOvertaken = Failure(.notInSync, "something has changed while the owners were asked: try again")
}
