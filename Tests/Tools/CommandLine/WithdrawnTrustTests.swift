// What a secured cluster takes back from a member that has left, and from a user.

import CoterieTestSupport
import CoterieCredentials
import CoteriePrimitives
import CoterieRing
import CoterieTransport
import CoterieWire
import Foundation
import NIOCore
import NIOPosix
import Synchronization
import Testing

/// One call on a node as a client with a node's certificate. Confined to its event loop.
private final class NodeCall: NativeConnectionOwner, @unchecked Sendable {
    private let messages: [Message]
    private let promise: EventLoopPromise<(epoch: Epoch?, layout: ByteBuffer?)>
    private var epoch: Epoch?

    init(_ messages: [Message], _ promise: EventLoopPromise<(epoch: Epoch?, layout: ByteBuffer?)>) {
        (self.messages, self.promise) = (messages, promise)
    }

    func connected(_ connection: NativeConnection, _ hello: Hello) {
        epoch = hello.epoch
        // Its answer tells that the node has handled all before it.
        let last = Message.heartbeat(Heartbeat(sequence: 1, isReply: false, epoch: Epoch(0)))
        let wantsLayout = messages.contains { $0.kind != .layoutReply }
        for message in messages + (wantsLayout ? [] : [last]) { _ = connection.send(message) }
    }

    func received(_ message: Message, on connection: NativeConnection) {
        connection.close()
        guard case .layoutReply(let reply) = message else { return promise.succeed((epoch, nil)) }
        promise.succeed((epoch, reply.layout))
    }

    func ended(_ connection: NativeConnection, _ end: ConnectionEnd) { promise.succeed((epoch, nil)) }
}

extension ServedCluster {
    /// - Returns: the epoch of the node's hello, and the layout that the node has answered with.
    @discardableResult
    fileprivate func call(_ place: Int, as name: String, _ messages: Message...) async throws -> (
        epoch: Epoch?, layout: ByteBuffer?
    ) {
        try await beginCall(place, as: name, messages).get()
    }

    fileprivate func beginCall(_ place: Int, as name: String, _ messages: [Message]) throws -> EventLoopFuture<
        (epoch: Epoch?, layout: ByteBuffer?)
    > {
        let folder = "creds/nodes/\(name)"
        let certificate = try NodeCertificate(
            NodeCertificate.Files(
                authorities: scratch.read("\(folder)/ca.pem"), chain: scratch.read("\(folder)/node.pem"),
                key: scratch.read("\(folder)/node.key")))
        var settings = TransportSettings()
        settings.tls = NodeTLS(node: certificate.node, contexts: certificate.contexts, loginTimeout: .seconds(60)) {
            CertifiedNode($0)
        }
        let hello = Hello(clusterName: "shop", speaker: .client(name: name), epoch: Epoch(0), layoutDigest: 0)
        let (loop, endpoint) = (MultiThreadedEventLoopGroup.singleton.next(), try Endpoint.parse(peer(place)))
        return loop.flatSubmit { [settings] in
            let promise = loop.makePromise(of: (epoch: Epoch?, layout: ByteBuffer?).self)
            NativeConnection(
                to: endpoint, hello: hello, tick: EndOfTick(eventLoop: loop), settings: settings,
                owner: NodeCall(messages, promise)
            ).connect()
            return promise.futureResult
        }
    }

