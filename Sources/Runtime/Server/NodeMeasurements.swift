// What the machine, the disk and the system say of a node, in the words of `/metrics` and `/admin/requests`.

import CoterieAccess
import CoterieGateway
import CoterieHTTP
import CoteriePrimitives
import CoterieNodeMachine
import CoterieRing
import CoterieWire
import DequeModule
import Foundation

extension Measurements {
    init(of core: NodeCore) async {
        self = await core.look { machine in
            var measured = Measurements()
            (measured.requests, measured.slowRequests) = (core.requestCounts, machine.slowLog.count)
            (measured.fsyncs, measured.freeDiskBytes) = (core.lanes.fsyncs, core.lanes.freeBytes())
            return measured
        }
        residentBytes = ThisProcess.residentBytes
        // POSIX fixes CLOCKS_PER_SEC at a million.
        processorSeconds = Double(clock()) / 1e6
    }
}

extension RequestReport {
    /// On the node's event loop.
    init(of machine: NodeMachine, _ core: NodeCore) {
        let (now, layout) = (core.instant, machine.layout)
        self.init(
            slow: machine.slowLog.entries.filter { $0.key != Accounts.key }.map {
                Slow(
                    node: core.member.name, key: Key($0.key), operation: $0.operation,
                    agoMilliseconds: (now - $0.began).milliseconds, microseconds: $0.duration.microseconds,
                    outcome: $0.failure?.description ?? "ok", replicas: $0.responders.map(layout.name(of:)))
            },
            hot: machine.hotKeys.rates(at: now).filter { $0.key != Accounts.key }.map {
                Hot(key: Key($0.key), requestsPerSecond: $0.perSecond)
            })
    }
}
