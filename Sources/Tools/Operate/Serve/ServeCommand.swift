// `coterie serve`: one node in the foreground of its process, until it is told to stop.

import ArgumentParser
import CCoterieSystem
import CoterieCommandSupport
import CoterieRing
import CoterieServer
import Foundation
import Logging

/// Runs one node.
struct ServeCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "serve",
        abstract: "Run one node in this process.",
        discussion: """
            The cluster's definition comes from a YAML file, the same for every node. Every setting can be given in \
            that file, as an environment variable COTERIE_…, or as a flag; flags are the strongest. SIGTERM or Ctrl-C \
            stops the node gracefully: requests in flight are finished. A second signal stops it immediately. \
            SIGHUP reloads the log level and the certificate. A member starts at new addresses only with --move.

            Examples:
              coterie serve --config cluster.yaml --node n1 --data /var/lib/coterie
              coterie serve --config cluster.yaml --node n1 --data d1 --log-level debug
              coterie serve --node n6 --data d --join n1:7101 --peer n6:7101 --http n6:80
              coterie serve --help-settings
            """)

    @Option(
        name: .long,
        help: ArgumentHelp("The YAML file with the cluster and settings (COTERIE_CONFIG).", valueName: "file"),
        completion: .file(extensions: ["yaml", "yml"]))
    var config: String?

    @Option(
        name: .long, help: ArgumentHelp("Which of the cluster's nodes this is.", valueName: "name"),
        completion: .custom { words, _, _ in Self.nodeNames(completing: words) })
    var node: String?

    @Option(
        name: .long, help: ArgumentHelp("Where this node keeps its data.", valueName: "dir"), completion: .directory)
    var data: String?

    @OptionGroup var joining: JoiningOptions
    @OptionGroup var moving: MovingOptions

    @Flag(name: .long, help: "The data directory is a backup: rebuild it from the other nodes before serving from it.")
    var restored = false

    @Flag(name: .long, help: "Show the common settings: name, flag, environment variable, range, default.")
    var helpSettings = false

    @Flag(name: .long, help: "With --help-settings: show every setting.")
    var all = false

    @Flag(name: .long, help: "Show the settings that this node would have, and where each comes from; start nothing.")
    var showSettings = false

    @Argument(
        parsing: .allUnrecognized,
        help: ArgumentHelp("Any setting of --help-settings, as --name value.", valueName: "--setting value"))
    var settingFlags: [String] = []

    func validate() throws {
        if all, !helpSettings { throw ValidationError("--all goes with --help-settings") }
    }

    func run() async throws {
        if helpSettings {
            Output.standard.write(SettingsHelp.text(listing: all ? SettingsTable.all : SettingsHelp.common))
            return
        }
        let loaded = try load(environment: ProcessInfo.processInfo.environment)
        if showSettings {
            Output.standard.write(SettingsHelp.text(of: loaded).escapingControls(keepingLayout: true))
            return
        }
        var settings = loaded.settings
        settings.isRestored = restored
        settings.mayMove = moving.move
        let handler = LineLogHandler(level: settings.logLevel, format: settings.logFormat)
        var logger = Logger(label: "coterie") { _ in handler }
        logger[metadataKey: "node"] = "\(settings.node)"
        for warning in loaded.warnings { logger.warning("\(warning)") }
        // Each connection takes one; many systems begin with 1,024.
        let files = coterie_allow_open_files()
        logger.debug("files that may be open", metadata: ["files": "\(files)"])
        if files > 0, files < settings.leastOpenFiles {
            throw CommandFailure(
                .badConfiguration,
                "this process may open \(files) files, and a node needs at least \(settings.leastOpenFiles): raise 'ulimit -n'"
            )
        }
        if files > 0, settings.limitConnections(toFiles: Int(files)) {
            logger.notice(
                "connection limits are lowered to fit the open file limit (ulimit -n)",
                metadata: ["files": "\(files)"])
        }
        let notifier = ServiceNotifier(socket: ProcessInfo.processInfo.environment["NOTIFY_SOCKET"], logger: logger)
        try await NodeRun(settings: settings, logger: logger, notifier: notifier) { [logger] in
            reloadLogLevel(of: handler, logger)
        }.run()
    }

    /// Of the settings' sources only the file can have changed.
    private func reloadLogLevel(of handler: LineLogHandler, _ logger: Logger) {
        do {
            let level = try load(environment: ProcessInfo.processInfo.environment).settings.logLevel
            handler.setSharedLevel(level)
            logger.notice("reloaded the log level", metadata: ["logLevel": "\(level)"])
        } catch {
            logger.error(
                "the settings cannot be reloaded, and the log level stays",
                metadata: ["reason": "\((error as? CommandFailure)?.message ?? "\(error)")"])
        }
    }

    /// The settings from all their sources.
    func load(environment: [String: String]) throws -> NodeSettings.Loaded {
        do {
            var flags: [SettingAssignment] = []
            for (name, text) in [("node", node), ("data", data)] {
                guard let text, let setting = SettingsTable.named(name) else { continue }
                flags.append(SettingAssignment(setting, text, origin: .flag(setting.flag)))
            }
            flags += try NodeSettings.assignments(
                inFlags: settingFlags,
                beside: ["--config", "--help-settings", "--show-settings", "--restored", MovingOptions.flag]
                    + JoiningOptions.flags)
            let seeds = try joining.seeds()
            var file: ClusterFile
            if let path = config ?? environment["COTERIE_CONFIG"], !path.isEmpty {
                file = try ClusterFile.read(path)
            } else if !seeds.isEmpty || NodeSettings.holdsData(data ?? environment["COTERIE_DATA"] ?? "") {
                file = ClusterFile(cluster: ClusterDefinition(name: "", members: []))
            } else {
                throw SettingsError(
                    "is missing: give the YAML file with the cluster's definition "
                        + "(coterie serve --help-settings shows one), or --join", setting: "--config")
            }
            let name = node ?? environment["COTERIE_NODE"] ?? ""
            let listed = (file.cluster.members + file.joined).first { $0.name == name }
            let asking = seeds.isEmpty ? nil : try listed ?? joining.member(named: name)
            if let asking, listed == nil { file.joined.append(asking) }
            var loaded = try NodeSettings.load(file: file, environment: environment, flags: flags)
            if let asking { loaded.settings.joining = NodeSettings.Joining(seeds: seeds, member: asking) }
            (loaded.settings.peerAddress, loaded.settings.httpAddress) = try joining.addresses()
            return loaded
        } catch let error as SettingsError {
            throw CommandFailure(error)
        }
    }

    private static func nodeNames(completing words: [String]) -> [String] {
        guard let path = words.firstIndex(of: "--config").flatMap({ words.dropFirst($0 + 1).first }) else { return [] }
        return (try? ClusterFile.read(path))?.cluster.members.map(\.name) ?? []
    }
}