    fileprivate func layout(of place: Int) async throws -> Layout {
        try Layout(decoding: try #require(try await call(place, as: "n1", layoutRequest).layout))
    }

    fileprivate func joinN4() async throws {
        try serve("n4", "--join \(peer(1)) \(flags(4))")
        try await succeedSoon("cluster commit --data .")
        try await awaitLog("msg=serving", of: "n4")
        try await succeedSoon("cluster watch --interval 100ms --data .")
    }
}

private let layoutRequest = Message.layoutRequest(LayoutRequest(epoch: Epoch(0)))

@Suite(.serialized) struct WithdrawnTrustTests {
    @Test func aFormerMemberNeitherReadsNorDictatesTheLayoutAndMayJoinAgain() async throws {
        let cluster = try ServedCluster()
        try await cluster.secure()
        for name in ["n4", "n5"] { try await cluster.succeed("credentials add creds \(name) --host 127.0.0.1") }
        try await cluster.start()
        try await cluster.joinN4()
        await cluster.stop("n4")
        try await cluster.succeedSoon("cluster leave n4 --lost --data .")
        try await cluster.succeedSoon("cluster commit --data .")
        try #require(await eventually { (try? await cluster.layout(of: 1).members.count) == 3 }, "\(cluster.logs)")
        _ = await eventually(within: 10) { cluster.scratch.read("n1/users.json").contains(#""n4":"#) }
        try await cluster.succeedSoon("type create later type=lww --data . --node n1")

        let layout = try await cluster.layout(of: 1)
        let joining = Message.joinRequest(JoinRequest(member: "n4", at: layout.members[0].addresses))
        for (name, question) in [("n4", layoutRequest), ("n4", joining), ("n5", layoutRequest)] {
            let answer = try await cluster.call(1, as: name, question)
            #expect(answer.epoch == layout.epoch && answer.layout == nil, "\(name): \(question.kind)")
        }
        // It still learns that it has left.
        try cluster.serve("n4", "")
        try await cluster.awaitLog("has left the cluster", of: "n4")
        #expect(await cluster.nodes["n4"]?.end().status == 0)

        // n1 misses two versions, and then is alone. It cannot tell n5 from a member that has joined meanwhile.
        await cluster.stop("n1")
        var missed: [ByteBuffer] = []
        for name in ["second", "third"] {
            try await cluster.succeedSoon("type create \(name) type=lww --data . --node n2")
            missed.append(try await cluster.layout(of: 2).encoded())
        }
        await cluster.stop("n2", "n3")
        try cluster.serve("n1")
        try #require(await eventually { (try? await cluster.call(1, as: "n1").epoch) == layout.epoch })
        for (name, told) in [("n4", missed[1]), ("n5", missed[0])] {
            try await cluster.call(1, as: name, .layoutReply(LayoutReply(layout: told)))
        }
        try await cluster.awaitLog("new layout", of: "n1")
        #expect(try await cluster.layout(of: 1).epoch == Layout(decoding: missed[0]).epoch)

        try await cluster.start()
        try FileManager.default.removeItem(atPath: cluster.scratch.path + "/n4")
        try await cluster.joinN4()
    }

    @Test func aNameThatJoinsAgainWithANewCertificateEndsTheOldOne() async throws {
        let cluster = try ServedCluster()
        try await cluster.secure()
        try await cluster.succeed("credentials add creds n4 --host 127.0.0.1")
        let folder = cluster.scratch.path
        try FileManager.default.copyItem(atPath: "\(folder)/creds/nodes/n4", toPath: "\(folder)/creds/nodes/stolen")
        try await cluster.start()
        try await cluster.joinN4()
        await cluster.stop("n4")
        try await cluster.succeedSoon("cluster leave n4 --lost --data .")
        try await cluster.succeedSoon("cluster commit --data .")
        try #require(await eventually { cluster.scratch.read("n1/users.json").contains(#""n4":"#) })

        // No node answers a heartbeat's reply, so this connection stays open.
        let silent = Message.heartbeat(Heartbeat(sequence: 1, isReply: true, epoch: Epoch(0)))
        let held = try cluster.beginCall(1, as: "stolen", [silent])
        let heldEpoch = Mutex<Epoch?>(nil)
        held.whenSuccess { end in heldEpoch.withLock { $0 = end.epoch } }

        // Certificates are dated in seconds.
        try await Task.sleep(for: .seconds(1))
        try await cluster.succeed("credentials renew creds n4")
        try FileManager.default.removeItem(atPath: "\(folder)/n4")
        try await cluster.joinN4()
        for place in 1 ... 4 {
            #expect(await eventually { (try? await cluster.call(place, as: "stolen").epoch == nil) == true })
            #expect(try await cluster.call(place, as: "n4", layoutRequest).layout != nil)
        }
        #expect(await eventually { heldEpoch.withLock { $0 } != nil }, "the open connection is ended too")
        #expect(cluster.logs.contains("this certificate is of a former n4"))
    }

    @Test func aChangeOfUsersNamesTheMembersThatLackIt() async throws {
        let cluster = try ServedCluster()
        try await cluster.secure()
        try await cluster.start()
        try await cluster.succeedSoon("user list --data . --node n1")
        let added = try await cluster.succeed("user add shop write --json --data . --node n1")
        #expect(added.contains(#""unconfirmed":[]"#) && cluster.scratch.read("n3/users.json").contains("shop"))
        await cluster.stop("n3")
        for change in ["revoke shop write", "passwd shop", "remove shop"] {
            let ran = try await cluster.run("user \(change) --json --data . --node n1")
            #expect(ran.status == 0 && ran.output.contains(#""unconfirmed":["n3"]"#), "\(ran)")
            #expect(ran.errors.contains("n3 has not confirmed") && !ran.errors.contains("n2"))
        }
        try await cluster.start()
        #expect(await eventually { !cluster.scratch.read("n3/users.json").contains("shop") })
    }
}
