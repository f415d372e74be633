// What is written is read back.

import CoterieConfig
import CoteriePrimitives
import CoterieRing
import CoterieTestSupport
import Testing

@Suite struct ClusterFileTests {
    private func file(_ more: String = "") throws -> ClusterFile {
        try ClusterFile(parsing: yaml(more), path: "node.yaml")
    }

    private func readBack(_ file: ClusterFile) throws -> ClusterFile {
        try ClusterFile(parsing: file.text, path: "written.yaml")
    }

    @Test func theExampleIsReadBack() throws {
        let file = try file()
        #expect(file.cluster.members.map(\.zone) == ["z1", "z2", Member.defaultZone])
        #expect(file.cluster.members.map(\.weight) == [1, 1, 2])
        #expect(try readBack(file).cluster == file.cluster)
    }

    @Test func standardTypesAreAlwaysThereAndOwnOnesBesideThem() throws {
        let text = yaml().replacing(
            "  nodes:",
            with:
                "  types:\n    - {name: carts, n: 2, type: lww, r: one, pw: quorum, notfoundOk: false, timeout: 3s, ordered: off}\n  nodes:"
        )
        let cluster = try ClusterFile(parsing: text, path: "x").cluster
        for name in ["default", "siblings", "plain", "no_siblings", "lww", "n1", "n2", "n3", "lww_n3", "carts"] {
            #expect(cluster.bucketTypes.contains { $0.name == name }, "\(name)")
        }
        let carts = try #require(cluster.bucketTypes.first { $0.name == "carts" })
        #expect(carts.n == 2 && carts.kind == .lww && carts.properties.r == .one && carts.properties.w == .quorum)
        #expect(carts.properties.pw == .quorum && carts.properties.notfoundOK == false)
        #expect(carts.properties.ordered == .off)
        #expect(try readBack(ClusterFile(cluster: cluster)).cluster == cluster)
    }

    @Test func theDefaultTypesKindAndTheHashKeyAreKept() throws {
        let text = yaml().replacing(
            "  nodes:", with: "  defaultType: lww\n  hashKey: \"00000000000000010123456789abcdef\"\n  nodes:")
        let cluster = try ClusterFile(parsing: text, path: "x").cluster
        #expect(cluster.bucketTypes.first { $0.name == "default" }?.kind == .lww)
        #expect(cluster.hashKey == HashKey(1, 0x0123_4567_89AB_CDEF))
        let again = try readBack(ClusterFile(cluster: cluster)).cluster
        #expect(Set(again.bucketTypes) == Set(cluster.bucketTypes) && again.hashKey == cluster.hashKey)
    }

    @Test func nodesThatCameLaterAndThoseThatLeftAreKept() throws {
        let text =
            yaml() + """

                joined:
                  - {name: n6, peer: "127.0.0.1:7106", http: "127.0.0.1:8106", weight: 2}
                left: [n1]
                """
        let file = try ClusterFile(parsing: text, path: "x")
        #expect(file.nodes.map(\.name) == file.cluster.members.map(\.name).filter { $0 != "n1" } + ["n6"])
        #expect(try readBack(file).joined == file.joined && readBack(file).left == ["n1"])
    }

    @Test func settingsAreKeptInTheirSections() throws {
        let file = try file(
            "durability: {interval: 50ms}\nlimits: {maxValueBytes: 1MiB, maxSiblings: 7}\nstorage: {segmentBytes: 1MiB}\n"
        )
        let again = try readBack(file)
        #expect(
            Set(again.settings.map { "\($0.setting.name)=\($0.text)" }) == [
                "durability=interval:50ms", "limits.maxValueBytes=1MiB", "limits.maxSiblings=7",
                "storage.segmentBytes=1MiB",
            ])
    }

    @Test(arguments: [
        "plain", "with space", "a: b", "quote\"d", "back\\slash", "-dash", "null", "ünïcode", "#x", "true", "é",
        "~", "tab\there", "carriage\rreturn", "bell\u{7}", "line\u{2028}separator", " padded ",
    ])
    func anyDataDirectoryIsQuotedAsNeeded(_ path: String) throws {
        let setting = SettingName("data")
        var file = try file()
        file.settings = [SettingAssignment(setting, path, origin: .flag("--data"))]
        #expect(try readBack(file).settings.map(\.text) == [path])
    }

    @Test func aSettingThatIsGivenTwiceIsWrittenWithItsLaterValue() throws {
        let setting = SettingName("limits.maxSiblings")
        var file = try file()
        file.settings = ["7", "8"].map { SettingAssignment(setting, $0, origin: .flag(setting.flag)) }
        #expect(try readBack(file).settings.map(\.text) == ["8"])
    }

    @Test func aSettingThatOnlyAnotherReleaseKnowsIsKept() throws {
        let again = try readBack(try file("later: {hosts: [a, b], unset: }\n"))
        #expect(again.settings.map { "\($0.setting.name)=\($0.text)" } == ["later.hosts=a,b"])
    }

    @Test func addressesOfIPv6StandInBrackets() throws {
        let text = yaml().replacing("127.0.0.1:7101", with: "[::1]:7101")
        let file = try ClusterFile(parsing: text, path: "x")
        #expect(file.cluster.members.first?.peer == Endpoint(host: "::1", port: 7101))
        #expect(try readBack(file).cluster == file.cluster)
    }
}
