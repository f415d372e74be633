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

import CoterieAPI
import CoteriePrimitives
import CoterieRing
import CoterieWire
import HTTPTypes

/// The text of a receipt. The names of members and zones need no escaping.
struct ReceiptText: CustomStringConvertible, Sendable {
    private let layout: Layout
    private let receipt: Receipt
    /// Nil for an answer that this node gave alone.
    private let kind: RequestKind?
    /// Further pairs, each behind `; `.
    var suffix = ""

    init(_ receipt: Receipt, _ kind: RequestKind, in layout: Layout) {
        (self.receipt, self.kind, self.layout) = (receipt, kind, layout)
    }

    init(local member: MemberNumber, in layout: Layout) {
        (receipt, kind, self.layout) = (Receipt(coordinator: member, epoch: layout.epoch), nil, layout)
    }

    var description: String { String(atMost: mostBytes) { write(to: &$0) } }

    /// Fourteen numbers with their labels, and the names.
    fileprivate var mostBytes: Int {
        14 * (ByteWriter.mostDigits + 16) + (1 + receipt.answers.count) * (LayoutLimits.nameLength.upperBound + 24)
            + (receipt.zone?.name.utf8.count ?? 0) + suffix.utf8.count
    }

    fileprivate func write(to out: inout ByteWriter) {
        out.literal("coordinator=")
        out.text(layout.name(of: receipt.coordinator))
        out.literal("; epoch=", receipt.epoch.rawValue)
        guard let kind else { return }
        // With no replicas it was refused before any was asked.
        if receipt.asked.n > 0 { writeQuorums(isRead: kind == .read, to: &out) }
        if let position = receipt.position { out.literal("; ordered=true; position=", position) }
        out.literal("; us=", receipt.duration.microseconds)
        out.text(suffix)
    }

    private func writeQuorums(isRead: Bool, to out: inout ByteWriter) {
        let asked = receipt.asked
        out.literal("; n=", asked.n)
        out.literal(isRead ? "; r=" : "; w=", asked.quorum)
        if asked.primary > 0 { out.literal(isRead ? "; pr=" : "; pw=", asked.primary) }
        if asked.durable > 0 { out.literal("; dw=", asked.durable) }
        if asked.nodeConfirms > 0 { out.literal("; node_confirms=", asked.nodeConfirms) }
        out.literal("; met=", receipt.met)
        out.literal("; primaries=", receipt.metPrimary)
        out.literal("; durable=", receipt.metDurable)
        if let zone = receipt.zone {
            out.literal("; zone=")
            out.text(zone.name)
            out.literal("; zone_owners=", zone.owners)
            out.literal("; zone_met=", zone.met)
        }
        for (place, responder) in receipt.answers.enumerated() {
            out.literal(place == 0 ? "; answers=" : ",")
            out.text(layout.name(of: responder.member))
            out.literal(":")
            out.text(responder.answer.text)
            if responder.role == .fallback { out.literal(":fallback") }
        }
    }
}

extension Answer {
    mutating func add(_ receipt: ReceiptText) {
        hasReceipt = true
        headers.add(.receipt, atMost: receipt.mostBytes) { receipt.write(to: &$0) }
    }
}
