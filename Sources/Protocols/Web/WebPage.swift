// The pages that a node serves to browsers. Their files are embedded at build time; Package.swift lists them.
//
// A page is served as one document with its styles and scripts inside. So it loads nothing, and no cache can mix the files of two
// releases. It holds no data: the browser asks the members as any client does, with the rights of whoever logs in.

package struct WebPage: Sendable {
    package let html: String
    /// The value of `Content-Security-Policy`.
    package let policy: String

    /// `GET /ui`. Trusted Types make the browser refuse to parse any string as markup.
    package static let dashboard = WebPage(
        PackageResources.dashboard_html, policy: basicPolicy + "; img-src data:; require-trusted-types-for 'script'")

    /// `GET /cart`.
    package static let cart = WebPage(PackageResources.cart_html, policy: basicPolicy)

    /// A page may talk to the members and load nothing.
    private static let basicPolicy =
        "default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'; connect-src http: https:; "
        + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

    /// By the paths that the pages give.
    private static let files: [String: [UInt8]] = [
        "../feed.js": PackageResources.feed_js,
        "dashboard.css": PackageResources.dashboard_css,
        "elements.js": PackageResources.elements_js,
        "requests.js": PackageResources.requests_js,
        "cluster.js": PackageResources.cluster_js,
        "ring.js": PackageResources.ring_js,
        "overview.js": PackageResources.overview_js,
        "nodes.js": PackageResources.nodes_js,
        "key.js": PackageResources.key_js,
        "changes.js": PackageResources.changes_js,
        "faults.js": PackageResources.faults_js,
        "main.js": PackageResources.main_js,
        "cart.css": PackageResources.cart_css,
        "carts.js": PackageResources.carts_js,
        "cart.js": PackageResources.cart_js,
    ]

    /// Replaces each line that links a style sheet or a script by that file's text.
    private init(_ markup: [UInt8], policy: String) {
        var elements: [Substring: String] = [:]
        for (path, bytes) in Self.files {
            let text = String(decoding: bytes, as: UTF8.self)
            if path.hasSuffix(".css") {
                elements[#"<link rel="stylesheet" href="\#(path)">"#] = "<style>\n\(text)</style>"
            } else {
                elements[#"<script src="\#(path)"></script>"#] = "<script>\n\(text)</script>"
            }
        }
        let lines = String(decoding: markup, as: UTF8.self).split(whereSeparator: \.isNewline)
        html = lines.map { (elements[$0] ?? String($0)) + "\n" }.joined()
        self.policy = policy
    }
}
