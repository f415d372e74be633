// The receipt of every answer as a header: what was asked of the replicas, what was met, who answered.
//
//     coordinator=n1; epoch=1; n=3; r=2; met=2; primaries=2; durable=0; answers=n1:value,n2:value; us=412
//
// `name=value` pairs with `; ` between them, in this order. `r` stands in the receipt of a read, `w` in that of a
// write; `pr`, `pw`, `dw` and `node_confirms` follow it where they were asked for. `met` answers counted, `primaries`
// of them came from owners and `durable` of them had fsynced. `answers` lists who answered until the request was
// decided, in that order: `value`, `notfound`, `stored`, `durable` or `failed`, with `:fallback` behind it where it was
// no owner. `us` are microseconds at the coordinator. A request that was refused before any replica was asked has
// `coordinator`, `epoch` and `us`; an answer that needed no coordinator (a listing, a malformed request) `coordinator`
// and `epoch` alone. An ordered command has `ordered=true` and its `position` before `us`. A request with
// `local_quorum` has `zone`, `zone_owners` and `zone_met` before `answers`.

import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore

/// The text of a receipt.
struct ReceiptText {
    let layout: Layout

    func text(_ receipt: Receipt, kind: RequestKind) -> String {
        var out = beginning(receipt.coordinator, epoch: receipt.epoch)
        // With no replicas it was refused before any was asked.
        if receipt.asked.n > 0 { writeQuorums(of: receipt, isRead: kind == .read, to: &out) }
        if let position = receipt.position { out.write("; ordered=true; position=", "\(position)") }
        out.write("; us=", receipt.duration.microseconds)
        return String(buffer: out)
    }

    /// Of an answer that this node gave alone.
    func local(_ member: MemberNumber) -> String { String(buffer: beginning(member, epoch: layout.epoch)) }

    private func beginning(_ member: MemberNumber, epoch: Epoch) -> ByteBuffer {
        var out = ByteBufferAllocator().buffer(capacity: 256)
        out.write("coordinator=", name(member))
        out.write("; epoch=", epoch.rawValue)
        return out
    }

    private func writeQuorums(of receipt: Receipt, isRead: Bool, to out: inout ByteBuffer) {
        let asked = receipt.asked
        out.write("; n=", asked.n)
        out.write(isRead ? "; r=" : "; w=", asked.quorum)
        if asked.primary > 0 { out.write(isRead ? "; pr=" : "; pw=", asked.primary) }
        if asked.durable > 0 { out.write("; dw=", asked.durable) }
        if asked.nodeConfirms > 0 { out.write("; node_confirms=", asked.nodeConfirms) }
        out.write("; met=", receipt.met)
        out.write("; primaries=", receipt.metPrimary)
        out.write("; durable=", receipt.metDurable)
        if let zone = receipt.zone {
            out.write("; zone=", zone.name)
            out.write("; zone_owners=", zone.owners)
            out.write("; zone_met=", zone.met)
        }
        for (place, responder) in receipt.responders.enumerated() {
            out.write(place == 0 ? "; answers=" : ",", name(responder.member))
            out.write(":", responder.answer.text)
            if responder.role == .fallback { out.writeStaticString(":fallback") }
        }
    }

    func name(_ number: MemberNumber) -> String { MemberNames(layout).name(number) }
}
