// Whatever the code cites can be looked up: the design's sections and rules, invariants, schedules, and pages of the manual.

import Foundation
import Testing

/// What a comment refers to.
private enum Citation: Hashable {
    case section(Int)
    /// Without a section: a rule of any.
    case rule(Int, section: Int?)
    case invariant(Int)
    case schedule(Int)
    case page(String)

    /// All that a text cites. A citation may go on in the next line of its comment.
    static func all(in text: String) throws -> Set<Citation> {
        let text = text.replacingOccurrences(of: #"\n\s*(///?|#)?\s*"#, with: " ", options: .regularExpression)
        let list = #"(\d+(?:(?:, | and | to )\d+)*)"#
        var found: Set<Citation> = []
        for groups in try matches(of: #"\bRules, sections? "# + list, in: text) {
            found.formUnion(numbers(in: groups[0]).map(Citation.section))
        }
        for groups in try matches(of: #"\b(?:[Ss]ection (\d+), )?[Rr]ules? "# + list, in: text) {
            found.formUnion(numbers(in: groups[1]).map { Citation.rule($0, section: Int(groups[0])) })
        }
        for groups in try matches(of: #"\bINV[ -]"# + list, in: text) {
            found.formUnion(numbers(in: groups[0]).map(Citation.invariant))
        }
        for groups in try matches(of: #"\b[Ss]chedules? "# + list, in: text) {
            found.formUnion(numbers(in: groups[0]).map(Citation.schedule))
        }
        for groups in try matches(of: #"\b(docs/[a-z/-]+\.md)"#, in: text) { found.insert(.page(groups[0])) }
        return found
    }

    /// All that the manual defines.
    static func defined(in tree: SourceTree) throws -> Set<Citation> {
        var found = Set(tree.files(under: "docs", ending: [".md"]).map { Citation.page($0.path) })
        var section: Int?
        for line in try #require(tree.file("docs/internals/rules.md")).text.split(separator: "\n") {
            if let match = line.prefixMatch(of: #/## Section (\d+):/#), let number = Int(match.output.1) {
                section = number
                found.insert(.section(number))
            } else if let match = line.prefixMatch(of: /(\d+)\.\s/), let number = Int(match.output.1) {
                found.formUnion([.rule(number, section: section), .rule(number, section: nil)])
            }
        }
        var areSchedules = false
        for line in try #require(tree.file("docs/internals/invariants.md")).text.split(separator: "\n") {
            if line.hasPrefix("## ") { areSchedules = line.contains("schedules") }
            if let match = line.prefixMatch(of: /\| (\d+) \|/), let number = Int(match.output.1) {
                found.insert(areSchedules ? .schedule(number) : .invariant(number))
            }
        }
        return found
    }

    private static func numbers(in list: String) -> [Int] { list.split { !$0.isNumber }.compactMap { Int($0) } }

    /// The groups of each match. Swift's own regular expressions are too slow for all sources in a debug build.
    private static func matches(of pattern: String, in text: String) throws -> [[String]] {
        let whole = NSRange(text.startIndex..., in: text)
        return try NSRegularExpression(pattern: pattern).matches(in: text, range: whole).map { match in
            (1 ..< match.numberOfRanges).map { group in
                Range(match.range(at: group), in: text).map { String(text[$0]) } ?? ""
            }
        }
    }
}

@Suite struct CitationTests {
    private let tree = SourceTree.here

    @Test func everyCitationResolves() throws {
        let defined = try Citation.defined(in: tree)
        let files =
            ["Sources", "Tests", "Scenarios"].flatMap {
                tree.files(under: $0, ending: [".swift", ".proto", ".yaml", ".py"])
            } + ["Makefile", "Package.swift"].compactMap { tree.file($0) }
        var cited: Set<Citation> = []
        for file in files {
            let citations = try Citation.all(in: file.text)
            cited.formUnion(citations)
            for citation in citations.subtracting(defined) {
                Issue.record("\(file.path) cites \(citation), which docs/ does not have")
            }
        }
        #expect(cited.count > 60, "the code's citations are recognised")
    }

    @Test func citationsAreFoundInEveryForm() throws {
        let text = """
            // RFC 9110, section 13 (Rules,
            // section 4, rules 6 and 7; INV 13, 14). Rule 2, INV-5,
            /// directed schedule 3: docs/internals/rules.md.
            """
        let expected: Set<Citation> = [
            .section(4), .rule(6, section: 4), .rule(7, section: 4), .invariant(13), .invariant(14),
            .rule(2, section: nil), .invariant(5), .schedule(3), .page("docs/internals/rules.md"),
        ]
        #expect(try Citation.all(in: text) == expected)
    }

    @Test func aRuleBelongsToItsSection() throws {
        let defined = try Citation.defined(in: tree)
        #expect(defined.contains(.rule(16, section: 4)))
        #expect(!defined.contains(.rule(16, section: 7)))
    }
}
