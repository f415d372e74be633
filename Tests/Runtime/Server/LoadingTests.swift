// What a node makes of its cluster file.

import CoterieRing
import CoterieServer
import Testing

@Suite struct LoadingTests {
    @Test func aNodeAsksTheNodesThatAreThereNow() throws {
        let file = try file(
            """
            joined:
              - {name: n6, peer: "127.0.0.1:7106", http: "127.0.0.1:8106", weight: 2}
            left: [n1]
            """)
        var flags = try NodeSettings.assignments(inFlags: ["--node", "n6", "--data", "d6"])
        let joining = try #require(try NodeSettings.load(file: file, environment: [:], flags: flags).settings.joining)
        #expect(joining.member.weight == 2 && joining.seeds == file.nodes.dropLast().map(\.peer))
        // Who was there from the beginning asks those that are there now, if there are others than then.
        flags = try NodeSettings.assignments(inFlags: ["--node", "n2", "--data", "d2"])
        let settings = try NodeSettings.load(file: file, environment: [:], flags: flags).settings
        #expect(settings.joining?.seeds == file.nodes.filter { $0.name != "n2" }.map(\.peer))
        let first = ClusterFile(cluster: file.cluster)
        #expect(try NodeSettings.load(file: first, environment: [:], flags: flags).settings.joining == nil)
    }

    @Test(arguments: ["[a.example, b.example]", "a.example, b.example", "\n    - a.example\n    - b.example"])
    func aListIsASequenceOrHasCommas(_ list: String) throws {
        let setting = try #require(SettingsTable.named("http.allowedHosts"))
        #expect(setting.text(in: try load("http:\n  allowedHosts: \(list)\n").settings) == "a.example,b.example")
    }
}
