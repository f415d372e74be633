// Documentation that points at what is not there misleads: every relative link leads somewhere.

import Foundation
import Testing

/// Links and headings in Markdown.
enum MarkdownLinks {
    /// The targets of `[text](target)` that are in the repository, and the pages of `<doc:Page>`, with their lines.
    static func relative(in text: String) -> [(target: String, line: Int)] {
        prose(of: text).flatMap { line, number in
            let links = line.matches(of: /\]\(([^)\s]+)\)/).map { String($0.output.1) }
                .filter { !$0.contains("://") && !$0.hasPrefix("mailto:") && !$0.hasPrefix("doc:") }
            let articles = line.matches(of: /<doc:([^>#]+)/).map { "\($0.output.1).md" }
            return (links + articles).map { (target: $0, line: number) }
        }
    }

    /// The anchors of the headings, as code hosts make them: lower case, without punctuation, hyphens for spaces.
    static func anchors(in text: String) -> [String] {
        prose(of: text).filter { $0.line.hasPrefix("#") }.map { line, _ in
            let title = line.drop { $0 == "#" || $0 == " " }.lowercased()
            return String(
                title.filter { $0.isLetter || $0.isNumber || " -_".contains($0) }.map { $0 == " " ? "-" : $0 })
        }
    }

    /// The lines outside of code blocks.
    private static func prose(of text: String) -> [(line: Substring, number: Int)] {
        var lines: [(line: Substring, number: Int)] = []
        var inCode = false
        for (index, line) in text.split(separator: "\n", omittingEmptySubsequences: false).enumerated() {
            if line.hasPrefix("```") { inCode.toggle() }
            if !inCode { lines.append((line, index + 1)) }
        }
        return lines
    }
}

@Suite struct LinkTests {
    private let tree = SourceTree.here

    @Test func everyRelativeLinkLeadsSomewhere() {
        let pages =
            ["Sources", "docs"].flatMap { tree.files(under: $0, ending: [".md"]) }
            + ["README.md", "CHANGELOG.md"].compactMap { tree.file($0) }
        for page in pages {
            let folder = page.path.split(separator: "/").dropLast().map { "\($0)/" }.joined()
            for (target, line) in MarkdownLinks.relative(in: page.text) {
                let parts = target.components(separatedBy: "#")
                let path = parts[0].isEmpty ? page.path : (target.hasPrefix("/") ? "" : folder) + parts[0]
                if !FileManager.default.fileExists(atPath: "\(tree.root.path)/\(path)") {
                    Issue.record("\(page.path):\(line): the link to \(target) leads nowhere")
                } else if parts.count > 1, !MarkdownLinks.anchors(in: tree.file(path)?.text ?? "").contains(parts[1]) {
                    Issue.record("\(page.path):\(line): the link to \(target) names no heading")
                }
            }
        }
    }

    @Test func theReadmeLinksEveryPageOfTheManual() throws {
        let readme = try #require(tree.file("README.md"))
        let linked = Set(MarkdownLinks.relative(in: readme.text).map(\.target))
        let pages = tree.files(under: "docs", ending: [".md"]).map(\.path)
        #expect(pages.count > 20)
        #expect(pages.filter { !linked.contains($0) } == [])
    }

    @Test func linksAreFoundOutsideOfCode() {
        let text = "See [a](x/y.md#part) and [b](https://c.d).\n```\n[no](z)\n```\n[c](#here) [d](../e) <doc:F#g>"
        #expect(MarkdownLinks.relative(in: text).map(\.target) == ["x/y.md#part", "#here", "../e", "F.md"])
        #expect(MarkdownLinks.relative(in: text).map(\.line) == [1, 5, 5, 5])
    }

    @Test func headingsBecomeAnchors() {
        let text = "# R, W and N\n```\n# a comment\n```\n## 4. Check `the_cluster`"
        #expect(MarkdownLinks.anchors(in: text) == ["r-w-and-n", "4-check-the_cluster"])
    }
}
