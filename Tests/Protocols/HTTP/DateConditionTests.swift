// `Last-Modified`, and conditions with a date.

import CoterieCausality
import CoterieFakeNode
import CoteriePrimitives
import CoterieTypes
import CoterieWire
import HTTPTypes
import NIOCore
import Synchronization
import Testing

@testable import CoterieHTTP

private let path = "/buckets/b/keys/k"
private let text: HTTPFields = [.contentType: "text/plain"]

@Suite struct DateConditionTests {
    private static let second = WallTime(milliseconds: 1_700_000_000_000)
    private static let (own, next) = (
        HTTPDate.format(second), HTTPDate.format(WallTime(milliseconds: 1_700_000_001_000))
    )

    /// A node with one value, which is the first of its second or has replaced another.
    private func node(isFirst: Bool, at time: WallTime = second) -> FakeNode {
        let written = HybridTime(milliseconds: time.milliseconds + 400, logical: isFirst ? 0 : 1)
        let content = Content(ByteBuffer(string: "v"), contentType: "text/plain", written: written)
        let dot = Dot(ReplicaID(member: MemberNumber(2), incarnation: FakeNode.incarnation), 1)
        let node = FakeNode()
        node.state.withLock {
            $0.objects[ObjectKey(type: "default", bucket: "b", key: "k"), default: CausalObject()]
                .write(dot: dot, payload: content.encoded(), observed: VersionVector())
        }
        return node
    }

    @Test(arguments: [true, false]) func onlyTheFirstValueOfASecondMatchesIt(isFirst: Bool) async throws {
        func status(_ method: HTTPRequest.Method, _ header: HTTPField.Name, _ date: String) async throws -> Int {
            try await node(isFirst: isFirst).answer(method, path, text + [header: date]).status.code
        }
        #expect(try await status(.get, .ifModifiedSince, Self.own) == (isFirst ? 304 : 200))
        #expect(try await status(.get, .ifUnmodifiedSince, Self.own) == (isFirst ? 200 : 412))
        for method in [HTTPRequest.Method.put, .delete] {
            #expect(try await status(method, .ifUnmodifiedSince, Self.own) == (isFirst ? 204 : 412))
            #expect(try await status(method, .ifModifiedSince, Self.own) == (isFirst ? 412 : 204))
            #expect(try await status(method, .ifUnmodifiedSince, Self.next) == 204)
        }
        let sent = try await node(isFirst: isFirst).answer(.get, path).headers[.lastModified]
        #expect(sent == (isFirst ? Self.own : Self.next))
    }

    @Test func aDateIsNotSentBeforeItHasCome() async throws {
        let future = WallTime(milliseconds: 99_000_000_000_000)
        let answer = try await node(isFirst: false, at: future).answer(.get, path)
        #expect(answer.headers[.lastModified] == HTTPDate.format(future))
    }

    /// Two writers may both read before either writes.
    @Test func aWriteUnderTheDateOfAValueNamesThatValue() async throws {
        let node = node(isFirst: true)
        let tag = EntityTags.unquoted(try await node.answer(.get, path).headers[.eTag] ?? "")
        _ = try await node.answer(.delete, path, [.ifUnmodifiedSince: Self.own])
        #expect(node.requests.last?.operation == .delete(context: nil, condition: .anyVtag([tag])))
    }
}
