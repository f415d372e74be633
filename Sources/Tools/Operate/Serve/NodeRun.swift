// A node's life in a process: it runs until a signal stops it gracefully, and a second one at once. SIGHUP reloads.

import CoterieCommandSupport
import CoterieServer
import Foundation
import Logging

/// Runs a node under signals.
struct NodeRun: Sendable {
    let settings: NodeSettings
    let logger: Logger
    let notifier: ServiceNotifier
    let reloadLogLevel: @Sendable () -> Void

    /// Returns when the node has stopped; throws a `CommandFailure` where it could not start or broke down.
    func run() async throws {
        let node: CoterieNode
        do {
            node = try CoterieNode(settings: settings, logger: logger, entered: notifier.entered)
        } catch {
            throw CommandFailure(error.exitStatus, "\(error)")
        }
        // A watch leaves SIGHUP ignored under `nohup`. Here it ends nothing, and so is always taken.
        signal(SIGHUP) { _ in }
        let (endings, hangups) = (SignalWatch([SIGINT, SIGTERM]), SignalWatch([SIGHUP]))
        let tasks = [
            Task { await stop(node, at: endings) }, Task { await reload(node, at: hangups) },
            Task { await notifier.extendStart() },
        ]
        defer { withExtendedLifetime((endings, hangups)) { for task in tasks { task.cancel() } } }
        do {
            try await node.run()
        } catch let error as NodeStartError {
            throw CommandFailure(error.exitStatus, "\(error)")
        } catch is CancellationError {
            return
        }
        logger.notice("stopped")
    }

    private func stop(_ node: CoterieNode, at signals: SignalWatch) async {
        var isFirst = true
        for await signal in signals.listen() {
            guard isFirst else {
                logger.warning("stopped at once by a second signal", metadata: ["signal": "\(signal)"])
                exit(ExitStatus.interrupted.rawValue)
            }
            isFirst = false
            logger.notice("stopping; a second signal stops the node immediately", metadata: ["signal": "\(signal)"])
            notifier.stopping()
            Task { await node.stop() }
        }
    }

    private func reload(_ node: CoterieNode, at signals: SignalWatch) async {
        for await _ in signals.listen() {
            await notifier.reloading {
                await node.reloadCredentials()
                reloadLogLevel()
            }
        }
    }
}
