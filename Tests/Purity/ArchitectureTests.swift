// The tables of the architecture page say what Package.swift and the sources say.

import Foundation
import Testing

@Suite struct ArchitectureTests {
    private let tree = SourceTree.here

    private func text(of path: String) throws -> String { try #require(tree.file(path)).text }

    /// The cells of each row of the page's table whose first column has this title.
    private func rows(under title: String) throws -> [[String]] {
        let lines = try text(of: "docs/internals/architecture.md").components(separatedBy: "\n")
        return lines.drop { !$0.hasPrefix("| \(title) |") }.dropFirst(2).prefix { $0.hasPrefix("|") }.map { line in
            line.split(separator: "|").map { $0.trimmingCharacters(in: .whitespaces) }
        }
    }

    private func codeWords(in cell: String) -> [String] { cell.matches(of: /`(\w+)`/).map { String($0.output.1) } }

    @Test func theModuleTablesMatchThePackage() throws {
        let manifest = tree.manifest
        let table = try rows(under: "Pure module") + rows(under: "Other module")
        let modules = manifest.folders.filter { $0.key.hasPrefix("Coterie") && $0.value.hasPrefix("Sources/") }.keys
        #expect(table.map { "Coterie\($0[0])" }.sorted() == modules.sorted())
        for row in table {
            let shown = row[1].split(separator: ", ").map { "Coterie\($0)" }
            #expect(Set(shown) == manifest.nearestDependencies(of: "Coterie\(row[0])"), "the row of \(row[0])")
        }
    }

    @Test func theModulesShownAsPureAreCheckedForIt() throws {
        #expect(try rows(under: "Pure module").map { "Coterie\($0[0])" }.sorted() == Rules.pureModules.sorted())
    }

    @Test func eachPartIsATypeOfItsMachinesModule() throws {
        let table = try rows(under: "Machine")
        #expect(table.count == 6)
        for row in table {
            let machine = try #require(codeWords(in: row[0]).first)
            let module = "Coterie" + machine.replacingOccurrences(of: "Machine", with: "")
            let code = tree.swiftFiles(of: module).map(\.text).joined()
            for part in [machine] + codeWords(in: row[1]) {
                let isDeclared = ["class", "struct"].contains { Rules.contains("\($0) \(part)", in: code) }
                #expect(isDeclared, "\(module) has no type \(part)")
            }
        }
    }

    @Test func theMessageTableNamesEveryKind() throws {
        let kinds = try text(of: "Sources/Core/Wire/MessageKind.swift").matches(of: /case (\w+) = \d/)
        let shown = try rows(under: "Message").flatMap { codeWords(in: $0[0]) }
        #expect(!shown.isEmpty)
        #expect(shown.sorted() == kinds.map { String($0.output.1) }.sorted())
    }

    @Test func aDependencyThatAnotherOneBringsIsNotNearest() {
        let manifest = PackageManifest(
            """
            module("A", uses: ["C_CZlib"]), module("B", uses: ["A"]), module("C", uses: ["B"]), module("D"),
            module("E", uses: ["A", "C", "D", "C_CZlib"]),
            """)
        #expect(manifest.nearestDependencies(of: "CoterieE") == ["CoterieC", "CoterieD"])
        #expect(manifest.nearestDependencies(of: "CoterieA") == [])
    }
}
