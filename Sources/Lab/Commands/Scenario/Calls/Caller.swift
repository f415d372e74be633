// Makes one call of a scenario: to a node's Redis or HTTP port, to a program, or to the view of the feed.

import CoterieCommandSupport
import CoterieDataCommands
import CoterieOperatingCommands
import CoteriePrimitives
import CoterieRing
import CoterieServer
import CoterieSimulation
import Foundation
import NIOCore
import NIOHTTP1
import NIOPosix
import Synchronization

/// Where a call goes.
struct CallTarget: Sendable {
    /// Nil for a command that has yet to make it.
    let cluster: LocalCluster?
    /// In random order. Each racer takes the next.
    let nodes: [Member]
    let series: CallSeries
    let progress: CallPlay.Progress
    let connections: RedisConnections
}

/// Makes the calls of one play.
final class Caller: Sendable {
    private let home: LocalCluster
    let began = ContinuousClock.now
    private let view = FeedView()

    init(home: LocalCluster) { self.home = home }

    /// Where the commands of a step run. Its cluster is in the default directory there.
    func directory(_ folder: String?) -> String { "\(home.directory.path)/\(folder ?? ".")" }

    /// The answers of racers are sorted and joined. `$first` is the racer whose answer comes first.
    func answer(to call: Call, _ target: CallTarget, _ template: Template) async -> CallAnswer {
        guard call.racers > 1 else { return await answer(to: call, target, template, as: 0) }
        let answers = await withTaskGroup(of: (racer: Int, answer: CallAnswer).self) { group in
            for racer in 0 ..< call.racers {
                group.addTask { (racer, await self.answer(to: call, target, template, as: racer)) }
            }
            return await group.reduce(into: []) { $0.append($1) }.sorted { $0.answer.text < $1.answer.text }
        }
        if let failed = answers.first(where: \.answer.isFailure) { return failed.answer }
        let text = answers.map(\.answer.text).joined(separator: " ")
        return CallAnswer(text: text, figures: ["first": "\(answers[0].racer)"])
    }

    private func answer(to call: Call, _ target: CallTarget, _ template: Template, as racer: Int) async -> CallAnswer {
        var node = target.nodes.isEmpty ? nil : target.nodes[racer % target.nodes.count]
        if let away = node, away.name == target.series.excused, target.cluster?.process(of: away) == nil {
            node = target.nodes[(racer + 1) % target.nodes.count]
        }
        var template = template
        template.values["racer"] = "\(racer)"
        template.values["port"] = node.map { "\($0.redis.port)" }
        let words = template.fill(call.text).utf8.split(separator: 32).map { String(decoding: $0, as: UTF8.self) }
        let program = ScenarioProgram(
            coterie: home.executable, directory: directory(target.series.folder),
            progress: target.series.times == 1 ? target.progress : nil)
        do {
            switch (call.kind, node, target.cluster) {
            case (.run, _, _):
                return try await program.run(words, input: template.fill(call.input), expecting: call.exitCode)
            case (.redis, let node?, _): return try await target.connections.ask(words, node, timeout: call.timeout)
            case (.http, let node?, _): return try await Self.http(words, call, node, template)
            case (.status, _, let cluster?): return try await Self.status(of: words, cluster)
            case (.settle, _, let cluster?):
                let healed = try await ClusterWatch(cluster: cluster).heals(
                    within: .nanoseconds(call.timeout.nanoseconds))
                return CallAnswer(text: "", at: healed)
            case (.watch, _, _): return try await view.watch(words, program, target.progress)
            case (.view, _, _): return CallAnswer(text: view[words.joined(separator: " ")] ?? "nil")
            case (.compareView, _, _): return try await view.compare(withExportOf: words, program)
            case (.redis, _, _), (.http, _, _), (.status, _, _), (.settle, _, _):
                return CallAnswer(text: "there is no node to ask", isFailure: true)
            }
        } catch {
            return CallAnswer(
                text: (error as? CommandFailure)?.message ?? "\(error)", isFailure: true, node: node?.name)
        }
    }

