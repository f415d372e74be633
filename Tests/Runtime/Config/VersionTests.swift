// The program tells the version that the changelog describes first.

import CoterieConfig
import CoterieTestSupport
import Foundation
import Testing

@Suite struct VersionTests {
    @Test func theVersionIsTheChangelogsFirst() throws {
        let changelog = try String(contentsOf: Repository.root.appending(path: "CHANGELOG.md"), encoding: .utf8)
        let heading = try #require(changelog.firstMatch(of: /\n## ([0-9]+\.[0-9]+\.[0-9]+)/), "no version heading")
        #expect(heading.output.1 == CoterieVersion.current)
    }
}
