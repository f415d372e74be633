// The served pages against the files in Sources/Protocols/Web. CartPageTests and DashboardTests try them in a browser.

import CoterieTestSupport
import CoterieWeb
import Foundation
import Testing

@Suite struct WebPageTests {
    @Test(arguments: ["Dashboard", "Cart"]) func aPageHoldsItsFilesAndLinksNone(folder: String) throws {
        let html = (folder == "Cart" ? WebPage.cart : .dashboard).html
        let web = Repository.root.appending(path: "Sources/Protocols/Web")
        let own = try FileManager.default.contentsOfDirectory(atPath: web.appending(path: folder).path)
        for path in own.filter({ !$0.hasSuffix(".html") }).map({ "\(folder)/\($0)" }) + ["feed.js"] {
            let text = try String(contentsOf: web.appending(path: path), encoding: .utf8)
            let isEmbedded = html.contains(text)
            #expect(isEmbedded, "\(path)")
            #expect(text.firstMatch(of: /(?i)<\/(script|style)|<!--/) == nil, "\(path) would end its element")
        }
        #expect(html.firstMatch(of: /<script src|<link rel="stylesheet"/)?.output == nil)
    }
}
