// STARTTLS and the auth message. A client of a cluster with credentials sends both before anything else.

import CoterieAccess
import CoterieGateway
import CoteriePrimitives
import CoterieTransport
import CoterieWire
import NIOCore

extension RiakProtocol {
    func startTLS() throws(RiakError) -> Step {
        guard let connection = node.session.connection else {
            throw .bad("Security not enabled; STARTTLS not allowed.")
        }
        guard !connection.isEncrypted else { throw .bad("this connection uses TLS already") }
        return .startTLS
    }

    /// RpbAuthReq.
    func authenticate(_ body: ByteBuffer) throws(RiakError) -> Step {
        guard node.session.control.requiresLogin else { throw .bad("Security not enabled; there are no users.") }
        var login = Login(user: "", password: "")
        try Self.decoded(.authenticate) { () throws(ProtobufError) in
            try ProtobufReader.fields(of: body) { (reader) throws(ProtobufError) in
                switch reader.field {
                case 1: login.user = String(buffer: try reader.slice())
                case 2: login.password = String(buffer: try reader.slice())
                default: return false
                }
                return true
            }
        }
        return .logIn(login)
    }

    func check(_ action: Action) throws(RiakError) {
        if let denial = node.session.denial(of: action) { throw RiakError(denial.code, denial.message) }
    }
}
