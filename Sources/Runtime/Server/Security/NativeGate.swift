// Logins and rights of native clients, and their listings.

import CoterieAccess
import CoterieGateway
import CoteriePrimitives
import CoterieRing
import CoterieTransport
import CoterieWire
import NIOCore

/// Confined to the node's event loop.
final class NativeGate: ClientGate {
    private let node: any NodeGateway
    private let control: AccessControl
    private let network: Network

    init(node: any NodeGateway, control: AccessControl, network: Network) {
        self.node = node
        self.control = control
        self.network = network
    }

    func admit(_ client: ClientClaim, _ done: @escaping (Result<any ClientPermit, Refusal>) -> Void) {
        let session = AccessSession(
            control, speaking: "native", address: client.address, connection: client.connection,
            node: client.certificate?.node.name)
        let permit = NativePermit(
            client.id, ClientGateway(node, for: session, on: network.eventLoop), network, client.certificate)
        guard let login = client.login, control.requiresLogin else {
            return done(
                session.denial(of: .connect).map { .failure(Refusal(.unauthenticated, $0.message)) } ?? .success(permit)
            )
        }
        session.logIn(login, on: network.eventLoop) { refusal in
            guard let refusal else { return done(.success(permit)) }
            let isFinal = refusal == .wrong || refusal == .needsTLS
            done(.failure(Refusal(isFinal ? .unauthenticated : .other, "\(refusal)")))
        }
    }
}

/// Confined to the node's event loop.
private final class NativePermit: ClientPermit, @unchecked Sendable {
    private let client: ConnectionID
    private let gateway: ClientGateway
    private let network: Network
    private let certificate: ShownCertificate?

    init(_ client: ConnectionID, _ gateway: ClientGateway, _ network: Network, _ certificate: ShownCertificate?) {
        self.client = client
        self.gateway = gateway
        self.network = network
        self.certificate = certificate
    }

    private var member: String? { certificate?.node.name }

    func passes(_ message: Message) -> Bool {
        switch message {
        case .listPage(let page):
            gateway.list(page, until: .now() + gateway.limits.defaultTimeout.timeAmount) { [self] status in
                answer(.listedPage(ListedPage(exchange: page.exchange, epoch: gateway.layout.epoch, status: status)))
            }
            return false
        case .layoutReply where !mayAnnounceLayout: return false
        default: break
        }
        guard let denial = gateway.session.denial(of: Action(message)) else {
            if message.kind == .joinRequest, let certificate { gateway.session.control.noteJoining(with: certificate) }
            withholdLayout(answering: message)
            return true
        }
        if case .request(let request) = message {
            answer(.response(Response(id: request.id, reply: gateway.reply(denial))))
        } else {
            network.refuse(client, Refusal(.unauthenticated, denial.message))
        }
        return false
    }

    /// Only a node that is cut off has to believe a member that it does not know, and never one that it knows to have left.
    private var mayAnnounceLayout: Bool {
        guard let member, gateway.layout.member(named: member) == nil else { return true }
        return !network.reachesMembers && !gateway.session.control.history.formerMembers.contains(member)
    }

    /// Ends the connection of a node that is no member, before the node behind this gate can answer it. A request to join still counts.
    private func withholdLayout(answering message: Message) {
        guard let member, message.kind == .layoutRequest || message.kind == .joinRequest,
            !gateway.session.control.history.shows(gateway.layout, to: member)
        else { return }
        network.refuse(client, Refusal(.unknownMember, "\(member) is no member of the cluster"))
    }

    private func answer(_ message: Message) { _ = network.send(message, to: client) }
}
