// A receipt as JSON, for HTTP bodies and the command line: who was asked and who answered.

import CoteriePrimitives
import CoterieRing
import CoterieWire

/// It has the fields of the header `X-Coterie-Receipt`.
package struct ReceiptJSON: Encodable {
    struct Zone: Encodable {
        let name: String
        let owners: Int
        let met: Int
    }

    struct Answer: Encodable {
        let member: String
        let answer: String
        let fallback: Bool
    }

    let coordinator: String
    let epoch: UInt64
    let n: Int
    let r: Int?
    let w: Int?
    let pr: Int?
    let pw: Int?
    let dw: Int?
    let nodeConfirms: Int?
    let met: Int
    let primaries: Int
    let durable: Int
    /// Of a local quorum.
    let zone: Zone?
    let answers: [Answer]
    /// True, or absent.
    let ordered: Bool?
    /// As text, since many JSON readers round numbers above 2⁵³.
    let position: String?
    /// Of a read of a replicated type with a TTL.
    let expires: String?
    let microseconds: Int64

    /// - Parameter isWrite: nil leaves out `r`, `w`, `pr` and `pw`.
    package init(_ receipt: Receipt, isWrite: Bool?, names: MemberNames) {
        let asked = receipt.asked
        let primary = asked.primary > 0 ? asked.primary : nil
        coordinator = names.name(receipt.coordinator)
        epoch = receipt.epoch.rawValue
        n = asked.n
        r = isWrite == false ? asked.quorum : nil
        w = isWrite == true ? asked.quorum : nil
        pr = isWrite == false ? primary : nil
        pw = isWrite == true ? primary : nil
        dw = asked.durable > 0 ? asked.durable : nil
        nodeConfirms = asked.nodeConfirms > 0 ? asked.nodeConfirms : nil
        met = receipt.met
        primaries = receipt.metPrimary
        durable = receipt.metDurable
        zone = receipt.zone.map { Zone(name: $0.name, owners: $0.owners, met: $0.met) }
        answers = receipt.responders.map {
            Answer(member: names.name($0.member), answer: $0.answer.text, fallback: $0.role == .fallback)
        }
        ordered = receipt.isOrdered ? true : nil
        position = receipt.position?.description
        expires = receipt.expires?.iso8601
        microseconds = receipt.duration.microseconds
    }
}

/// Members by name, or by number where the layout lacks them.
package struct MemberNames: Sendable {
    private let layout: Layout?

    package init(_ layout: Layout?) { self.layout = layout }

    package func name(_ number: MemberNumber) -> String { layout?.name(of: number) ?? number.description }
}

extension Responder.Answer {
    /// As the receipt shows it.
    package var text: String {
        switch self {
        case .value: "value"
        case .notFound: "notfound"
        case .stored: "stored"
        case .durable: "durable"
        case .failed: "failed"
        }
    }
}
