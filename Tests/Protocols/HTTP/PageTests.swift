// The page about the HTTP door, held against the code.

import CoterieTestSupport
import CoterieWire
import Foundation
import HTTPTypes
import Testing

@testable import CoterieHTTP

@Suite struct PageTests {
    private func paths() throws -> [(paths: [String], methods: Set<String>)] {
        let root = Repository.root
        let page = try String(
            contentsOf: root.appending(path: "docs/clients/http.md"), encoding: .utf8)
        let start = try #require(page.range(of: "## Paths\n"))
        let end = try #require(page.range(of: "\n## ", range: start.upperBound ..< page.endIndex))
        return page[start.upperBound ..< end.lowerBound].split(separator: "\n").filter { $0.hasPrefix("| `") }.map {
            row in
            let cells = row.split(separator: "|")
            let paths = cells[0].split(separator: "`").filter { $0.hasPrefix("/") }.map(String.init)
            let words = cells[1].split(whereSeparator: { !$0.isLetter }).map(String.init)
            return (paths, Set(words.filter { ["GET", "HEAD", "PUT", "POST", "DELETE"].contains($0) }))
        }
    }

    /// Each path of the table leads somewhere; all methods of what is there are named, and no others.
    @Test func thePageNamesThePathsAndMethodsThatThereAre() throws {
        var named: [Resource: Set<String>] = [:]
        for row in try paths() {
            for path in row.paths {
                let resource = try Resource(try Target(parsing: path).segments)
                named[resource, default: []].formUnion(row.methods)
            }
        }
        #expect(named.count > 20)
        for (resource, methods) in named {
            let real = Set(resource.methods.map(\.rawValue))
            // One form of a row's paths may have fewer methods than the others; the page says which.
            if case .oldestBucket = resource {
                #expect(real.isSubset(of: methods))
            } else {
                #expect(methods == real, "\(resource)")
            }
        }
    }

    /// The page about Riak's clients names the paths of their requests: all but those of our own, and none that is not there.
    @Test func thePageAboutRiaksClientsNamesTheirPaths() throws {
        let root = Repository.root
        let page = try String(
            contentsOf: root.appending(path: "docs/clients/riak.md"), encoding: .utf8)
        let rows = page.split(separator: "\n").filter { $0.hasPrefix("| ") && $0.contains("`/") }
        let named = rows.flatMap { $0.split(separator: "`").filter { $0.hasPrefix("/") }.map(String.init) }
        let known = Resource.known.split(separator: ", ").map(String.init)
        let own = ["/cart", "/ui", "/live", "/ready", "/metrics", "/types/T/buckets/B/changes"]
        #expect(Set(named) == Set(known.filter { !$0.hasPrefix("/admin") && !own.contains($0) }))
        for path in named { _ = try Resource(try Target(parsing: path).segments) }
    }

    @Test func theReferenceListsEveryErrorWithItsNumberAndStatus() throws {
        let root = Repository.root
        let page = try String(contentsOf: root.appending(path: "docs/reference/errors.md"), encoding: .utf8)
        for code in ErrorCode.allCases {
            let row = "| `\(code)` | \(code.rawValue) | \(code.httpStatus.code) |"
            #expect(page.contains(row), "\(row)")
        }
    }

    @Test func thePathsThatAnErrorNamesAreOnThePage() throws {
        let onPage = Set(try paths().flatMap(\.paths).map { String($0.split(separator: "?")[0]) })
        let named: [String] = Resource.known.split(separator: ", ").map(String.init)
        #expect(named.filter { !onPage.contains($0) } == [])
    }
}
