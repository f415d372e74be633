// The page about Riak's clients, held against the code.

import CoterieTestSupport
import Foundation
import Testing

@testable import CoterieRiak

struct PageTests {
    private func section(_ title: String) throws -> [[Substring]] {
        let root = Repository.root
        let page = try String(
            contentsOf: root.appending(path: "docs/clients/riak.md"), encoding: .utf8)
        let start = try #require(page.range(of: "## \(title)\n"))
        let end = try #require(page.range(of: "\n## ", range: start.upperBound ..< page.endIndex))
        return page[start.upperBound ..< end.lowerBound].split(separator: "\n")
            .filter { $0.hasPrefix("| ") }.dropFirst().map { $0.split(separator: "|") }
    }

    /// Whatever is not there, or otherwise than in Riak, has a reason.
    @Test func eachDifferenceHasItsReason() throws {
        for (title, columns) in [("What is not supported", 2), ("What differs", 3)] {
            let rows = try section(title)
            #expect(rows.count > 3)
            for row in rows {
                #expect(row.count == columns && row.allSatisfy { $0.count(where: \.isLetter) > 1 }, "\(row)")
            }
        }
    }

    /// The last column of "What is supported" names the codes of messages: all that are served, and no other.
    @Test func thePageNamesTheMessagesThatThereAre() throws {
        let named = try section("What is supported").flatMap { cells in
            cells.last?.split(whereSeparator: { !$0.isNumber }).compactMap { UInt8($0) } ?? []
        }
        #expect(named.sorted() == RequestCode.allCases.map(\.rawValue).sorted())
    }
}