    /// The status code, then the body or the chosen header.
    private static func http(_ words: [String], _ call: Call, _ node: Member, _ template: Template) async throws
        -> CallAnswer
    {
        let body = template.fill(call.input)
        var headers = call.headers.map { ($0.name, template.fill($0.text)) }
        if !body.isEmpty, !headers.contains(where: { $0.0.lowercased() == "content-type" }) {
            headers.append(("Content-Type", body.first == "{" ? "application/json" : "text/plain"))
        }
        let response = try await HTTPCall(
            endpoint: node.http, method: HTTPMethod(rawValue: words[0]),
            path: words.dropFirst().joined(separator: "%20"),
            headers: headers, body: ByteBuffer(string: body), timeout: .nanoseconds(call.timeout.nanoseconds)
        ).perform()
        let text = "\(response.status) \(call.shownHeader.flatMap(response.header) ?? response.text)"
        return CallAnswer(
            text: text.trimmingCharacters(in: .whitespacesAndNewlines), isFailure: response.status >= 500,
            node: node.name)
    }

    /// The sums over the named nodes, or over all that run.
    private static func status(of names: [String], _ cluster: LocalCluster) async throws -> CallAnswer {
        let nodes =
            names == ["all"] ? cluster.members.filter { cluster.process(of: $0) != nil } : try names.map(cluster.member)
        var sums = ["nodes": Double(nodes.count)]
        for node in nodes {
            let response = try await HTTPCall(endpoint: node.http, path: "/admin/status", timeout: .seconds(30))
                .perform()
            let json = try JSONSerialization.jsonObject(with: Data(response.body.readableBytesView))
            CallAnswer.add(numbersOf: json, to: &sums)
            let data = cluster.directory.data(node.name)
            for file in try FileManager.default.subpathsOfDirectory(atPath: data) {
                let size = (try? FileManager.default.attributesOfItem(atPath: "\(data)/\(file)"))?[.size] as? NSNumber
                sums["directory_bytes", default: 0] += size?.doubleValue ?? 0
            }
            guard let pid = cluster.process(of: node)?.pid else { continue }
            sums["cpu_us", default: 0] += Double(NodeProcess(name: node.name, pid: pid).processorMicroseconds ?? 0)
            sums["peak_bytes", default: 0] += Double(ScenarioProgram.peakBytes(of: pid) ?? 0)
        }
        return CallAnswer(text: "", figures: sums.mapValues(Template.text))
    }
}

/// The idle Redis connections of one step. A lone client keeps its connection to each node, and with it its database.
final class RedisConnections: Sendable {
    private let idle = Mutex<[String: [RedisConnection]]>([:])

    func ask(_ words: [String], _ node: Member, timeout: TimeSpan) async throws -> CallAnswer {
        let pooled = idle.withLock { $0[node.name]?.popLast() }
        let connection = if let pooled { pooled } else { try await RedisConnection(to: node.redis) }
        let loop = MultiThreadedEventLoopGroup.singleton.next()
        let expiry = loop.scheduleTask(in: .nanoseconds(timeout.nanoseconds)) { connection.close() }
        defer { expiry.cancel() }
        guard let reply = try? await connection.send([words.map { ByteBuffer(string: $0) }]).first else {
            throw CommandFailure(.unreachable, "the connection ended, or \(SettingText.text(of: timeout)) passed")
        }
        idle.withLock { $0[node.name, default: []].append(connection) }
        if case .error(let text) = reply { return CallAnswer(text: text, isFailure: true, node: node.name) }
        return CallAnswer(text: Self.text(of: reply), node: node.name)
    }

    func close() { for connection in idle.withLock({ $0.values.flatMap(\.self) }) { connection.close() } }

    private static func text(of reply: RedisReply) -> String {
        switch reply {
        case .bytes(let bytes): String(buffer: bytes)
        case .integer(let number): "\(number)"
        case .null: "nil"
        case .error(let text): text
        case .array(let items): items.map(text).joined(separator: " ")
        }
    }
}

extension Member {
    fileprivate var redis: Endpoint { Endpoint(host: http.host, port: LocalCluster.respPort(beside: peer)) }
}
