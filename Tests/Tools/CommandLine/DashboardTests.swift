// The dashboard in a browser, on clusters of real processes.

import Foundation
import Testing

@testable import CoterieOperatingCommands

@Suite(.serialized) struct DashboardTests {
    /// A local cluster as `make run` starts it, and n1's dashboard.
    private func withPage(nodes: Int, _ flags: [String] = [], _ body: (Page) async throws -> Void) async throws {
        let base = try #require(PortCheck.freeBasePort(nodes: nodes + 1))
        try await Scratch.withCluster(nodes: nodes, base: base, ["--partitions", "16"] + flags) { scratch in
            try await Browser.with(scratch) { browser in
                try await browser.open("http://127.0.0.1:\(base + 1_001)/ui")
                let page = Page(browser: browser, scratch: scratch)
                try await page.shows("All \(nodes) nodes are up", in: "#verdict")
                try await body(page)
            }
        }
    }

    @Test func itOutlivesItsNodeAndShowsHintsDraining() async throws {
        try await withPage(nodes: 4) { page in
            try await page.run("local kill n1")
            try await page.shows("dead", in: "#nodes [data-name=n1]")
            try await page.shows("n1 is down; every partition has a majority", in: "#verdict")
            try await page.holds("document.querySelector('#slots .down').dataset.name === 'n1'")
            for key in 0 ..< 8 { try await page.run("put b k\(key) v --node n2") }
            try await page.holds("document.querySelector('#hints b').textContent > 0")
            try await page.holds("document.querySelector('#flows .held') !== null")

            try await page.run("local kill n2")
            try await page.shows("n1, n2 are down: no majority for", in: "#verdict")
            for name in ["n1", "n2"] { try await page.run("local start \(name)") }
            try await page.shows("All 4 nodes are up", in: "#verdict")
            try await page.holds("document.querySelector('#hints b').textContent === '0'")
        }
    }

    @Test func writesOnBothSidesOfAPartitionBecomeSiblings() async throws {
        try await withPage(nodes: 3) { page in
            let markup = "<img/src=x>"
            try await page.holds("cluster.members.every(member => member.faults)")
            try await page.shows("n3", in: "#switches")
            try await page.browser.click("#switches [value=n3]")
            try await page.shows("Partitioned: n3 | n1, n2", in: "#verdict")
            try await page.run("put carts alice milk --node n1")
            try await page.run("put carts alice \(markup) --node n3 --w 1")
            try await page.browser.click("#lookup button")
            try await page.shows("The replicas differ", in: "#comparison")
            try await page.shows(markup, in: ".replica[data-name=n3]")
            try await page.holds("document.querySelectorAll('#pointer .owner').length === 3 && !document.images.length")

            try await page.browser.click("#heal")
            try await page.shows("3 replicas agree: 2 siblings", in: "#comparison")
            try await page.shows("change feed is off", in: "#changes")
            try await page.browser.click("#switchFeedOn")
            try await page.shows("Changes of keys", in: "#changes")
            try await page.run("put carts alice2 \(markup)")
            try await page.shows("alice2 \"\(markup)\"", in: "#changes")
            try await page.run("local fault partition n2 n1,n3")
            try await page.holds("[...document.querySelectorAll('#switches :checked')].map(s => s.value) == 'n2'")
        }
    }

    @Test func aNewNodeTakesItsShareOfTheRing() async throws {
        try await withPage(nodes: 3, ["--allow-faults", "false"]) { page in
            // A hanging owner keeps its slots from moving, however fast the machine.
            try await page.run("local pause n3")
            try await page.run("local add-node")
            try await page.shows("slots moved", in: "#rebalance")
            try await page.holds("document.querySelector('#marks .arriving') !== null")
            try await page.run("local resume n3")
            try await page.shows("All 4 nodes are up", in: "#verdict")
            try await page.holds("document.querySelector('#nodes [data-name=n4] [data-title=Slots]').textContent == 12")
            try await page.holds("['rebalance', 'network'].every(id => document.getElementById(id).hidden)")
        }
    }

    @Test func aMonitorLogsInOverTLSAndReachesTheAdminPorts() async throws {
        let cluster = try SecureCluster()
        defer { withExtendedLifetime(cluster) {} }
        try await cluster.start { "--config cluster.yaml --http-admin-port \(cluster.base + 1_100 + $0)" }
        try cluster.scratch.write("pässword of ada", to: "password")
        try await cluster.succeed("user add ada monitor --new-password-file password --data .")
        try await Browser.with(cluster.scratch) { browser in
            let page = Page(browser: browser, scratch: cluster.scratch)
            try await browser.open("http://127.0.0.1:\(cluster.base + 1_001)/ui")
            try await page.shows("over TLS only", in: "#notice")
            try await browser.click("#notice a")
            try await page.shows("Log in", in: "#login")
            try await browser.type("ada", into: "#user")
            try await browser.type("wrong\n", into: "#password")
            try await page.shows("password", in: "#loginProblem")
            try await browser.type("pässword of ada\n", into: "#password")
            for name in ["n1", "n2"] { try await page.shows("serving", in: "#nodes [data-name=\(name)]") }
            try await page.holds("localStorage.length + sessionStorage.length + document.cookie.length === 0")

            try await browser.click("#lookup button")
            try await page.shows("No replica can be read", in: "#comparison")
            try await cluster.succeed("user grant ada read --data .")
            try await page.shows("has no copy", in: ".replica[data-name=n2]")
            try await cluster.succeed("user remove ada --data .")
            try await page.shows("Log in", in: "#login")
        }
    }
}

/// What a person sees on the page, and does beside it.
private struct Page {
    let browser: Browser
    let scratch: Scratch

    func run(_ line: String, sourceLocation: SourceLocation = #_sourceLocation) async throws {
        let ran = try await Binary.run(line.split(separator: " ").map(String.init), in: scratch)
        try #require(ran.status == 0, "\(line): \(ran.errors)", sourceLocation: sourceLocation)
    }

    func shows(_ text: String, in selector: String, sourceLocation: SourceLocation = #_sourceLocation) async throws {
        try await holds(
            "[...document.querySelectorAll('\(selector)')].some(e => e.checkVisibility() && e.innerText.includes('\(text)'))",
            sourceLocation: sourceLocation)
    }

    /// Waits until a JavaScript expression is true.
    func holds(_ condition: String, sourceLocation: SourceLocation = #_sourceLocation) async throws {
        let came = await becomes(true) { try await browser.evaluate("return \(condition)") as? Bool }
        let text = try await browser.evaluate("return document.body.innerText") as? String
        try #require(came, "\(condition), on a page that says: \(text ?? "")", sourceLocation: sourceLocation)
    }
}
