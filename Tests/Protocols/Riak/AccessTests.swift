// Every message against every role.

import CoterieAccess
import CoterieFakeNode
import CoteriePrimitives
import CoterieWire
import NIOCore
import Synchronization
import Testing

@testable import CoterieRiak

@Suite struct AccessTests {
    private enum Need { case login, read, write, admin }

    /// A well-formed request about the bucket `b`. The switch has no default, so a new message must be added here.
    private func request(_ code: RequestCode) -> (need: Need, write: (inout ByteBuffer) -> Void)? {
        func fields(_ texts: [Int: String], _ more: @escaping (inout ByteBuffer) -> Void = { _ in }) -> (
            inout ByteBuffer
        ) -> Void {
            { out in
                for (field, text) in texts { out.text(field, text) }
                more(&out)
            }
        }
        let properties: (inout ByteBuffer) -> Void = { $0.writeField(2) { $0.writePresent(15, varint: 1) } }
        switch code {
        // These need a socket and another thread. Real nodes test them.
        case .startTLS, .authenticate: return nil
        case .ping, .getClientID, .getServerInfo: return (.login, fields([:]))
        case .setClientID: return (.login, fields([1: "id"]))
        case .preferenceList: return (.login, fields([1: "b", 2: "k"]))
        case .get, .getCounter: return (.read, fields([1: "b", 2: "k"]))
        case .fetchTyped: return (.read, fields([1: "b", 2: "k", 3: "counters"]))
        case .listBuckets: return (.read, fields([:]))
        case .listKeys, .getBucket: return (.read, fields([1: "b"]))
        case .getBucketType: return (.read, fields([1: "default"]))
        case .index: return (.read, fields([1: "b", 2: "a_bin", 4: "term"]) { $0.writePresent(3, varint: 0) })
        case .put: return (.write, fields([1: "b", 2: "k"]) { $0.writeField(4) { $0.text(1, "value") } })
        case .delete: return (.write, fields([1: "b", 2: "k"]))
        case .updateCounter: return (.write, fields([1: "b", 2: "k"]) { $0.writePresent(3, varint: 2) })
        case .updateTyped:
            return (
                .write,
                fields([1: "b", 2: "k", 3: "counters"]) {
                    $0.writeField(5) { $0.writeField(1) { $0.writePresent(1, varint: 2) } }
                }
            )
        case .setBucket: return (.admin, fields([1: "b"], properties))
        case .setBucketType: return (.admin, fields([1: "default"], properties))
        case .resetBucket: return (.admin, fields([1: "b"]))
        }
    }

    @Test(arguments: Persona.allCases) func everyMessageIsAllowedOrRefusedAsTheRoleSays(_ persona: Persona) async throws
    {
        let control = try Persona.control()
        for code in RequestCode.allCases {
            guard let (need, write) = request(code) else { continue }
            let client = try Conversation(as: try await persona.session(at: control))
            let answer = try #require(try client.say(.request(code, write)).first)
            let allowed: [Persona] =
                switch need {
                case .login: Persona.allCases.filter { $0 != .stranger }
                case .read: [.reader, .writer, .admin]
                case .write: [.writer, .admin]
                case .admin: [.admin]
                }
            guard !allowed.contains(persona) else {
                #expect(answer.code == code.answer, "\(code): \(String(buffer: answer.body))")
                continue
            }
            let expected = persona == .stranger ? ErrorCode.unauthenticated : .forbidden
            #expect(
                answer.code == AnswerCode.error && answer.body.readableBytesView.last == UInt8(expected.rawValue),
                "\(code)")
            #expect(client.node.fake.state.withLock { $0.requests.isEmpty && $0.overrides.isEmpty }, "\(code)")
        }
    }

    @Test func anUnknownBucketTypeNamesOnlyThoseThatTheUserMayRead() async throws {
        let control = try Persona.control()
        try control.apply(.grant(Grant(.read, type: "lww")), to: "guest")
        let answer = try Conversation(as: try await Persona.guest.session(at: control)).ask(.getBucketType) {
            $0.text(1, "nope")
        }
        #expect(String(buffer: answer.body).contains("there are lww\u{10}"))
    }
}
