// `coterie type drop`: has the members decide the drop, and follows it until the name is free.

import ArgumentParser
import CoterieAPI
import CoterieCommandSupport
import CoterieConfig
import CoterieRing
import NIOCore
import NIOHTTP1

struct DropTypeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "drop", abstract: "Drop a bucket type with all its keys.",
        discussion: """
            The type is unknown to clients as soon as the members have decided it. Each member then removes its keys, and one \
            that is away does so when it returns. The name is free again when all have done so. The drop goes on if this \
            command is interrupted.

            Examples:
              coterie type drop votes
              coterie type drop votes --yes --no-wait
            """)

    @OptionGroup var cluster: ClusterOptions
    @Argument(help: "The bucket type.") var name: String
    @OptionGroup var confirmation: Confirmation
    @Flag(name: .long, help: "Return once the drop is decided.")
    var noWait = false

    func run() async throws {
        let known = try cluster.find()
        let layout = try await known.layout()
        var version = layout.epoch
        if !isEmptying(layout) {
            guard layout.bucketTypes.contains(where: { $0.name == name }) else {
                throw TypeCommand.unknown(name, layout.bucketTypes)
            }
            try confirmation.require("this deletes every key of the bucket type \(name) for ever", byTyping: name)
            version = try await Deciding(cluster: known).decide(
                "/admin/types?type=\(AdminClient.encoded(name))", method: .DELETE)
        }
        Output.standard.line("\(name) is dropped")
        if !noWait { try await follow(known, from: version) }
    }

    private func isEmptying(_ layout: LayoutDescription) -> Bool { layout.droppedTypes?.contains(name) == true }

    /// Tells what the drop waits for, until it is over or waits for a member that is away.
    private func follow(_ known: KnownCluster, from version: UInt64) async throws {
        var told = ""
        while true {
            let layout = try await known.layout()
            if layout.epoch >= version, !isEmptying(layout) {
                return Output.standard.line("all members have removed its keys, and the name is free")
            }
            let (away, steps) = await progress(of: layout.members, known)
            guard away.isEmpty else {
                return Output.standard.line(
                    "the name is free once \(away.joined(separator: ", ")) has returned or is declared lost")
            }
            if !steps.isEmpty, exchange(&told, with: steps) != steps { Output.error.line("  \(steps)") }
            try await Task.sleep(for: .seconds(1))
        }
    }

    /// The members that do not answer, and the first thing that each of the others waits for. Equal ones are told once.
    private func progress(of members: [LayoutDescription.Member], _ known: KnownCluster) async -> (
        away: [String], steps: String
    ) {
        var (away, namesByStep) = ([String](), [String: [String]]())
        for member in members where member.standing != "\(Member.Standing.lost)" {
            guard let endpoint = try? Endpoint.parse(member.http),
                let status = try? await AdminClient.status(at: endpoint, timeout: .seconds(3), security: known.security)
            else {
                away.append(member.name)
                continue
            }
            if let step = status.waiting.first(where: { $0.what.hasPrefix("the drop of ") }) {
                namesByStep[step.why, default: []].append(member.name)
            }
        }
        let steps = namesByStep.map { "\($0.value.joined(separator: ", ")): \($0.key)" }
        return (away, steps.sorted().joined(separator: "; ").printable)
    }
}
