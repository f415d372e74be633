// `GET /metrics`: a node's figures under their names for Prometheus. docs/operating/monitoring.md lists them.

import CoterieWire

extension MetricsText {
    init(_ status: NodeStatus, _ measured: Measurements) {
        self.init()
        addHealth(status)
        addRequests(measured, status)
        addReplication(status)
        addResources(measured, status)
        // Failures are counted by protocol above.
        let events = status.counters.filter { !$0.key.hasPrefix("failed_") }.sorted { $0.key < $1.key }
        add(.counter, "coterie_events_total", "The counters of /admin/status.", events.map { (["event": $0], $1) })
    }

    private mutating func addHealth(_ status: NodeStatus) {
        add(
            .gauge, "coterie_info", "Always 1.",
            [(["cluster": status.cluster, "node": status.node, "version": status.version], 1)])
        add(.gauge, "coterie_uptime_seconds", "Since the node's start.", Double(status.uptimeMilliseconds) / 1e3)
        add(.gauge, "coterie_ready", "1 while /ready answers 200.", status.unreadiness == nil ? 1 : 0)
        add(
            .gauge, "coterie_replica_serving", "0 while the store starts or refills.",
            status.service == "serving" ? 1 : 0)
        add(
            .gauge, "coterie_partitions_without_quorum", "Partitions of which this node reaches no majority of owners.",
            status.partitionsWithoutQuorum)
        add(
            .gauge, "coterie_peer_up", "1 while this node is connected to the member and holds it alive.",
            status.peers.map { (["peer": $0.name], $0.connected && $0.state == .alive ? 1 : 0) })
        add(
            .gauge, "coterie_clock_offset_seconds",
            "By how much the clock leads the majority's; 0 within the allowed skew.",
            Double(status.clockAheadMilliseconds ?? 0) / 1e3)
        add(
            .gauge, "coterie_certificate_remaining_seconds", "Until the node's certificate or its authority expires.",
            status.certificate?.secondsLeft)
    }

    private mutating func addRequests(_ measured: Measurements, _ status: NodeStatus) {
        let counts = zip(ClientProtocol.allCases.map(\.name), measured.requests.protocols)
        add(
            .counter, "coterie_requests_total", "Answered requests for a key: ok, not_applied or unknown.",
            counts.flatMap { name, counts -> [(Labels, Int)] in
                let failed = counts.failures.values.reduce(0, +)
                return [
                    (["protocol": name, "outcome": "ok"], counts.durations.count - failed),
                    (["protocol": name, "outcome": "not_applied"], failed - counts.unknown),
                    (["protocol": name, "outcome": "unknown"], counts.unknown),
                ]
            })
        // With zeros, because Prometheus sees no increase in a series' first sample.
        add(
            .counter, "coterie_request_errors_total", "Failed requests by error code.",
            counts.flatMap { name, counts in
                ErrorCode.allCases.map { code -> (Labels, Int) in
                    (["protocol": name, "code": code.description], counts.failures[code] ?? 0)
                }
            })
        add(
            histograms: "coterie_request_duration_seconds", "From a request's arrival to its answer.",
            counts.map { (["protocol": $0], $1.durations) })
        add(.counter, "coterie_slow_requests_total", "Requests that entered the slow log.", measured.slowRequests)
        add(.gauge, "coterie_requests_in_flight", "Requests that this node coordinates now.", status.requestsInFlight)
    }

    private mutating func addReplication(_ status: NodeStatus) {
        func hints(_ figure: (NodeStatus.Hints) -> Int) -> [(Labels, Int)] {
            status.peers.map { peer in
                (["peer": peer.name], status.hints.first { $0.target == peer.name }.map(figure) ?? 0)
            }
        }
        add(.gauge, "coterie_hints", "Writes that this node keeps for another owner.", hints { $0.count })
        add(.gauge, "coterie_hint_bytes", "Their size.", hints { $0.bytes })
        let exchanges = status.peers.compactMap { peer in peer.exchange.map { (peer.name, $0) } }
        add(
            .gauge, "coterie_replication_lag_writes", "Writes that the peer has told of and this node lacks.",
            exchanges.map { (["peer": $0], $1.missingHere) })
        add(
            .gauge, "coterie_replication_lag_seconds", "Since this node last had all that the peer had.",
            exchanges.map { (["peer": $0], Double($1.inSyncAgoMilliseconds ?? status.uptimeMilliseconds) / 1e3) })
        add(.gauge, "coterie_layout_epoch", "The version of the layout.", status.epoch)
        add(
            .gauge, "coterie_rebalance_slots", "Slots that the present change moves.",
            status.transition?.cluster.slots ?? 0)
        add(
            .gauge, "coterie_rebalance_slots_left", "Those that have not moved yet.",
            status.transition?.cluster.left ?? 0)
        add(
            .gauge, "coterie_tombstones", "Deleted keys whose records are not reclaimed yet.",
            status.deletes.waiting + status.deletes.resting)
    }

    private mutating func addResources(_ measured: Measurements, _ status: NodeStatus) {
        add(histograms: "coterie_fsync_duration_seconds", "Of each fsync of the store.", [([:], measured.fsyncs)])
        add(.gauge, "coterie_disk_free_bytes", "On the data directory's file system.", measured.freeDiskBytes)
        add(.gauge, "coterie_disk_used_bytes", "The size of the store's log.", status.storage["total_bytes"])
        add(.gauge, "coterie_disk_live_bytes", "The part of it that is not garbage.", status.storage["live_bytes"])
        add(
            .gauge, "coterie_disk_well", "0 while the disk is full, read-only, stalled or backlogged.",
            status.disk == nil ? 1 : 0)
        add(.gauge, "coterie_records", "Keys, tombstones and hints in this node's store.", status.storage["keys"])
        add(.gauge, "process_resident_memory_bytes", "Resident memory.", measured.residentBytes)
        add(.counter, "process_cpu_seconds_total", "User and system time.", measured.processorSeconds)
    }
}
