// GET, PUT and DELETE of a bucket's properties, GET and PUT of a bucket type's.

import CoterieGateway
import CoteriePrimitives
import CoterieAPI
import CoterieRing
import CoterieWire
import HTTPTypes
import NIOCore

extension Routes {
    private static let bodyLimit = Call.BodyLimit(bytes: 64 << 10, what: "the properties", name: "of a properties body")

    func properties(_ call: Call, type name: ByteBuffer, bucket: ByteBuffer?) async throws -> Answer {
        let type = try bucketType(name)
        let form = PropertiesJSON(type: type, bucket: bucket)
        let prefix = ObjectKey.bucketPrefix(type: name, bucket: bucket ?? ByteBuffer())
        var patch = PropertiesPatch.reset
        switch call.method {
        case .put:
            let members = try await sentProperties(call)
            do { patch = try form.patch(members) } catch { throw Problem.bad(error.text) }
        case .delete: break
        default:
            let effective = try await data.properties(bucket: prefix, of: type)
            return Answer(.ok, json: ["props": form.members(effective, isDurable: gateway.info.isDurable)])
        }
        if let failure = await data.setProperties(patch, bucket: prefix) {
            throw Problem(failure, receipt: nil, kind: .write)
        }
        return Answer(.noContent)
    }

    private func sentProperties(_ call: Call) async throws -> [String: JSONValue] {
        let sent = call.headers[.contentType] ?? ""
        guard MediaType(parsing: sent)?.essence == "application/json" else {
            throw Problem(
                .unsupportedMediaType, "unsupported_media_type",
                "properties are sent with Content-Type: application/json, "
                    + (sent.isEmpty ? "and there is none" : "not \"\(printable(sent))\""))
        }
        return try Self.members(try await call.body(Self.bodyLimit))
    }

    /// The members of `{"props":{…}}`.
    private static func members(_ body: ByteBuffer) throws(Problem) -> [String: JSONValue] {
        let form = "bucket PUT must be a JSON object of the form:\n{\"props\":{...bucket properties...}}"
        let value: JSONValue
        do { value = try JSONValue(parsing: body) } catch { throw .bad("\(form)\nthis one \(error)") }
        guard case .object(let outer) = value, case .object(let members) = outer["props"] else { throw .bad(form) }
        return members
    }
}
