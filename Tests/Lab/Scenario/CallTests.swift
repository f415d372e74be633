// The steps for real processes: their templates, how they are read, and which answers they accept.

import CoterieSimulation
import Foundation
import Testing

@testable import CoterieExperimentCommands

@Suite struct ScenarioCallTests {
    private static func timeline(_ steps: String...) -> String {
        "stages: [processes]\ntimeline:\n" + steps.map { "  - \($0)\n" }.joined()
    }

    @Test(arguments: [
        ("$a-$(a)b $ab 5$", "7-7b $ab 5$"), ("$(a + 3 * 2 // 3 % 4)", "2"), ("$(1 / $(a + 1))", "0.125"),
        ("$(a >= 7) $(a >= 8)", "1 0"), ("$(a + b) $(a / 0) $(a", "$(7 + b) $(7 / 0) $(a"),
        ("<<2|k$i>> <<2,|$n>> <<2;|x>> <<b|x>>", "k6 k7 3,3 x\nx <<b|x>>"),
    ])
    func aTemplateFillsInWhatItKnows(_ text: String, _ filled: String) {
        var template = Template(["a": "7"])
        template.round = 3
        #expect(template.fill(text) == filled)
    }

    @Test func parametersAndRepetitionsAreWrittenOut() throws {
        let read = try scenario(
            "parameters: {nodes: [2, 3]}\n"
                + Self.timeline(
                    "{repeat: $nodes, steps: [{repeat: {verb: [GET, DEL]}, steps: [redis: $verb k$turn-$n]}]}"))
        #expect(read.parameters == ["nodes": "2"])
        #expect(read.timeline.map(\.action.line) == ["GET k0", "DEL k0", "GET k1", "DEL k1"].map { "redis \($0)-$n" })
    }

    @Test func aSettingReplacesAllValuesOfItsParameter() throws {
        let path = "\(Repository.root)/Scenarios/Operations/OneWinner.yaml"
        #expect(try ScenarioFile.variants(of: path).map(\.cluster.nodes) == [3, 5])
        #expect(try ScenarioFile.variants(of: path, setting: ["nodes": "4"]).map(\.cluster.nodes) == [4])
    }

    @Test(arguments: [
        ("timeline: [redis: PING]", "4:12: this step cannot be played on the simulator"),
        (timeline("run: rm x"), "6:10: run: \"rm x\" is not allowed: begin with one of coterie, "),
        (timeline("http: /ping"), "6:11: http: \"/ping\" is no request: give a method and a path"),
        (timeline("{redis: PING, in: ../x}"), "6:23: in: \"../x\" is no folder of the play"),
        (timeline("{redis: PING, exits: 1}"), "6:19: \"exits\" is not known in a step that begins with \"redis\""),
        (timeline("{status: all, figures: {a: few}}"), "6:32: a: \"few\" is no bound"),
        (timeline("{redis: PING, wait: false}"), "6:5: a step in the background needs a \"name\""),
        (timeline("{redis: PING, wait: false, name: a}"), "6:5: this step runs in the background, so a later one"),
        (timeline("end: a"), "6:5: no step in the background is called \"a\" (there are: none)"),
        (timeline("calls: [kill: n1]"), "6:13: a call must do something (known: run, redis, "),
        (timeline("{repeat: 200, steps: [{repeat: 200, steps: [kill: n1]}]}"), "6:36: repeat: makes more than"),
        ("cluster: {settings: {loops: 2}}\n" + timeline("kill: n1"), "4:29: \"loops\" is not known in settings"),
        ("cluster: {settings: {eventLoops: x}}\n" + timeline("kill: n1"), "4:34: is not a whole number"),
    ])
    func anErrorNamesItsPlace(_ text: String, _ beginning: String) {
        let error = #expect(throws: ScenarioError.self) { try scenario(text) }
        #expect(error?.description.hasPrefix("s.yaml:\(beginning)") == true, "\(error?.description ?? "")")
    }

    @Test(arguments: [
        ("{redis: X, expect: 1}", "1", false, true), ("{redis: X, expect: 1}", "11", false, false),
        ("{redis: X}", "ERR", true, false), ("{redis: X, expect: ERR.*}", "ERR no", true, true),
        ("{redis: X, expect: (}", "1", false, false), ("{http: GET /}", "404", false, false),
        ("{run: coterie, expect: .*}", "exit code 1", true, false),
        ("{redis: X, expect: '(?<a>.)b', figures: {a + length: 5}}", "3b", false, true),
        ("{redis: X, expect: '(?<a>.)b', figures: {a: at most 2}}", "3b", false, false),
        ("{redis: X, expect: '(?<a>.)b', figures: {a: at least 4}}", "3b", false, false),
        ("{status: all, figures: {absent: none}}", "", false, false),
    ])
    func anAnswerIsAcceptedOnlyAsExpected(_ step: String, _ text: String, _ isFailure: Bool, _ holds: Bool) throws {
        guard case .process(.calls(let series)) = try scenario(Self.timeline(step)).timeline[0].action else {
            Issue.record("\(step) is no call")
            return
        }
        var (scope, variables) = (Template(), [String: String]())
        let answer = CallAnswer(text: text, isFailure: isFailure)
        #expect((series.calls[0].problem(with: answer, &scope, capturing: &variables) == nil) == holds)
    }

    /// A long scenario runs only where a make target names it.
    @Test(arguments: Repository.processScenarios)
    func everyFileIsReadAndRun(_ name: String) throws {
        let variants = try ScenarioFile.variants(of: "\(Repository.root)/Scenarios/\(name)")
        let catalog = try String(contentsOfFile: "\(Repository.root)/Tests/Checks/catalog.py", encoding: .utf8)
        #expect(variants.allSatisfy { $0.isInFolderRuns || catalog.contains("\"\(name.dropLast(5))\"") })
    }

    @Test func thePageNamesEveryStepAndOption() throws {
        let page = try String(contentsOfFile: "\(Repository.root)/docs/reference/scenarios.md", encoding: .utf8)
        for name in ProcessStep.names + CallSeries.options + Call.options + Call.Kind.allCases.flatMap(\.options) {
            #expect(page.contains("`\(name)`") || page.contains("`\(name): "), "\(name)")
        }
    }
}
