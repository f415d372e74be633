// What is done to a cluster while it is measured: the timeline of a scenario file, without its requests. Those are the workload's.

import CoterieClient
import CoterieCommandSupport
import CoterieHistory
import CoterieLab
import CoterieLoad
import CoterieOperatingCommands
import CoteriePrimitives
import CoterieRing
import CoterieServer
import CoterieSimulation
import CoterieTransport
import Synchronization

/// The faults of a measurement, read and checked.
struct LabFaults: Sendable {
    /// Its timeline asks nothing.
    let scenario: Scenario

    init(file: String) throws {
        var scenario: Scenario
        do throws(ScenarioError) {
            scenario = try ScenarioFile.read(file)
        } catch {
            throw CommandFailure(.badData, error.description)
        }
        guard scenario.isPlayable(on: .processes) else {
            throw CommandFailure(.usage, "--faults \(file): it cannot be played on processes, only on the simulator")
        }
        scenario.timeline = scenario.timeline.filter(\.action.isOfTheCluster)
        scenario.workload = nil
        guard scenario.timeline.contains(where: { $0.action.words != nil }) else {
            throw CommandFailure(
                .usage,
                "--faults \(file): nothing in it is done to the cluster; give a timeline with kill, partition, …")
        }
        self.scenario = scenario
    }

    /// When the last step begins at the earliest, if none has to wait for another.
    var length: TimeSpan {
        scenario.timeline.reduce(TimeSpan.zero) { length, step in
            switch step.time {
            case .now: length
            case .at(let span): max(length, span)
            case .after(let span): length + span
            }
        }
    }

    /// Gives a cluster the settings that the file tells.
    func apply(to file: inout ClusterFile) throws {
        let told = try ClusterFile(scenario, basePort: 10_000)
        file.settings += told.settings.filter { $0.setting.name != "allowFaults" }
    }
}

/// The faults of one setting's measurement.
struct LabFaultPlay: Sendable {
    private let play: ProcessPlay
    private let clients: BlackBoxClients

    /// - Parameter network: its delays stay, whatever else is done.
    init(_ faults: LabFaults, on cluster: LocalCluster, network: LabNetwork, seed: UInt64) throws {
        let layout = try Layout(first: cluster.file.cluster)
        clients = try BlackBoxClients(
            count: 1, seeds: layout.members.map(\.peer), doors: [], clusterName: layout.clusterName)
        play = ProcessPlay(
            scenario: faults.scenario, plan: .nobody, cluster: cluster, layout: layout, clients: clients,
            recorder: HistoryRecorder(rules: [:]), seed: seed,
            standing: { network.fault(from: $0, to: $1) })
    }

    /// Returns when the last step is done.
    func run() async throws { try await play.playTimeline() }

    /// Heals everything, and returns when all nodes serve and no hints are left.
    func heal() async throws { try await play.comeToRest() }

    /// Does nothing more.
    func close() async {
        await play.forgetLater()
        await clients.close()
    }

    /// What was done since an instant, with what fell together in one line.
    func noted(since begin: ContinuousClock.Instant) -> [NotedFault] {
        var noted: [NotedFault] = []
        for (step, at) in play.state.withLock({ $0.begun }) {
            guard let words = step.action.words else { continue }
            let seconds = (at - begin).seconds
            if let last = noted.last, seconds - last.seconds < 0.3 {
                noted[noted.count - 1].text += "; \(words)"
            } else {
                noted.append(NotedFault(seconds: seconds, text: words))
            }
        }
        return noted
    }
}

extension StepAction {
    /// Whether it does something to the cluster, or waits for something of the cluster.
    fileprivate var isOfTheCluster: Bool {
        switch self {
        case .request, .process: return false
        case .await(let condition, within: _):
            switch condition {
            case .allServe, .serves, .isDown, .allConnected, .isSeen, .noHints: return true
            case .allKeysEqual, .workloadDone, .requests, .answer: return false
            }
        case .faults, .slowLink, .restart, .resume, .heal: return true
        }
    }

    /// What it does, as a person says it; nil for what only waits or asks.
    var words: String? {
        switch self {
        case .faults(let faults): return Self.words(faults)
        case .slowLink(let one, let other, let delay, _, _):
            return "\(Self.name(one)) and \(Self.name(other)) are \(SettingText.text(of: delay)) farther apart"
        case .restart(let members): return Self.are(members.map { Self.name(.member($0)) }, "restarted")
        case .resume(let members): return Self.are(members.map { Self.name(.member($0)) }, "resumed")
        case .heal(let scope): return scope == .all ? "everything is healed" : "the \(scope.rawValue) are healed"
        case .request, .await, .process: return nil
        }
    }

    private static func words(_ faults: [Fault]) -> String? {
        var killed: [(verb: String, names: [String])] = []
        var others: [String] = []
        for fault in faults {
            guard let (verb, member) = fault.ofOneNode else {
                others.append(words(fault))
                continue
            }
            if let place = killed.firstIndex(where: { $0.verb == verb }) {
                killed[place].names.append(name(.member(member)))
            } else {
                killed.append((verb, [name(.member(member))]))
            }
        }
        let all = killed.map { are($0.names, $0.verb) } + others
        return all.isEmpty ? nil : all.joined(separator: "; ")
    }

    private static func words(_ fault: Fault) -> String {
        switch fault {
        case .partition(let one, let other, _, _): return "\(list(one)) and \(list(other)) are partitioned"
        case .cut(let from, let to, _, _): return "nothing passes from \(list(from)) to \(list(to))"
        case .breakConnection(let one, let other): return "the connection of \(name(one)) and \(name(other)) breaks"
        case .slowLink(let from, let to, _, _, _): return "\(name(from)) is slow to reach \(name(to))"
        case .datagrams(let from, let to, _, _): return "messages from \(name(from)) to \(name(to)) go astray"
        case .clientRestart: return "a client restarts"
        default: return "\(fault)"
        }
    }

    private static func name(_ process: ProcessName) -> String {
        switch process {
        case .member(let number): "n\(number.rawValue)"
        case .client(let index): "c\(index + 1)"
        }
    }

    private static func list(_ processes: [ProcessName]) -> String { processes.map(name).joined(separator: ", ") }

    private static func are(_ names: [String], _ verb: String) -> String {
        guard let last = names.last, names.count > 1 else { return "\(names.first ?? "nobody") is \(verb)" }
        return "\(names.dropLast().joined(separator: ", ")) and \(last) are \(verb)"
    }
}

extension Fault {
    /// What happens to a node alone.
    fileprivate var ofOneNode: (verb: String, MemberNumber)? {
        switch self {
        case .kill(let member, _): ("killed", member)
        case .stop(let member, _): ("stopped", member)
        case .wipe(let member, _): ("wiped", member)
        case .start(let member): ("started", member)
        case .pause(let member, _): ("halted", member)
        default: nil
        }
    }
}
