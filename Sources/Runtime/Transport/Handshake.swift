// What is checked before a connection may carry anything else than hellos. Pure: a hello and what we are, in; a
// reason to refuse, or none, out.
//
// Both ends say hello first. The one that was dialled answers only a hello that it accepts, so that its own hello is at
// once the acceptance, and the dialler says nothing more before it has it. The dialler checks in turn.

import CoteriePrimitives
import CoterieRing
import CoterieWire

/// Who this process is, for those that it speaks to.
public struct LocalMember: Hashable, Sendable {
    public let number: MemberNumber
    public let name: String
    /// Drawn at this start of the process: the nonce of its incarnation.
    public let nonce: UInt64
    /// See `Hello.clusterID`.
    var clusterID: UInt64 = 0
    public var ports = ProtocolPorts()

    public init(number: MemberNumber, name: String, nonce: UInt64) {
        self.number = number
        self.name = name
        self.nonce = nonce
    }

    public init(_ member: Member, nonce: UInt64) {
        self.init(number: member.number, name: member.name, nonce: nonce)
    }

    func hello(_ layout: Layout) -> Hello {
        var hello = Hello(
            clusterName: layout.clusterName, speaker: .member(number: number, name: name, nonce: nonce),
            epoch: layout.epoch, layoutDigest: layout.digest)
        (hello.clusterID, hello.ports) = (clusterID, ports)
        return hello
    }
}

struct Handshake {
    let local: LocalMember
    let layout: Layout

    /// Why the speaker is not let in; nil where it may be. Whether it is a second bearer of a number is not seen here.
    func objection(to hello: Hello) -> Refusal? {
        versionObjection(hello) ?? clusterObjection(hello) ?? speakerObjection(hello) ?? layoutObjection(hello)
    }

    private func versionObjection(_ hello: Hello) -> Refusal? {
        if case .member(_, let name, _) = hello.speaker, hello.maxVersion < Hello.oldestOfMembers {
            return Refusal(
                .unsupportedVersion,
                "\(name) runs an older release (peer protocol \(hello.maxVersion)) than \(local.name), which needs "
                    + "\(Hello.oldestOfMembers) or later: stop all nodes, then start them all with the new release")
        }
        if hello.spoken != nil { return nil }
        let step =
            hello.maxVersion < Hello.versions.lowerBound ? ": rebuild the program against the current client" : ""
        return Refusal(
            .unsupportedVersion,
            "protocol versions \(hello.minVersion) to \(hello.maxVersion); \(local.name) speaks "
                + "\(Hello.versions.lowerBound) to \(Hello.versions.upperBound)\(step)")
    }

    private func clusterObjection(_ hello: Hello) -> Refusal? {
        if hello.clusterName == layout.clusterName { return namesakeObjection(hello) }
        if case .client = hello.speaker, hello.clusterName.isEmpty { return nil }
        return Refusal(
            .wrongCluster, "\(local.name) belongs to cluster \"\(layout.clusterName)\", not \"\(hello.clusterName)\"")
    }

    /// Clusters that were created from one definition differ only in their ids.
    private func namesakeObjection(_ hello: Hello) -> Refusal? {
        guard case .member(_, let name, _) = hello.speaker, hello.clusterID != 0, local.clusterID != 0,
            hello.clusterID != local.clusterID
        else { return nil }
        return Refusal(
            .wrongCluster,
            "the data directories of \(name) and \(local.name) belong to two clusters named \"\(layout.clusterName)\": "
                + "start the node that most others refuse on its own directory, or on an empty one")
    }

    private func speakerObjection(_ hello: Hello) -> Refusal? {
        guard case .member(let number, let name, _) = hello.speaker else { return nil }
        if number == local.number {
            return Refusal(.duplicateMember, "\(local.name) itself is \(number); is \(number) started twice?")
        }
        guard let member = layout.member(number) else {
            return Refusal(.unknownMember, "\(number) \"\(name)\" is not in the layout of \(layout.epoch)")
        }
        guard member.name == name else {
            return Refusal(.unknownMember, "\(number) is \"\(member.name)\" in the layout, not \"\(name)\"")
        }
        return nil
    }

    /// Only members must agree. A client's layout is advice on whom to ask, and a newer epoch makes the client fetch it again.
    private func layoutObjection(_ hello: Hello) -> Refusal? {
        guard case .member = hello.speaker, hello.epoch == layout.epoch, hello.layoutDigest != 0,
            hello.layoutDigest != layout.digest
        else { return nil }
        return Refusal(
            .differentLayout,
            "the layouts of \(layout.epoch) differ: \(String(hello.layoutDigest, radix: 16)) there, "
                + "\(String(layout.digest, radix: 16)) on \(local.name); were the nodes configured differently?")
    }
}
