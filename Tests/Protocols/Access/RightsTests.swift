// What each grant allows, and what nobody may do.

import CoterieTestSupport
import CoterieAccess
import CoterieFakeNode
import CoteriePrimitives
import CoterieRing
import CoterieWire
import Foundation
import NIOCore
import Testing

extension Scope {
    init(_ type: String, _ bucket: String? = nil) {
        self.init(type: ByteBuffer(string: type), bucket: bucket.map { ByteBuffer(string: $0) })
    }
}

@Suite struct RightsTests {
    private func user(_ grants: Grant...) -> Rights { .user(name: "u", grants: grants) }
    private func key(_ type: String, _ bucket: String, _ key: String) -> ObjectKey {
        ObjectKey(type: type, bucket: bucket, key: key)
    }

    @Test func eachRoleIncludesThoseBelowItAndMonitorNoKeys() {
        let k = key("t", "b", "k")
        let actions: [Action] = [
            .connect, .read(k), .browse(Scope("t", "b")), .write(k), .configure(Scope("t", "b")), .monitor, .administer,
        ]
        let allowed = Role.allCases.map { role in actions.map { user(Grant(role)).allows($0) ? "y" : "-" }.joined() }
        #expect(Role.allCases == [.monitor, .read, .write, .admin])
        #expect(allowed == ["y----y-", "yyy----", "yyyy---", "yyyyyyy"])
        #expect(actions.allSatisfy { !Rights.stranger.allows($0) && Rights.anybody.allows($0) })
    }

    @Test func everyLimitMustHold() {
        let rights = user(Grant(.write, type: "t", bucket: "b", prefix: "app:"))
        #expect(rights.allows(.write(key("t", "b", "app:"))) && rights.allows(.write(key("t", "b", "app:\0x"))))
        for other in [
            key("t2", "b", "app:1"), key("t", "bb", "app:1"), key("t", "b\0", "app:1"), key("t", "b", "app"),
            key("t", "b", "xapp:"),
        ] {
            #expect(!rights.allows(.read(other)), "\(other)")
        }
    }

    @Test func namesAreComparedAsBytes() {
        #expect(!user(Grant(.read, bucket: "caf\u{e9}")).allows(.read(key("t", "cafe\u{301}", "k"))))
        #expect(Grant(.read, bucket: "caf\u{e9}") != Grant(.read, bucket: "cafe\u{301}"))
    }

    @Test func aLimitedAdministratorConfiguresOnlyWhatItWhollyCovers() {
        let ofBucket = user(Grant(.admin, type: "t", bucket: "b"))
        #expect(ofBucket.allows(.configure(Scope("t", "b"))))
        #expect(
            ![.configure(Scope("t")), .administer, .monitor, .changePassword(of: "v")].contains(where: ofBucket.allows))
        #expect(!user(Grant(.admin, prefix: "a")).allows(.configure(Scope("t", "b"))))
    }

    @Test func aPasswordButNoTokenChangesItsOwnPassword() {
        #expect(user().allows(.changePassword(of: "u")))
        #expect(!Rights.user(name: "u", grants: [], byToken: true).allows(.changePassword(of: "u")))
    }

    @Test(arguments: [Rights.anybody, .user(name: "u", grants: [Grant(.admin)]), .node(name: "n1"), .stranger])
    func nobodyReachesTheUsersKeyOrWhatIsUnknown(_ rights: Rights) {
        let bucket = Scope(type: Accounts.key.type, bucket: Accounts.key.bucket)
        #expect(
            ![.read(Accounts.key), .write(Accounts.key), .browse(bucket), .configure(bucket), .unknown].contains(
                where: rights.allows))
    }

    @Test func aListingThatBeginsInAnotherBucketOrNamesNoneIsUnknown() {
        func page(_ bucket: ByteBuffer, from start: ByteBuffer = ByteBuffer()) -> Action {
            let group = Group(partition: PartitionIndex(0), n: 3)
            return Action(
                ListPage(
                    exchange: 0, epoch: Epoch(0), group: group, question: .keys(bucket: bucket), start: start,
                    maxItems: 1))
        }
        let own = key("t", "b", "k")
        #expect(page(own.prefixes.bucket, from: own.bytes) == .browse(Scope("t", "b")))
        #expect(page(own.prefixes.bucket, from: key("t", "a", "k").bytes) == .unknown)
        #expect([page(own.prefixes.type), page(ByteBuffer()), page(own.bytes)] == [.unknown, .unknown, .unknown])
    }

    /// The golden vectors have a message of every kind.
    @Test func everyMessageOfTheNativeProtocolAgainstEveryRole() async throws {
        let golden = Repository.url("Tests/Core/Wire/golden.txt")
        let messages = try String(contentsOf: golden, encoding: .utf8).split(separator: "\n").filter {
            !$0.hasPrefix("#")
        }.compactMap { line in
            var decoder = FrameDecoder(maxFrameBytes: 1 << 20)
            decoder.append(try ByteBuffer(plainHexEncodedBytes: String(line.split(separator: " ")[2])))
            return try? decoder.next().map { try Message.decode($0) }
        }
        #expect(Set(messages.map(\.kind)) == Set(MessageKind.allCases))
        let control = try Persona.control()
        for persona in Persona.allCases {
            let rights = try await persona.session(at: control).rights
            let (reads, writes) = ([.reader, .writer, .admin].contains(persona), [.writer, .admin].contains(persona))
            for message in messages {
                let expected =
                    switch message {
                    case .layoutRequest: persona != .stranger
                    case .request(let request): request.request.operation.isWrite ? writes : reads
                    case .listPage: reads && Action(message) != .unknown
                    default: false
                    }
                #expect(rights.allows(Action(message)) == expected, "\(persona): \(message.kind)")
            }
        }
        let node = Rights.node(name: "nobody")
        #expect(Set(messages.filter { node.allows(Action($0)) }.map(\.kind)) == [.layoutRequest, .layoutReply])
        #expect(node.allows(.join(as: "nobody")))
    }
}
