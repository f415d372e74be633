// Samples and random messages of the layout chain and of staged changes.

import CoteriePrimitives
import CoterieRing
import CoterieWire
import NIOCore

extension Samples {
    static var chain: [(name: String, message: Message)] {
        let epoch = Epoch(4)
        let ballot = Ballot(number: 300, nonce: 0x0102_0304_0506_0708)
        let higher = Ballot(number: 301, nonce: 9)
        let layout = ByteBuffer(bytes: [1, 2, 3])
        let pledge = Pledge(
            accepted: AcceptedLayout(ballot: ballot, layout: layout),
            restored: Restoration(epoch: Epoch(0), ballot: higher),
            others: [
                RestoredVoter(MemberNumber(2), Restoration(epoch: Epoch(0), ballot: ballot)),
                RestoredVoter(MemberNumber(300), Restoration(epoch: Epoch(0), ballot: higher)),
            ])
        let later = Pledge(
            restored: Restoration(epoch: epoch, ballot: higher),
            others: [RestoredVoter(MemberNumber(2), Restoration(epoch: Epoch(3), ballot: ballot))])
        let joining = StagedChange.Joining(
            peer: Endpoint(host: "10.0.0.6", port: 7106), http: Endpoint(host: "::1", port: 8106), process: 7)
        let change = StagedChange(
            node: "n6", joining: joining, standing: .staying, weight: 2, zone: "b", replaces: "n2")
        func stamp(_ time: UInt64) -> SettingStamp { SettingStamp(time: time, author: MemberNumber(2)) }
        let leaving = StagedUpdate(
            change: StagedChange(node: "n3", standing: .leaving), state: .waiting, stamp: stamp(77))
        let noTTL = PropertiesUpdate(
            bucket: ByteBuffer(string: "b"), patch: PropertiesPatch([.ttl], of: BucketProperties()), stamp: stamp(77))
        return [
            ("prepare", .prepare(Prepare(epoch: epoch, ballot: ballot))),
            ("prepare-restores", .prepare(Prepare(epoch: epoch, ballot: ballot, restores: true))),
            ("prepare-demands", .prepare(Prepare(epoch: epoch, ballot: ballot, demanded: later.restored))),
            ("promise", .promised(Promised(epoch: epoch, ballot: ballot, outcome: .promised(Pledge())))),
            ("promise-accepted", .promised(Promised(epoch: epoch, ballot: ballot, outcome: .promised(pledge)))),
            ("promise-restored", .promised(Promised(epoch: epoch, ballot: ballot, outcome: .promised(later)))),
            ("promise-refused", .promised(Promised(epoch: epoch, ballot: ballot, outcome: .refused(higher)))),
            ("accept", .accept(Accept(epoch: epoch, ballot: ballot, layout: layout))),
            ("accepted", .accepted(Accepted(epoch: epoch, ballot: ballot))),
            ("accepted-refused", .accepted(Accepted(epoch: epoch, ballot: ballot, refused: higher))),
            ("join", .joinRequest(JoinRequest(change: change))),
            ("staged", .stagedUpdate(leaving)),
            (
                "staged-over",
                .stagedUpdate(StagedUpdate(change: StagedChange(node: "n3"), state: .withdrawn, stamp: stamp(78)))
            ),
            ("staged-done", .stagedUpdate(StagedUpdate(change: leaving.change, state: .done, stamp: stamp(77)))),
            (
                "settings-staged",
                .settingsExchange(SettingsExchange(id: 9, isAnswer: true, bucket: nil, staged: [leaving]))
            ),
            (
                "settings-properties",
                .settingsExchange(SettingsExchange(id: 9, isAnswer: false, bucket: noTTL.bucket, properties: [noTTL]))
            ),
        ]
    }
}

extension RandomMessages {
    mutating func nextOfChain(_ kind: MessageKind) -> Message {
        switch kind {
        case .prepare:
            return .prepare(Prepare(epoch: epoch(), ballot: ballot(), restores: flag(), demanded: restoration()))
        case .promised:
            let pledge = Pledge(
                accepted: maybe { AcceptedLayout(ballot: $0.ballot(), layout: $0.bytes()) }, restored: restoration(),
                others: list { RestoredVoter($0.member(), $0.restoration()) })
            return .promised(
                Promised(epoch: epoch(), ballot: ballot(), outcome: flag() ? .promised(pledge) : .refused(ballot())))
        case .accept: return .accept(Accept(epoch: epoch(), ballot: ballot(), layout: bytes()))
        case .accepted:
            return .accepted(Accepted(epoch: epoch(), ballot: ballot(), refused: maybe { $0.ballot() }))
        case .joinRequest: return .joinRequest(JoinRequest(change: change()))
        default: return .stagedUpdate(stagedUpdate())
        }
    }

    mutating func stagedUpdate() -> StagedUpdate {
        StagedUpdate(change: change(), state: flag() ? .waiting : flag() ? .done : .withdrawn, stamp: stamp())
    }

    mutating func propertiesUpdate() -> PropertiesUpdate {
        PropertiesUpdate(bucket: bytes(), patch: PropertiesPatch(properties(), untouched: number()), stamp: stamp())
    }

    private mutating func stamp() -> SettingStamp { SettingStamp(time: number(), author: member()) }

    private mutating func ballot() -> Ballot { Ballot(number: number(), nonce: number()) }

    private mutating func restoration() -> Restoration { Restoration(epoch: epoch(), ballot: ballot()) }

    private mutating func endpoint() -> Endpoint {
        Endpoint(host: text(), port: Int(UInt16(truncatingIfNeeded: number())))
    }

    private mutating func change() -> StagedChange {
        StagedChange(
            node: text(),
            joining: maybe { StagedChange.Joining(peer: $0.endpoint(), http: $0.endpoint(), process: $0.number()) },
            standing: maybe { Member.Standing(rawValue: UInt8($0.generator.below(3))) ?? .staying },
            weight: maybe { Int($0.number() >> 1) }, zone: maybe { $0.text() }, replaces: maybe { $0.text() })
    }
}
