// `GET /ui`: the cluster as a picture. The page is one text without outside resources, and holds no data: the browser asks
// each member for the JSON under `/admin`, with the rights of whoever logs in (docs/operating/dashboard.md).

import HTTPTypes

/// The page.
enum Dashboard {
    /// The page may talk to the members and load nothing. Trusted Types make the browser refuse to parse any string as markup.
    static let policy =
        "default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'; connect-src http: https:; "
        + "img-src data:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
        + "require-trusted-types-for 'script'"

    static var answer: Answer {
        var answer = Answer(.ok, text: html, contentType: "text/html; charset=utf-8")
        answer.headers[.contentSecurityPolicy] = policy
        answer.headers[.cacheControl] = "no-cache"
        return answer
    }

    /// Each part uses only those before it.
    private static let script = [
        elementsScript, requestsScript, clusterScript, ringScript, overviewScript, nodesScript, keyScript,
        FeedScript.script, changesScript, faultsScript, mainScript,
    ].joined(separator: "\n\n")

    /// The empty icon keeps the browser from asking for `/favicon.ico`.
    private static let html = """
        <!doctype html>
        <html lang="en">
        <head>
        <meta charset="utf-8">
        <meta name="viewport" content="width=device-width, initial-scale=1">
        <title>Coterie</title>
        <link rel="icon" href="data:,">
        <style>
        \(style)
        </style>
        </head>
        <body>
        \(markup)
        <script>
        "use strict";
        \(script)
        </script>
        </body>
        </html>

        """
}
