// The page of the cart, in a browser, on a cluster of real processes: shopped for by hand on both sides of a partition.

import CoterieTestSupport
import Foundation
import Testing

@testable import CoterieOperatingCommands

@Suite(.serialized) struct CartPageTests {
    /// A cluster of five whose links can be cut, and its page.
    private func withPage(_ body: (Page) async throws -> Void) async throws {
        let base = try #require(PortCheck.freeBasePort(nodes: 5))
        try await Scratch.withCluster(nodes: 5, base: base, ["--allow-faults"]) { scratch in
            try await Browser.with(scratch) { browser in
                try await browser.open("http://127.0.0.1:\(base + 1_001)/cart")
                let page = Page(browser: browser, scratch: scratch)
                let isReady = await becomes("yes") {
                    try await browser.evaluate("return document.body.dataset.ready") as? String
                }
                #expect(isReady)
                try await body(page)
            }
        }
    }

    @Test func aMapComesTogetherWithoutLosingAnything() async throws {
        try await withPage { page in
            // A side whose feed is live no longer asks by itself.
            let follows = await becomes(2) {
                try await page.browser.evaluate("return document.querySelectorAll('[data-feed=live]').length") as? Int
            }
            #expect(follows)
            try await page.put("milk", .left)
            try await page.shows(["milk"], .left)
            try await page.shows(["milk"], .right)

            try await page.part(true)
            try await page.put("eggs", .left)
            try await page.shows(["eggs", "milk"], .left)
            try await page.takeOut("milk", .left)
            try await page.put("jam", .right)
            try await page.shows(["eggs"], .left)
            try await page.shows(["jam", "milk"], .right)

            try await page.part(false)
            try await page.shows(["eggs", "jam"], .left)
            try await page.shows(["eggs", "jam"], .right)
            // Which side's owner merges first is chance.
            let tells = await becomes(true) {
                try await page.browser.evaluate(
                    "return /(eggs|jam) came from n\\d/.test([...document.querySelectorAll('.log')].map(l => l.innerText).join())"
                )
                    as? Bool
            }
            #expect(tells, "the merge is shown in the words of a shopper")
        }
    }

    @Test func aCheckoutNeedsAMajorityAndBuysEachItemOnce() async throws {
        try await withPage { page in
            try await page.put("milk", .left)
            try await page.shows(["milk"], .right)
            try await page.part(true)
            let parted = try await page.checkOutOnBothSides()
            #expect(parted.count { $0 == "check out: bought milk" } == 1, "\(parted)")
            #expect(parted.count { $0.contains("needs a majority") } == 1, "\(parted)")

            try await page.part(false)
            try await page.put("jam", .left)
            for side in [Page.Side.left, .right] { try await page.shows(["jam"], side) }
            var notes: [String] = []
            // A node may take its peers for dead a moment longer. Its side then retries.
            _ = await eventually {
                notes += (try? await page.checkOutOnBothSides()) ?? []
                return notes.suffix(2).allSatisfy { $0.contains(": bought ") }
            }
            #expect(notes.filter { $0.contains("jam") || $0.contains("milk") } == ["check out: bought jam"], "\(notes)")
            for side in [Page.Side.left, .right] { try await page.shows([], side) }
        }
    }

    @Test func aSideWhoseNodeIsDownOffersAnotherAndTheSwitchStillWorks() async throws {
        try await withPage { page in
            func run(_ words: String) async throws -> Ran {
                try await Binary.run(words.split(separator: " ").map(String.init), in: page.scratch)
            }
            // The page reads the fields of the command line, and those of stored carts.
            try #require(try await run("cart add alice milk").status == 0)
            try #require(try await run("map update carts alice tea_counter=2 milk_counter=-1 --w all").status == 0)
            try await page.shows(["milk", "tea"], .right)
            try #require(try await run("local kill n5").status == 0)
            let script =
                "return ['#wireText', '#right .status p'].map(id => document.querySelector(id)?.textContent || '')"
            let saysSo = await becomes(["n5 is down", "n5 is down: it does not answer."]) {
                try await page.browser.evaluate(script) as? [String]
            }
            try #require(saysSo)
            try await page.shows([], .right)
            try await page.browser.click("#right .status button")
            try await page.shows(["milk", "tea"], .right)
            try await page.takeOut("tea", .right)
            try await page.put("milk", .right)
            #expect(await becomes("amount  item\n     2  milk\n") { try await run("cart show alice").output })

            try await page.part(true)
            try #require(try await run("local fault heal").status == 0)
            #expect(
                await becomes(false) {
                    try await page.browser.evaluate("return document.getElementById('parted').checked") as? Bool
                })
        }
    }

    @Test func siblingsAreSeenAndUnited() async throws {
        try await withPage { page in
            try await page.choose("siblings")
            try await page.put("milk", .left)
            try await page.shows(["milk"], .right)
            try await page.part(true)
            try await page.put("bread", .left)
            try await page.put("jam", .right)
            try await page.shows(["bread", "milk"], .left)
            try await page.shows(["jam", "milk"], .right)
            try await page.part(false)
            for side in [Page.Side.left, .right] {
                let seen = await becomes(2) {
                    try await page.browser.evaluate("return document.querySelectorAll('#\(side) .sibling').length")
                        as? Int
                }
                #expect(seen, "\(side) shows both")
            }
            try await page.browser.click("#left > div > button")
            for side in [Page.Side.left, .right] { try await page.shows(["bread", "jam", "milk"], side) }
        }
    }
}

/// What a person does on the page.
private struct Page {
    enum Side: String, CustomStringConvertible {
        case left, right
        var description: String { rawValue }
    }

    let browser: Browser
    let scratch: Scratch

    func put(_ item: String, _ side: Side) async throws {
        try await browser.type("\(item)\n", into: "#\(side) input")
    }

    func takeOut(_ item: String, _ side: Side) async throws {
        try await browser.click("#\(side) li[data-item='\(item)'] button")
    }

    /// Returns what each side says of it.
    func checkOutOnBothSides() async throws -> [String] {
        _ = try await browser.evaluate("for (const button of document.querySelectorAll('.checkout')) button.click()")
        var notes: [String] = []
        _ = await eventually {
            let script = "return [...document.querySelectorAll('.checkout + .note')].map(note => note.textContent)"
            notes = (try? await browser.evaluate(script)) as? [String] ?? []
            return notes.count { $0.hasPrefix("check out: ") } == 2
        }
        return notes
    }

    func choose(_ rule: String) async throws {
        _ = try await browser.evaluate(
            "const rule = document.getElementById('rule'); rule.value = '\(rule)'; "
                + "rule.dispatchEvent(new Event('change'))")
    }

    /// Parts the nodes or heals them.
    func part(_ isParted: Bool) async throws {
        try await browser.click("#parted")
        let text = isParted ? "partitioned" : "connected"
        #expect(
            await becomes(text) {
                try await browser.evaluate("return document.getElementById('wireText').textContent") as? String
            })
    }

    /// The items of a side become these.
    func shows(
        _ items: [String], _ side: Side, sourceLocation: SourceLocation = #_sourceLocation
    ) async throws {
        let script =
            "return [...new Set([...document.querySelectorAll('#\(side) li[data-item]')]"
            + ".map(row => row.dataset.item))].sort()"
        let shown = await becomes(items) { try await browser.evaluate(script) as? [String] }
        let now =
            try await browser.evaluate(
                "return document.getElementById('\(side)').innerText") as? String
        #expect(shown, "\(side) shows \(now ?? "nothing")", sourceLocation: sourceLocation)
    }
}
