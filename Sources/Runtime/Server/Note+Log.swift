// What the machine notes, in the words of the node's log.

import CoterieMembership
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieStorage
import Logging

extension Note {
    func write(to logger: Logger, naming layout: Layout) {
        switch self {
        case .serving: logger.info("in service")
        case .quarantined:
            logger.warning("the store was lost: nothing is served until it is rebuilt from the other owners")
        case .rebuildProgress(let done, let of):
            // Some twenty lines, however many parts there are.
            if done == of || done % max(1, of / 20) == 0 {
                logger.info("rebuilding", metadata: ["done": "\(done)", "of": "\(of)"])
            }
        case .identityRenewed(let reason):
            logger.warning("new identity", metadata: ["reason": "\(layout.namingMembers(in: reason))"])
        case .writtenOff(let key): logger.warning("a lost record is written off", metadata: ["key": "\(key)"])
        case .recordCorrupt(let fault):
            logger.error(
                "a record is corrupt",
                metadata: ["file": "\(fault.file)", "offset": "\(fault.offset)", "reason": "\(fault.reason)"])
        case .lossEnded(let records, 0): logger.notice("lost records are restored", metadata: ["records": "\(records)"])
        case .lossEnded(let records, let stillLost):
            logger.warning(
                "not all lost records can be restored: see `coterie cluster write-off`",
                metadata: ["records": "\(records)", "still_lost": "\(stillLost)"])
        case .digestDisagrees(let group):
            logger.error("the index does not match the stored records", metadata: ["group": "\(group)"])
        case .writesRefused(let failure): logger.error("writes are refused", metadata: ["reason": "\(failure)"])
        case .writesAccepted: logger.notice("writes are accepted again")
        case .manySiblings(let key, let count):
            logger.warning("many siblings", metadata: ["key": "\(key)", "siblings": "\(count)"])
        case .causalityFault(let key, let peer, let text):
            logger.error(
                "a message contradicts what is known",
                metadata: [
                    "key": "\(key)", "from": "\(layout.name(of: peer))", "text": "\(layout.namingMembers(in: text))",
                ])
        case .hintsDropped(let target, let waiting, let bytes):
            logger.warning(
                "the quota for hints is used up",
                metadata: ["for": "\(layout.name(of: target))", "waiting": "\(waiting)", "bytes": "\(bytes)"])
        case .hintRefused(let key, let member, let code):
            logger.warning(
                "a hint is refused", metadata: ["key": "\(key)", "by": "\(layout.name(of: member))", "code": "\(code)"])
        case .layoutLearnt(let epoch): logger.notice("new layout", metadata: ["epoch": "\(epoch)"])
        case .slotTakenOver(let move, let keys, let bytes):
            logger.info(
                "slot taken over",
                metadata: ["slot": "\(layout.namingMembers(in: move))", "keys": "\(keys)", "bytes": "\(bytes)"])
        case .partitionEmptied(let partition):
            logger.info("removed the data of a partition that moved away", metadata: ["partition": "\(partition)"])
        case .layoutRefused(let epoch, let reason):
            logger.error(
                "a new layout cannot be served; this node stays at the old one",
                metadata: ["epoch": "\(epoch)", "reason": "\(reason)"])
        case .proposalEnded(let text): logger.notice("\(text)")
        case .joinOffered(let name, let endpoint):
            logger.notice("a node asks to join; it is staged", metadata: ["name": "\(name)", "peer": "\(endpoint)"])
        case .addressesRefused(let reason):
            logger.warning("the layout cannot take this node's new addresses", metadata: ["reason": "\(reason)"])
        case .typesEmptied(let types, let keys):
            logger.info(
                "emptied dropped bucket types",
                metadata: ["types": "\(types.joined(separator: ","))", "keys": "\(keys)"])
        case .dismissed(let epoch):
            logger.notice("this node has left the cluster, and stops", metadata: ["epoch": "\(epoch)"])
        case .memberChanged(let change):
            logger.log(
                level: change.to == .dead ? .notice : .info, "peer",
                metadata: [
                    "member": "\(layout.name(of: change.member))", "state": "\(change.to)", "was": "\(change.from)",
                    "because": "\(layout.namingMembers(in: change.cause))",
                ])
        case .malformedGossip(let member, let reason):
            logger.warning(
                "gossip cannot be read", metadata: ["from": "\(layout.name(of: member))", "reason": "\(reason)"])
        case .clockIsWrong(let ahead):
            logger.warning(
                "this node's clock disagrees with the majority",
                metadata: ["seconds_ahead": "\(ahead.milliseconds / 1_000)"])
        case .clockIsRight: logger.notice("this node's clock agrees with the majority again")
        }
    }
}
