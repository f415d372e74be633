// The CORS headers (the Fetch standard, section 3.2). Only pages of trusted origins get them (`TrustedSites`); browsers
// keep the answers from all other pages.

import HTTPTypes

enum CrossOrigin {
    /// Adds what lets the browser hand the answer to the page.
    static func allow(_ origin: String, _ answer: inout Answer) {
        answer.headers[.accessControlAllowOrigin] = origin
        answer.headers[.accessControlExposeHeaders] =
            "ETag, Location, X-Riak-Vclock, X-Coterie-Receipt, X-Coterie-Error, X-Coterie-Outcome, X-Coterie-Admin-Port, "
            + "X-Coterie-Expires"
        let vary = answer.headers[.vary]
        answer.headers[.vary] = vary.map { "\($0), Origin" } ?? "Origin"
    }

    /// The answer to the question that a browser asks before it sends what is no simple request.
    static func preflight(_ resource: Resource) -> Answer {
        var answer = Answer(.noContent)
        answer.headers[.accessControlAllowMethods] = resource.methods.map(\.rawValue).joined(separator: ", ")
        answer.headers[.accessControlAllowHeaders] =
            "Accept, Authorization, Cache-Control, Content-Type, If-Match, If-None-Match, X-Riak-Vclock, "
            + "X-Coterie-Min-Context, X-Coterie-Operation-Id"
        answer.headers[.accessControlMaxAge] = "600"
        return answer
    }
}
